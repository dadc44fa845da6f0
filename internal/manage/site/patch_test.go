package site

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// patchedVoyage has roles, groups and organizations that travel only while somebody holds them.
type patchedVoyage struct {
	*voyage
	site                         iam.ID
	roles, groups, organizations []iam.ID
}

func beginPatchedVoyage(t *testing.T, seed uint64, people int) *patchedVoyage {
	v := &patchedVoyage{voyage: beginVoyage(t, seed, people)}
	var site iam.Site
	v.ashore.view(func(r *store.Reader) {
		site, _ = r.SiteByName("ship7")
		admin, _ := r.RoleByName(iam.RoleAdmin)
		v.roles = append(v.roles, admin.ID)
	})

	v.site, site.AllRoles = site.ID, seed%2 == 0
	v.ashore.do(&fsm.PutSite{Site: site, IfVersion: site.Version})
	v.organizations = []iam.ID{{}, v.found("acme")}

	for n := range 4 {
		role := iam.Role{ID: iam.NewID(), Name: fmt.Sprint("role", n), SecondFactor: n == 0}
		group := iam.Group{ID: iam.NewID(), Name: fmt.Sprint("group", n), Roles: []iam.ID{role.ID}}
		if n%2 == 0 {
			group.Parents = []iam.ID{v.crew}
		}

		v.ashore.do(&fsm.PutRole{Role: role})
		v.ashore.do(&fsm.PutGroup{Group: group})
		v.roles, v.groups = append(v.roles, role.ID), append(v.groups, group.ID)
	}
	return v
}

// addRobot adds a member of the selected group who must never travel.
func (v *patchedVoyage) addRobot() iam.ID {
	robot := iam.User{
		ID:           iam.NewID(),
		Username:     "robot",
		PasswordHash: iam.UnusableHash,
		Active:       true,
		Robot:        true,
		Groups:       []iam.ID{v.crew},
	}

	v.ashore.do(&fsm.CreateUser{User: robot})
	v.everybody = slices.Insert(v.everybody, 0, robot.ID)
	return robot.ID
}

func (v *patchedVoyage) pick(ids []iam.ID) iam.ID { return ids[v.random.IntN(len(ids))] }

// changeAnything prefers a few people, so that roles and groups also lose their last holders. The center may refuse a change.
func (v *patchedVoyage) changeAnything() {
	var u iam.User
	var factors []iam.Factor
	var keys []iam.SSHKey
	v.ashore.view(func(r *store.Reader) {
		u, _ = r.User(v.pick(v.everybody[:min(8, len(v.everybody))]))
		factors, keys = r.FactorsOf(u.ID), r.SSHKeysOf(u.ID)
	})

	for _, cmd := range v.commandsAbout(u, factors, keys) {
		if _, err := v.ashore.Propose(v.Context(), fsm.Origin{}, cmd); isBug(err) && !u.ID.IsZero() {
			v.Fatalf("%T: %v", cmd, err)
		}
	}
}

func isBug(err error) bool { return err != nil && iam.CodeOf(err) == iam.InternalError }

func (v *patchedVoyage) commandsAbout(u iam.User, factors []iam.Factor, keys []iam.SSHKey) []fsm.Command {
	some, number := []iam.ID{u.ID}, v.random.IntN(1<<20)
	sum := sha256.Sum256(fmt.Append(nil, number))
	later := v.ashore.Now().Add(time.Hour)
	session := iam.Session{ID: iam.NewID(), UserID: u.ID, Family: sum[:], Refresh: sum[:], TokenID: "jti", ExpiresAt: later}
	signIn := &fsm.StartSession{Session: session, VerifiedHash: u.PasswordHash}

	switch v.random.IntN(20) {
	case 0:
		v.hire()
	case 1:
		return []fsm.Command{&fsm.ChangeMembers{Group: v.pick(v.groups), Add: some}}
	case 2:
		return []fsm.Command{&fsm.ChangeMembers{Group: v.pick(v.groups), Add: some, Until: later}}
	case 3, 4:
		return []fsm.Command{&fsm.ChangeMembers{Group: v.pick(append(u.Groups, v.crew)), Remove: some}}
	case 5:
		return []fsm.Command{&fsm.ChangeMembers{Group: v.crew, Add: some}}
	case 6:
		u.Roles = []iam.ID{v.pick(v.roles)}[:v.random.IntN(2)]
		return []fsm.Command{&fsm.UpdateUser{User: u}}
	case 7:
		u.Organization = v.pick(v.organizations)
		return []fsm.Command{&fsm.UpdateUser{User: u}}
	case 8:
		return []fsm.Command{&fsm.EndSessions{User: u.ID}}
	case 9:
		return []fsm.Command{&fsm.LockDownUser{ID: v.pick(v.everybody)}}
	case 10:
		return []fsm.Command{&fsm.SetPosix{Owner: u.ID, Choice: iam.PosixChoice{Name: fmt.Sprint("login", number)}}}
	case 11:
		for _, f := range factors {
			return []fsm.Command{&fsm.RemoveFactor{User: u.ID, ID: f.ID}}
		}
		passkey := iam.Factor{User: u.ID, ID: iam.NewID(), Kind: iam.FactorPasskey, Credential: sum[:], PublicKey: sum[:]}
		return []fsm.Command{signIn, &fsm.AddFactor{Factor: passkey, Caller: session.ID}}
	case 12:
		for _, k := range keys {
			return []fsm.Command{&fsm.RemoveSSHKey{User: u.ID, ID: k.ID}}
		}
		public := slices.Concat([]byte("\x00\x00\x00\x0bssh-ed25519\x00\x00\x00\x20"), sum[:])
		key := iam.SSHKey{User: u.ID, ID: iam.NewID(), Name: "Laptop", PublicKey: public}
		return []fsm.Command{signIn, &fsm.AddSSHKey{Key: key, Caller: session.ID}}
	case 13:
		return []fsm.Command{&fsm.PutRole{Role: iam.Role{ID: v.roles[2], Name: "role1", Description: fmt.Sprint(number)}}}
	case 14:
		return []fsm.Command{&fsm.DeleteUser{ID: v.pick(v.everybody)}}
	case 15, 16:
		u.Active = !u.Active
		return []fsm.Command{&fsm.UpdateUser{User: u}}
	default:
		v.ashore.view(func(r *store.Reader) { u, _ = r.User(v.pick(v.everybody)) })
		if !u.ID.IsZero() {
			return []fsm.Command{&fsm.SetPassword{ID: u.ID, New: fsm.NewPassword{Hash: v.newHash(), OldHash: u.PasswordHash}}}
		}
	}
	return nil
}

func (v *patchedVoyage) current(wanted chunkList) *snapshot {
	v.Helper()
	s, err := v.center.currentSnapshot(v.Context(), v.site, wanted)
	if err != nil {
		v.Fatal(err)
	}
	return s
}

// wantAsRebuilt compares the current snapshot with one that is read from scratch.
func (v *patchedVoyage) wantAsRebuilt() *snapshot {
	v.Helper()
	got := v.current(nil)
	v.ashore.view(func(r *store.Reader) {
		site, _ := r.Site(v.site)
		kept := v.center.linked.chunksOf(v.center.linked.get(v.site))
		want, chunks, unsent, err := readSnapshot(r, site, kept)
		if err != nil || len(unsent.rows)+len(unsent.hashes) > 0 {
			v.Fatalf("%+v is not recorded as sent: %v", unsent, err)
		}

		want.head.Mark.Index = got.head.Mark.Index
		if !bytes.Equal(got.list, want.list) || !reflect.DeepEqual(got.head, want.head) {
			v.Fatalf("the feed has the head %+v, want %+v", got.head, want.head)
		}
		if !reflect.DeepEqual(got.people, want.people) || !bytes.Equal(got.configured, want.configured) || got.room > want.room {
			v.Fatal("the snapshot does not know who is in it")
		}

		for sum, chunk := range kept {
			if _, is, err := splitChunk(chunk); err != nil || is != sum || chunks[sum] == nil {
				v.Fatalf("a chunk is kept that the feed does not list: %v", err)
			}
		}
	})
	return got
}

// TestPatchedFeedEqualsRebuiltOne has about 256 or 512 rows, so that the number of chunks changes too.
func TestPatchedFeedEqualsRebuiltOne(t *testing.T) {
	patched, rebuilt := 0, 0
	for seed, people := range []int{6, 6, 252, 510} {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			v := beginPatchedVoyage(t, uint64(seed), people)
			last := v.wantAsRebuilt()
			robot := v.addRobot()
			for range 100 {
				for range 1 + v.random.IntN(3) {
					v.changeAnything()
				}
				if v.random.IntN(10) == 0 {
					v.center.linked.keepChunks(v.center.linked.get(v.site), nil)
				}

				s := v.wantAsRebuilt()
				if s.hasPerson(robot) {
					t.Fatal("the feed has a robot")
				}

				if s.made != last.made {
					rebuilt++
				} else if !bytes.Equal(s.list, last.list) {
					patched++
				}
				last = s
			}
		})
	}

	if patched < 150 || rebuilt < 20 {
		t.Errorf("%d feeds were patched, and %d rebuilt", patched, rebuilt)
	}
}

// A node with several large sites can't keep all their chunks.
func TestDroppedChunksCauseNoRebuild(t *testing.T) {
	v := beginPatchedVoyage(t, 1, 600)
	first, linked := v.current(nil), v.center.linked.get(v.site)
	v.center.linked.keepChunks(linked, nil)

	u, _ := v.anybody()
	u.Active = false
	v.update(u)

	s := v.wantAsRebuilt()
	changed := s.list.at(chunkOf(u.ID, s.list.count()))
	if kept := v.center.linked.chunksOf(linked); s.made != first.made || len(kept) != 1 || kept[changed] == nil {
		t.Errorf("disabling a person has made %d of %d chunks", len(kept), s.list.count())
	}

	v.current(s.list)
	if kept := v.center.linked.chunksOf(linked); v.wantAsRebuilt().made != first.made || len(kept) != s.list.count() {
		t.Errorf("asking for all %d chunks has made %d", s.list.count(), len(kept))
	}
}

// The store shows a change before the journal has it. A site that reports a feed's index counts as having all changes up to it.
func TestPatchHasEveryChangeUpToItsIndex(t *testing.T) {
	v := beginPatchedVoyage(t, 1, 600)
	count := v.current(nil).list.count()
	first := v.everybody[0]
	second := v.everybody[slices.IndexFunc(v.everybody, func(id iam.ID) bool { return chunkOf(id, count) != chunkOf(first, count) })]
	v.ashore.do(&fsm.LockDownUser{ID: first})

	var late []store.Change
	applied := v.center.Applied()
	v.ashore.OnCommit(func(changes []store.Change) { late = changes })
	v.center.journal.begun.Store(false)
	v.ashore.do(&fsm.LockDownUser{ID: second})
	v.center.journal.begun.Store(true)

	v.center.Applied = func() uint64 { // the journal catches up after the first look
		v.center.Commit(late)
		v.center.Applied = v.ashore.FSM.Applied
		return applied
	}
	v.wantAsRebuilt()
}
