package fsm

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The commands of sites fit only the versions and parts that a state has, so their generators look at hints.live. They have logs of their
// own, in which all other kinds come between them.

var (
	kindsAtCenter = []Kind{kindRecordExtensionCode, kindDisableSiteAccount, kindPutSite, kindRetireSite, kindPutFeedSource, kindRecordFeed, kindRecordSiteReport, kindPutSiteProfile, kindDeleteSiteProfile}
	kindsAtSite   = []Kind{kindExtendFeed, kindPutCenter, kindStageFeed, kindBeginFeed, kindAdvanceFeed, kindBlockUser, kindIssueFactorCode}
	siteKinds     = slices.Concat(kindsAtCenter, kindsAtSite)
)

// someSite draws one of few, as it is stored if it is.
func (h *hints) someSite(t *rapid.T) iam.Site {
	s := siteRow(one(t, "site", []int{0, 0, 0, 1, 2}), one(t, "name", []string{"ship", "boat"}))
	if known := stored(h.live, (*store.Reader).Site, s.ID); known.Version != 0 && mostly(t, "known") {
		return known
	}
	return s
}

func genPutSite(t *rapid.T, h *hints) Command {
	s := h.someSite(t)
	s.Roles, s.Groups, s.Clients = []iam.ID{h.latest(t, h.roles, own.roles[:3])}, genIDs(t, 'g', 1), genIDs(t, 'c', 2)
	if s.Profile, s.Added = (iam.ID{}), (iam.SiteSelection{}); !mostly(t, "no profile") {
		s.Profile, s.Added.Groups = h.someProfile(t).ID, s.Groups
	}
	return &PutSite{Site: s, IfVersion: s.Version, Resume: rapid.Bool().Draw(t, "resume")}
}

func genRetireSite(t *rapid.T, h *hints) Command {
	if rapid.Bool().Draw(t, "spared") {
		return genPutSite(t, h)
	}
	return &RetireSite{ID: h.someSite(t).ID}
}

func genPutFeedSource(t *rapid.T, h *hints) Command {
	c := feedSource()
	h.live.view(func(r *store.Reader) {
		if source, _ := r.FeedSource(); mostly(t, "seen") {
			c.Source.Version = source.Version
		}
	})
	return c
}

func genRecordFeed(t *rapid.T, h *hints) Command {
	s := h.someSite(t)
	return &RecordFeed{
		Site:       s.ID,
		IfVersion:  s.Version,
		Rows:       iam.PackIDs(genIDs(t, 'u', 3)),
		Hashes:     iam.PackIDs(genIDs(t, 'u', 3)),
		Mark:       iam.FeedMark{Index: h.live.index, AsOf: h.now},
		ValidUntil: one(t, "until", []iam.Time{0, h.now.Add(feedAge)}),
		File:       mostly(t, "file"),
	}
}

func genRecordSiteReport(t *rapid.T, h *hints) Command {
	site := h.someSite(t).ID
	status := h.live.statusOf(site)
	from := uint64(max(1, int(status.Log.Last.Sequence)+one(t, "from", []int{1, 1, 1, 0, -2, 3})))
	report := status.Report
	report.Accounts = reportedAccounts
	report.Mark.AsOf, report.AuditHead = h.now-iam.Time(count(!mostly(t, "new"))), from+2
	if !mostly(t, "same history") {
		report.RestoredEpoch, report.RestoredAudit = report.RestoredEpoch+1, 2
	}

	return &RecordSiteReport{
		Site:      site,
		Report:    &report,
		Entries:   reportedEntries(byte(report.RestoredEpoch), from, from+2),
		Protected: genIDs(t, 'u', 3),
	}
}

func genPutCenter(t *rapid.T, _ *hints) Command {
	return one(t, "change", []*PutCenter{enrollment(), {
		Keys: enrollment().Keys,
		Was:  reportKey,
	}, {Link: "https://auth.example"}, {}, {Problem: new("down")}})
}

// genFeedChange draws from the ids and names of the local rows.
func genFeedChange(t *rapid.T, h *hints) iam.FeedChange {
	roles := append([]iam.ID{iam.SharedRoleID(iam.RoleUser), crew}, own.roles...)
	var c iam.FeedChange
	switch one(t, "kind", []iam.FedKind{1, 2, 3, 4, 5, 5, 5}) {
	case iam.FedKindScope:
		c = fedScope(one(t, "scope", own.scopes), one(t, "name", []string{"read:demo", "s1", "s2"}))
	case iam.FedKindRole:
		c = fedRole(one(t, "role", roles), one(t, "name", []string{"r1", "r2", "R1", "r1-local", "user"}), one(t, "scope", []string{"read:demo", "s1"}))
	case iam.FedKindGroup:
		c = fedGroup(genID(t, 'g', 3), one(t, "name", []string{"Team", "team", "Everybody"}), genIDs(t, 'g', 3)...)
		c.Group.Roles = []iam.ID{one(t, "role", roles)}
	case iam.FedKindClient:
		client := genClient(t)
		client.AllowedGroups = genIDs(t, 'g', 3)
		c = fedClient(genID(t, 'c', 3), "", func(row *iam.FedClient) {
			row.Client, row.Scopes, row.Sessions.Index = client, []string{one(t, "scope", []string{"read:demo", "s1"})}, uint64(count(mostly(t, "sessions")))
		})
	default:
		u := genUser(t)
		c = fedUser(genID(t, 'u', 4), u.Username, func(row *iam.FedUser) {
			row.Email, row.Active, row.PasswordHash, row.Roles, row.Groups = u.Email, u.Active, u.PasswordHash, []iam.ID{one(t, "role", roles)}, genIDs(t, 'g', 3)
			row.NeedsFactor, row.Factors = rapid.Bool().Draw(t, "needs a factor"), uint64(count(mostly(t, "factors")))
			row.PasswordChangedAt, row.ExpiresAt = one(t, "changed", []iam.Time{10, 10, 20}), one(t, "end", []iam.Time{0, 0, 0, h.now})
			if !mostly(t, "no passkey") {
				row.Passkeys = []iam.FedPasskey{fedPasskey(between(t, "passkey", 1, 2))}
			}
		})
	}

	if !mostly(t, "stays") {
		return removal(c.Kind, c.ID)
	}
	return c
}

func genStageFeed(t *rapid.T, h *hints) Command {
	center := h.live.center()
	c := &StageFeed{Upload: genID(t, 'z', 2), IfVersion: center.Version}
	if in := center.Intake; in.Parts > 0 && mostly(t, "continued") {
		c.Upload, c.Part.Number = in.Upload, in.Parts
	}

	for range between(t, "changes", 1, 6) {
		c.Part.Changes = append(c.Part.Changes, genFeedChange(t, h))
	}
	return c
}

func genBeginFeed(t *rapid.T, h *hints) Command {
	c := h.live.nextFeed()
	c.Head.Allowance = iam.FeedAllowance{MaxExtensionSeconds: 7200, EmergencySeconds: 7200}
	if !mostly(t, "no local account") {
		c.Head.DisabledAccounts = genIDs(t, 'u', 4)
	}

	switch between(t, "oddity", 0, 9) {
	case 0:
		c.Head.Mark.Index = 1
	case 1:
		c.Parts = 0
	case 2:
		c.Head.ValidUntil = h.now.Add(time.Hour)
	case 3:
		afterRestore(c)
	}
	return c
}

func genBlockUser(t *rapid.T, _ *hints) Command {
	return &BlockUser{User: genID(t, 'u', 4), Lift: rapid.Bool().Draw(t, "lift"), Arriving: !mostly(t, "present")}
}

func genIssueFactorCode(t *rapid.T, _ *hints) Command {
	return &IssueFactorCode{User: genID(t, 'u', 4), Digest: genTicket(t)}
}

// drawWithSites draws an ordinary command half of the time. A site mostly goes on with the feed that is under way.
func drawWithSites(t *rapid.T, h *hints, isSite bool, previous Command) Command {
	var kind Kind
	switch in := h.live.center().Intake; {
	case rapid.Bool().Draw(t, "ordinary"):
		return drawCommand(t, h, previous)
	case !mostly(t, "fitting"):
		kind = one(t, "kind", slices.Concat(siteKinds, sitePeopleKinds))
	case !isSite:
		kind = one(t, "kind", append([]Kind{kindRecordSiteReport}, kindsAtCenter...))
	case in.Applying:
		kind = kindAdvanceFeed
	case in.Parts > 0 && mostly(t, "complete"):
		kind = kindBeginFeed
	default:
		kind = one(t, "kind", []Kind{kindStageFeed, kindStageFeed, kindStageFeed, kindBlockUser, kindIssueFactorCode, kindExtendFeed})
	}
	return generators[kind](t, h)
}

func openingWithSites(t *rapid.T, h *hints, isSite bool) []Command {
	admin, other := h.user(t), h.user(t)
	admin.Active, admin.Roles = true, []iam.ID{roleAdmin}
	commands := []Command{
		initialize(), &ChangeSettings{Settings: siteSettings()}, &CreateUser{User: admin}, &CreateUser{User: other}, &CreateClient{Client: genClient(t)},
		&PutGroup{Group: iam.Group{ID: id('g', 1), Name: "Everybody", Roles: []iam.ID{roleUser}}},
	}
	if isSite {
		return append(commands, enrollment())
	}
	return append(commands, feedSource(), &PutSite{Site: siteRow(0, "ship")})
}

// TestSitesHold is TestEveryStepHolds and TestReplicasAgree for a site or a center.
func TestSitesHold(t *testing.T) {
	skipInQuickRun(t, "applies thousands of random commands")

	reached, dir, run := map[string]bool{}, t.TempDir(), 0
	rapid.Check(t, func(rt *rapid.T) {
		run++
		m, isSite := newMachine(rt, filepath.Join(dir, fmt.Sprint(run))), between(rt, "role", 0, 3) > 0
		h := &hints{tokens: map[iam.ID][]int{}, users: map[iam.ID]string{}, cursors: map[string]string{}, now: m.now, live: m}
		var log []*raft.Log
		var answers []any
		opening, s, fed := openingWithSites(rt, h, isSite), step{after: m.dump()}, m.fedPart()
		for i := range len(opening) + 40 {
			if i < len(opening) {
				s.cmd = opening[i]
			} else {
				m.wait(one(rt, "wait", []time.Duration{0, 0, 0, 1e3, time.Second, time.Second, time.Minute, 2 * time.Hour}))
				h.now = m.now
				s.cmd = drawWithSites(rt, h, isSite, s.cmd)
			}

			m.changes = nil
			log = append(log, m.entry(Origin{Actor: "ann"}, s.cmd))
			if answers = append(answers, m.deliver(log[i])...); m.fatal != nil {
				rt.Fatal(m.fatal)
			}

			s = step{
				before:   s.after,
				after:    m.dump(),
				now:      m.now,
				kind:     KindOf(s.cmd),
				cmd:      s.cmd,
				response: answers[i].(Response),
			}

			fed = s.holdWithSites(rt, m, fed)
			s.noteReached(m, reached)
		}

		other := newMachine(rt, filepath.Join(dir, fmt.Sprint(run, "other")))
		if diff := sameResponses(answers, feed(rt, other, log)); diff != "" {
			rt.Fatalf("two machines answer differently: %s", diff)
		}

		same(rt, m, other, log)
	})

	wanted := []string{"site.local_name_changed", "user.deleted", "client.deleted", "factor.reset", "review", "gap", "fork", "guard", "withdrawal"}
	for _, kind := range siteKinds {
		wanted = append(wanted, fmt.Sprintf("%T", registry[kind].build()))
	}

	for _, what := range wanted {
		if !reached[what] && run >= 100 {
			t.Errorf("the generators do not reach %s", what)
		}
	}
}

func (s step) noteReached(m *machine, reached map[string]bool) {
	if refusal := s.response.Refusal; refusal != nil {
		reached["guard"] = reached["guard"] || strings.Contains(refusal.Message, "from the center")
		return
	}

	reached[fmt.Sprintf("%T", s.cmd)] = true
	for _, change := range m.changes {
		switch row := change.Row.(type) {
		case iam.AuditEntry:
			reached[row.Type] = reached[row.Type] || s.kind == kindAdvanceFeed
		case iam.Block:
			reached["review"] = reached["review"] || row.Review
		case iam.SiteEntry:
			reached[row.Break] = true
		case iam.Withdrawal:
			reached["withdrawal"] = true
		}
	}
}

// holdWithSites proves the invariants, and returns the fedPart. References need not hold: these feeds name rows that they never bring.
func (s step) holdWithSites(t *rapid.T, m *machine, fedBefore []string) []string {
	if s.response.Refusal != nil || slices.Contains(kindsAtCenter, s.kind) || s.kind == kindStageFeed {
		if diff := changed(s.before, s.after); diff != "" {
			t.Fatalf("%T changed the state, which it must not; it was answered with %v: %s", s.cmd, s.response.Refusal, diff)
		}
	}

	s.sessionsHold(t, m)
	s.endingsHold(t)
	s.ticketsHold(t)
	s.importsHold(t, m)
	fed := m.fedPart()
	if s.kind != kindAdvanceFeed && !followsRestore(s.cmd) && !slices.Equal(fedBefore, fed) {
		t.Fatalf("%T changed a fed row", s.cmd)
	}

	for _, u := range s.after.Users {
		was, _ := s.user(s.before.Users, u.ID)
		switch {
		case u.Blocked != (stored(m, (*store.Reader).Block, u.ID).User == u.ID), u.Blocked && len(m.sessionsOf(u.ID)) > 0:
			t.Fatalf("after %T %+v has a session although blocked, or disagrees with the list of blocks", s.cmd, u)
		case was.Blocked && !u.Blocked && s.kind == kindAdvanceFeed:
			t.Fatalf("a feed has lifted the block of %v", u.ID)
		case u.Fed && (u.Superuser || u.Has(roleAdmin) || m.memoOf(u.ID).ID != u.ID):
			t.Fatalf("after %T %+v administers the site, or no feed could remove them", s.cmd, u)
		}
	}
	return fed
}
