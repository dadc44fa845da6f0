package site

import (
	"bytes"
	"crypto/ed25519"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestRowsOfANewerCenter(t *testing.T) {
	type newerUser struct {
		iam.FedUser
		Shoes int `cbor:"999,keyasint"`
	}

	user := store.Encode(newerUser{iam.FedUser{Username: "mira", Active: true}, 38})
	for name, c := range map[string]struct {
		row             Row
		removed, active bool
	}{
		"an unknown field":       {row: Row{Kind: iam.FedKindUser, Body: user}, active: true},
		"an unknown restriction": {row: Row{Kind: iam.FedKindUser, Body: user, Needs: []string{"night shift"}}},
		"an unknown kind":        {row: Row{Kind: 99, Body: user}, removed: true},
		"another shape":          {row: Row{Kind: iam.FedKindUser, Body: store.Encode([]int{1})}, removed: true},
		"no name":                {row: Row{Kind: iam.FedKindUser, Body: store.Encode(iam.FedUser{Active: true})}, removed: true},
		"the role admin":         {row: Row{Kind: iam.FedKindRole, Body: store.Encode(iam.FedRole{Name: "Admin"})}, removed: true},
	} {
		c.row.ID = iam.NewID()
		change, err := changeOf(store.Encode(c.row))
		if err != nil || change.Removes() != c.removed || !c.removed && (change.User.Active != c.active || (change.Digest != nil) != c.active) {
			t.Errorf("%s: %+v, %v", name, change, err)
		}
	}
}

// TestClientFieldsThatSitesKnow: a client travels whole, and an older site ignores the fields that it does not know.
func TestClientFieldsThatSitesKnow(t *testing.T) {
	if fields := len(reflect.VisibleFields(reflect.TypeFor[iam.Client]())); fields != 90 {
		t.Errorf("iam.Client has %d fields now: if a new one restricts access, name it in Row.Needs, and if it is secret, add it to WithLocalPart", fields)
	}
}

func TestWhichHashesTravel(t *testing.T) {
	for hash, travels := range map[string]bool{
		"$argon2id$v=19$m=65536,t=3,p=1$c2FsdA$aGFzaA": true, "$2b$12$saltandhash": true, "$2y$10$saltandhash": true,
		"$2b$09$saltandhash": false, "$argon2i$v=19$m=8$c2FsdA$aGFzaA": false, "$1$salt$hash": false, "md5$salt$hash$": false,
		"!$argon2id$v=19$m=8$c2FsdA$aGFzaA": false, "!": false, "": false,
	} {
		if isStrongHash(hash) != travels {
			t.Errorf("%q travels: %v", hash, !travels)
		}
	}
}

func testKeys(t testing.TB) keyPair {
	t.Helper()
	keys, err := newKeyPair()
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

func TestChainOfFeedKeys(t *testing.T) {
	first, next, thief := testKeys(t), testKeys(t), testKeys(t)
	after := func(signer, key keyPair) iam.FeedKey {
		return iam.FeedKey{Public: key.public(), Endorsement: ed25519.Sign(signer.signer, endorsementOf(key.public()))}
	}

	root := iam.FeedKey{Public: first.public()}
	for name, c := range map[string]struct {
		chain  []iam.FeedKey
		pinned keyPair
		counts bool
	}{
		"the pinned key":       {[]iam.FeedKey{root}, first, true},
		"its successor":        {[]iam.FeedKey{root, after(first, next)}, first, true},
		"its predecessor":      {[]iam.FeedKey{root}, next, false},
		"a key that is added":  {[]iam.FeedKey{root, after(thief, thief)}, first, false},
		"a branch from before": {[]iam.FeedKey{root, after(first, thief)}, next, false},
	} {
		if (openedFeed{feedBody: feedBody{Keys: c.chain}}).isFrom(iam.Center{FeedKey: c.pinned.public()}) != c.counts {
			t.Errorf("%s counts: %v", name, !c.counts)
		}
	}
}

// TestChunksAreCoveredByTheSignature: anybody can encrypt for a site.
func TestChunksAreCoveredByTheSignature(t *testing.T) {
	chunkWith := func(active bool) (chunkList, []byte) {
		divider := newChunker(1)
		if err := divider.add(Row{Kind: iam.FedKindUser, ID: iam.ID{1}, Body: store.Encode(iam.FedUser{Username: "mira", Active: active})}); err != nil {
			t.Fatal(err)
		}
		list, chunks := divider.finish(nil)
		return list, chunks[list.at(0)]
	}

	list, genuine := chunkWith(false)
	otherList, forged := chunkWith(true)

	if d, err := differenceOf(list, make([][]heldRow, 1), map[digest][]byte{list.at(0): genuine}); err != nil || d.added != 1 {
		t.Errorf("the genuine chunk: %+v, %v", d, err)
	}
	if _, err := differenceOf(list, make([][]heldRow, 1), map[digest][]byte{list.at(0): forged}); err == nil {
		t.Error("another chunk passes")
	}

	body := signedBody(testKeys(t), list)
	if body.List = otherList; second(verifyFeed(store.Encode(body))) == nil {
		t.Error("another list passes")
	}
	if body.Head = store.Encode(iam.FeedHead{List: otherList.digest()}); second(verifyFeed(store.Encode(body))) == nil {
		t.Error("another head passes")
	}
}

func second[V any](_ V, err error) error { return err }

func signedBody(keys keyPair, list chunkList) feedBody {
	head := store.Encode(iam.FeedHead{List: list.digest()})
	return feedBody{
		Head:      head,
		Signature: ed25519.Sign(keys.signer, signedHead(head)),
		Keys:      []iam.FeedKey{{Public: keys.public()}},
		List:      list,
	}
}

// TestOnlyChangesThatConcernASiteAreRead: sign-ins and other people leave its snapshot as it is.
func TestOnlyChangesThatConcernASiteAreRead(t *testing.T) {
	v := beginVoyage(t, 1, 3)
	var site iam.Site
	v.ashore.view(func(r *store.Reader) { site, _ = r.SiteByName("ship7") })
	var last *snapshot
	outsider := iam.User{ID: iam.NewID(), Username: "ashore", PasswordHash: "!", Active: true}
	for i, c := range []struct {
		cmd  fsm.Command
		read bool
	}{
		{&fsm.CreateUser{User: outsider}, true}, // the first one
		{&fsm.LockDownUser{ID: outsider.ID}, false},
		{&fsm.LockUser{ID: v.everybody[0], Until: 1}, false},
		{&fsm.EndSessions{User: v.everybody[0]}, true},
		{&fsm.ChangeMembers{Group: v.crew, Add: []iam.ID{outsider.ID}}, true},
		{&fsm.ChangeMembers{Group: v.crew, Remove: []iam.ID{outsider.ID}}, true},
		{&fsm.RevokeAll{Reason: "a leak"}, true},
	} {
		v.ashore.do(c.cmd)
		s, err := v.center.currentSnapshot(t.Context(), site.ID, nil)
		if err != nil || (s != last) != c.read || c.read && last != nil && bytes.Equal(s.list, last.list) {
			t.Fatalf("command %d: read again: %v, %v", i, s != last, err)
		}
		last = s
	}
}

func FuzzRequest(f *testing.F) {
	f.Add(makeRequest("https://ship7.auth.example.com", testKeys(f), iam.FleetFormat))
	f.Fuzz(func(t *testing.T, text string) {
		if r, err := parseRequest(text); err == nil && len(r.ReportKey) != ed25519.PublicKeySize || err != nil && iam.CodeOf(err) != iam.ValidationError {
			t.Errorf("%+v, %v", r, err)
		}
	})
}

func FuzzFrame(f *testing.F) {
	keys := testKeys(f)
	f.Add(makeSignedFrame(framePoll, keys.signer, []byte("content")))
	f.Add(store.Encode(signedBody(keys, make(chunkList, 64))))
	f.Fuzz(func(t *testing.T, data []byte) {
		if parsed, err := parseFrame(data); err == nil {
			if content, _ := parsed.signedContent(keys.public()); !bytes.Contains(data, content) {
				t.Error("the content is not in the frame")
			}
		} else if !strings.HasSuffix(err.Error(), "Nothing was changed.") {
			t.Error(err)
		}

		if feed, err := verifyFeed(data); err == nil && len(feed.signingKey()) != ed25519.PublicKeySize {
			t.Error("a feed has no key")
		}
	})
}

func FuzzChunk(f *testing.F) {
	divider := newChunker(2)
	_ = divider.add(Row{Kind: iam.FedKindUser, ID: iam.ID{1}, Body: store.Encode(iam.FedUser{Username: "mira"})})
	_ = divider.add(rowOf(iam.FeedChange{
		Kind:   iam.FedKindClient,
		ID:     iam.ID{2},
		Client: &iam.FedClient{Client: iam.Client{ClientID: "log"}},
	}))

	f.Add(divider.rows[0])
	var p packer
	f.Fuzz(func(t *testing.T, plain []byte) {
		rows, _, err := splitChunk(p.pack(plain))
		var d difference
		if err != nil || d.addChunk(rows, nil) != nil {
			return
		}

		part, err := d.nextPart(0)
		if err != nil || slices.ContainsFunc(part.Changes, func(c iam.FeedChange) bool { return !c.Storable() }) {
			t.Errorf("%+v, %v", part, err)
		}
	})
}

func FuzzReport(f *testing.F) {
	entry := iam.AuditEntry{Sequence: 1, Type: "user.blocked"}
	entry.Hash = entry.Sum()
	f.Add(store.Encode(reportBody{
		Report:  iam.SiteReport{AuditHead: 1, Blocks: []iam.Block{{At: 1}}},
		Entries: []iam.AuditEntry{entry},
	}))

	var p packer
	f.Fuzz(func(t *testing.T, plain []byte) {
		body, err := parseReport(p.pack(plain))
		if err == nil && slices.ContainsFunc(body.Entries, func(e iam.AuditEntry) bool { return e.Sum() != e.Hash || e.At.Std().Year() > 9999 }) {
			t.Errorf("%+v", body)
		}
	})
}
