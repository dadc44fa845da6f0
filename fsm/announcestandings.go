package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// announceStandings writes an audit entry for everybody who has lost or regained access by a command, unless the command has written one
// that services hear of. It compares the standing before and after, so no command can forget it.
func announceStandings(tx *store.Tx, m Meta, cmd Command, before *store.Reader, changes []store.Change) {
	if !m.Has(ruleLossesAreAnnounced) {
		return
	}
	made := announcementsIn(auditEntryOf(m, subject{Event: cmd.event()}, nil), changes)
	for _, id := range usersWithNewStanding(tx, before, changes) {
		old, existed := before.User(id)
		if !existed {
			continue
		}
		announce := func(signal iam.Signal, auditType string, reason access.Decision) {
			if !made[announcement{signal: signal, user: id.String()}] {
				granted(tx, m, auditType, id.String(), []string{string(reason)})
			}
		}
		u, exists := tx.User(id)
		if !exists {
			announce(iam.SignalAccountPurged, "user.deleted", "-account")
			continue
		}
		markProviders(tx, before, u)
		hadAccess := statusToAnnounce(old) == access.Admitted && !before.RuleMarks(id).Unvouched
		switch shutOut := staysShutOut(tx, m, u); {
		case hadAccess && shutOut:
			announce(iam.SignalAccountDisabled, iam.AuditAccessEnded, access.StandingOf(momentOf(tx, m), u).Status)
		case !hadAccess && !shutOut:
			announce(iam.SignalAccountEnabled, iam.AuditAccessRestored, access.Admitted)
		}
	}
}

// statusToAnnounce counts the end of an account from the command that carries it out, because no command runs at the moment itself.
func statusToAnnounce(u iam.User) access.Decision { return access.StatusOfAccount(u, u.SignedOutAtEnd) }

// staysShutOut tells whether services must take a user for disabled.
func staysShutOut(tx *store.Tx, m Meta, u iam.User) bool {
	return m.Has(ruleLossesAreAnnounced) && (statusToAnnounce(u) != access.Admitted || access.StatusAtProviders(&tx.Reader, u) != access.Admitted)
}

// markProviders updates what a user's iam.RuleMarks say about identity providers.
func markProviders(tx *store.Tx, before *store.Reader, u iam.User) {
	marks := tx.RuleMarks(u.ID)
	set := func(mark *bool, value bool) {
		if *mark != value {
			*mark = value
			tx.PutRuleMarks(marks)
		}
	}
	isUpstream := func(l iam.Link) bool {
		p, _ := before.Provider(l.Provider)
		return p.Kind != iam.ProviderLDAP
	}
	isPasskey := func(f iam.Factor) bool { return f.Kind == iam.FactorPasskey }
	hasNothing := iam.Unusable(u.PasswordHash) && len(tx.LinksOf(u.ID)) == 0
	set(&marks.LostProvider, hasNothing && (marks.LostProvider || slices.ContainsFunc(before.LinksOf(u.ID), isUpstream)))
	if hasNothing && slices.ContainsFunc(before.FactorsOf(u.ID), isPasskey) && !slices.ContainsFunc(tx.FactorsOf(u.ID), isPasskey) {
		set(&marks.LostPasskey, true)
	}
	set(&marks.Unvouched, access.StatusAtProviders(&tx.Reader, u) != access.Admitted)
}

// usersWithNewStanding returns the users whose status may depend on one of the changes.
func usersWithNewStanding(tx *store.Tx, before *store.Reader, changes []store.Change) (users []iam.ID) {
	for _, c := range changes {
		switch row := c.Row.(type) {
		case iam.User:
			users = append(users, row.ID)
		case iam.Link:
			users = append(users, row.User)
		case iam.Factor:
			users = append(users, row.User)
		case iam.Provider:
			old, _ := before.Provider(row.ID)
			users = append(users, signedOutUsers(tx, old, row)...)
		}
	}
	return iam.SortedIDs(users)
}

// signedOutUsers returns the users whom advanceSignOut has reached between two versions of a provider.
func signedOutUsers(tx *store.Tx, old, p iam.Provider) []iam.ID {
	var after iam.ID
	if access.WithdrawnByChange(old, p) == 0 {
		if old.SignOut == nil {
			return nil
		}
		after = old.SignOut.After
	}
	return slices.DeleteFunc(tx.LinkedUsers(p.ID, after, maxUnlinked), func(user iam.ID) bool {
		return p.SignOut != nil && slices.Compare(user[:], p.SignOut.After[:]) > 0
	})
}
