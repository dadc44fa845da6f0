package fsm

import (
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// aftermath is what a change has done to cem, who had a session and had asked for a new address.
type aftermath struct {
	stored, signedOut, revoked, requestEnded, audited bool
}

// lossOfUser is one kind of loss, as each writer spells it.
type lossOfUser struct {
	name   string
	change func(*iam.User)
	undone iam.UndoneChange
	audit  string
	want   aftermath
}

var (
	signsOut  = aftermath{stored: true, signedOut: true, revoked: true, requestEnded: true, audited: true}
	onlyNoted = aftermath{stored: true, audited: true}
)

var lossesOfUser = []lossOfUser{
	{
		"disabled", func(u *iam.User) { u.Active = false },
		iam.UndoneChange{Kind: iam.UndoneDisabling},
		"user.disabled", signsOut,
	},
	{
		"outsider", func(u *iam.User) { u.Outsider = true },
		iam.UndoneChange{Kind: iam.UndoneOutsider},
		"user.outsider_changed", signsOut,
	},
	{
		"expired", func(u *iam.User) { u.ExpiresAt = epoch - 1e9 },
		iam.UndoneChange{Kind: iam.UndoneExpiry, Until: epoch - 1e9},
		store.AuditAccountEnd, signsOut,
	},
	{
		"expires", func(u *iam.User) { u.ExpiresAt = epoch.Add(time.Hour) },
		iam.UndoneChange{Kind: iam.UndoneExpiry, Until: epoch.Add(time.Hour)},
		store.AuditAccountEnd, onlyNoted,
	},
	{
		"role", func(u *iam.User) { *u = u.WithoutMemberships(func(id iam.ID) bool { return id == crew }) },
		iam.UndoneChange{Kind: iam.UndoneRoleLoss, Item: crew},
		"user.roles_changed", onlyNoted,
	},
	{
		"group", func(u *iam.User) { *u = u.WithoutMemberships(func(id iam.ID) bool { return id == deck }) },
		iam.UndoneChange{Kind: iam.UndoneGroupLoss, Item: deck},
		"user.groups_changed", onlyNoted,
	},
	{
		"mailbox", func(u *iam.User) { u.Email, u.Verified = "", false },
		iam.UndoneChange{Kind: iam.UndoneEmail, Slot: iam.SlotEmail},
		"user.email_changed",
		aftermath{stored: true, requestEnded: true, audited: true},
	},
}

// writerOfUsers returns a machine that has cem, and the function that turns cem's row into the wanted one.
type writerOfUsers func(*testing.T) (*machine, func(wanted iam.User, loss lossOfUser))

func rowOfCem(u iam.User) ImportedUser {
	row := theirs(0, "cem", "hash")
	row.User.ID, row.User.Email, row.User.Verified = cem, u.Email, u.Verified
	row.User.Active, row.User.Outsider, row.User.ExpiresAt = u.Active, u.Outsider, u.ExpiresAt
	row.GuardedAccess = true

	if u.Has(crew) {
		row.Roles = []string{"crew"}
	}
	if u.IsMember(deck) {
		row.Groups = []string{"Deck"}
	}
	return row
}

func withImportedCem(t *testing.T) *importer {
	s := importInto(peopled(t))
	u := iam.User{Email: "cem@example.org", Verified: true, Active: true, Roles: []iam.ID{crew}, Groups: []iam.ID{deck}}
	s.bring(ImportBatch{
		Roles:  []ImportedRole{{Role: iam.Role{ID: crew, Name: "crew"}}},
		Groups: []ImportedGroup{{Group: iam.Group{ID: deck, Name: "Deck"}}},
		Users:  []ImportedUser{rowOfCem(u)},
	})
	return s
}

func updating(source iam.MembershipSource) writerOfUsers {
	return func(t *testing.T) (*machine, func(iam.User, lossOfUser)) {
		m := withImportedCem(t).machine
		return m, func(u iam.User, _ lossOfUser) { m.do(&UpdateUser{User: u, Source: source}) }
	}
}

func importingWith(batch ImportBatch) writerOfUsers {
	return func(t *testing.T) (*machine, func(iam.User, lossOfUser)) {
		s := withImportedCem(t)
		return s.machine, func(u iam.User, _ lossOfUser) {
			rows := batch
			rows.Users = []ImportedUser{rowOfCem(u)}
			s.bring(rows)
		}
	}
}

func feedingSite(t *testing.T) (*machine, func(iam.User, lossOfUser)) {
	m := joinedSite(t)
	return m, func(u iam.User, _ lossOfUser) {
		m.takeFeed(fedCem(func(row *iam.FedUser) {
			row.Email, row.Verified, row.Active, row.Outsider = u.Email, u.Verified, u.Active, u.Outsider
			row.ExpiresAt, row.Roles, row.Groups = u.ExpiresAt, u.Roles, u.Groups
		}))
	}
}

func restoring(t *testing.T) (*machine, func(iam.User, lossOfUser)) {
	m := withImportedCem(t).machine
	return m, func(_ iam.User, loss lossOfUser) {
		loss.undone.SubjectType, loss.undone.Subject = iam.SubjectUser, cem
		m.do(&ListUndoneChanges{Changes: []iam.UndoneChange{loss.undone}})
		m.settleUndone(true, 1)
	}
}

// askingDirectory makes the commands of a round: the directory's answer about the person, or else about their fields.
func askingDirectory(t *testing.T) (*machine, func(iam.User, lossOfUser)) {
	m := withImportedCem(t).machine
	p := provider(1, "corp")
	p.Kind, p.Issuer, p.Secret = iam.ProviderLDAP, "ldaps://corp.example", []byte("sealed")
	p.Directory = &iam.Directory{Base: "dc=corp"}
	m.do(&PutProvider{Provider: p})

	entry := iam.Link{User: cem, Provider: p.ID, Subject: "cem"}
	m.write(func(tx *store.Tx, _ Meta) {
		u, _ := tx.User(cem)
		u.OwningDirectory = p.Name
		tx.PutUser(u)
		tx.PutLink(entry)
	})

	return m, func(u iam.User, _ lossOfUser) {
		if u.Active {
			m.do(&UpdateUser{User: u, Source: iam.SourceProvider})
		} else {
			m.do(&FollowDirectory{Link: entry, AskedAfter: m.index, Left: true})
		}
	}
}

func aftermathOf(t *testing.T, writer writerOfUsers, loss lossOfUser) (got aftermath) {
	m, write := writer(t)
	m.write(func(tx *store.Tx, meta Meta) {
		s := login(m, cem, 1).Session
		s.CreatedAt, s.LastActivity = meta.At, meta.At
		tx.PutSession(s)
		tx.PutEmailToken(iam.EmailToken{
			Purpose: iam.ChangeEmail, User: cem, Digest: digest(9), Email: "new@example.org", ExpiresAt: m.now.Add(time.Hour),
		})
	})

	old, entries := stored(m, (*store.Reader).User, cem), len(m.audit())
	wanted := old
	loss.change(&wanted)
	write(wanted, loss)

	m.view(func(r *store.Reader) {
		u, _ := r.User(cem)
		got.stored = iam.UserFields.Compare(&old, &wanted).Lost() && !holdsLess(u, wanted) && u.Email == wanted.Email

		_, endsLater := r.Revocation(iam.RevokedSessions, cem.String())
		got.signedOut = endsLater || len(r.SessionsOf(cem, 1)) == 0
		_, got.revoked = r.Revocation(iam.RevokedUser, cem.String())
		_, isOpen := r.EmailToken(iam.ChangeEmail, cem)
		got.requestEnded = !isOpen
	})

	got.audited = slices.Contains(m.audit()[entries:], loss.audit+" success")
	return got
}

// namedDifference returns the aftermath that a writer has for a reason, in place of everybody else's.
func namedDifference(writer string, loss lossOfUser) aftermath {
	want := loss.want

	switch {
	case writer == "restore" && loss.undone.Suspends():
		// The person is suspended until the operator decides, whatever they have lost.
		want = signsOut
	case writer == "directory" && loss.name == "disabled":
		// Leaving the directory has its own field and audit entry, so that a return can't undo an administrator's disabling.
		want.stored, want.audited = false, false
	}
	return want
}

func TestEveryWriterMakesALossAlike(t *testing.T) {
	for name, writer := range map[string]writerOfUsers{
		"API":       updating(iam.SourceAdministrator),
		"SCIM":      updating(iam.SourceSCIM),
		"import":    importingWith(ImportBatch{}),
		"sync":      importingWith(ImportBatch{WithholdGains: true}),
		"directory": askingDirectory,
		"feed":      feedingSite,
		"restore":   restoring,
	} {
		for _, loss := range lossesOfUser {
			t.Run(name+"/"+loss.name, func(t *testing.T) {
				if got, want := aftermathOf(t, writer, loss), namedDifference(name, loss); got != want {
					t.Errorf("got %+v, want %+v", got, want)
				}
			})
		}
	}
}

const unicodeMailbox, punycodeMailbox = "ada@bücher.example", "ada@xn--bcher-kva.example"

func TestFeedFreesBothSpellingsOfAMailbox(t *testing.T) {
	for _, at := range []uint64{uint64(iam.OneWayToChange) - 1, version} {
		m := joinedSite(t)
		m.atVersion(at)
		local := person(40, "ada")
		local.Email = punycodeMailbox
		m.do(&CreateUser{User: local})

		m.takeFeed(fedCem(func(u *iam.FedUser) { u.Email = unicodeMailbox }))
		if got := stored(m, (*store.Reader).User, local.ID).Email; (got != punycodeMailbox) != (at == version) {
			t.Errorf("version %d: the local account has %q", at, got)
		}
	}
}

func TestResumeRefusesBothSpellingsOfAMailbox(t *testing.T) {
	for at, resumed := range map[uint64]int{uint64(iam.OneWayToChange) - 1: 1, version: 0} {
		m := peopled(t)
		m.atVersion(at)
		u := m.rowOfBob()
		u.Email = unicodeMailbox
		m.do(&UpdateUser{User: u})
		m.do(&ListUndoneChanges{Changes: []iam.UndoneChange{
			{Kind: iam.UndoneEmail, Slot: iam.SlotEmail, SubjectType: iam.SubjectUser, Subject: bob},
		}})

		other := person(40, "ada")
		other.Email = punycodeMailbox
		m.do(&CreateUser{User: other})
		if settled := m.settleUndone(false, 1); len(settled) != resumed {
			t.Errorf("version %d: settled %v", at, settled)
		}
	}
}

func TestUpdateChecksReferencesBeforeNames(t *testing.T) {
	m := peopled(t)
	u := m.rowOfBob()
	u.Username = "ann"
	m.refuse(&UpdateUser{User: u}, iam.Conflict)

	u.Roles = []iam.ID{id('r', 99)}
	m.refuse(&UpdateUser{User: u}, iam.UnknownReference("roles", "role").Code)
}
