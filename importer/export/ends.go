package export

import (
	"fmt"
	"slices"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// lostEnds are the accounts, roles and passwords that end in Keystone, but not in the documented tables.
type lostEnds struct {
	expiring, temporary, provided, dependent, passwords, banned []string
}

func (l *lostEnds) add(s *State, u iam.User) {
	ending, given := s.endingRoles(u) // also of a disabled account, which somebody may enable there
	l.temporary = append(l.temporary, ending...)
	l.provided = append(l.provided, given...)

	exported, _ := WithExportedStanding(s.Reader, &u)
	if exported.DisabledUntil != 0 {
		l.banned = append(l.banned, u.Username+untilText(u.DisabledUntil))
	}
	if !exported.Active || s.isClosedByTerms(exported) {
		return
	}

	if u.ExpiresAt != 0 {
		l.expiring = append(l.expiring, u.Username+untilText(u.ExpiresAt))
	}
	if access.OwnerOf(s.Reader, u).IsDirectory() {
		l.dependent = append(l.dependent, u.Username)
	}
	if u.MustChangePassword || u.PasswordExpiresAt != 0 {
		l.passwords = append(l.passwords, u.Username)
	}
}

func (l *lostEnds) describe(s *State) (notes []string) {
	note := func(text string, names []string, most int) {
		if len(names) > 0 {
			notes = append(notes, text+": "+naming.List(slices.Sorted(slices.Values(names)), most))
		}
	}
	// The lists with dates are complete, because somebody has to act on each date.
	note("the table users has no expiry dates, so these accounts stay open in another system, without roles",
		l.expiring, len(l.expiring))
	note("another system does not enable these accounts by itself", l.banned, len(l.banned))
	note("the table user_roles can't say when a role ends, so it leaves these out", l.temporary, len(l.temporary))
	note("another system keeps these roles after their provider has ended them", l.provided, len(l.provided))
	note("another system keeps these accounts open after their directory has ended them", l.dependent, naming.MostNamed)
	note("another system does not know that the passwords of these users are temporary", l.passwords, naming.MostNamed)
	note("these settings end accounts or passwords, and are not in the export", s.endingSettings(), naming.MostNamed)
	return notes
}

// endingRoles describes a user's roles that have an end date, and the others that depend on a provider.
func (s *State) endingRoles(u iam.User) (temporary, provided []string) {
	for _, role := range s.WithBackedMemberships(&u).Roles {
		terms := access.TermsOf(s.Reader, u, role)
		holds := u.Username + " has " + s.roleName(role)
		if terms.Until != 0 {
			temporary = append(temporary, holds+untilText(terms.Until))
		} else if provider, exists := s.Provider(terms.Provider); exists {
			provided = append(provided, holds+" while the provider "+provider.Name+" gives it")
		}
	}
	return temporary, provided
}

// endOfRole returns the time at which a user loses a role because the last membership that gives it ends, or 0.
func (s *State) endOfRole(u iam.User, role iam.ID) (end iam.Time) {
	for _, m := range u.Memberships {
		isEarlier := m.Until != 0 && (end == 0 || m.Until < end)
		if isEarlier && !slices.Contains(access.CurrentHeldIDs(s.Reader, access.WithoutEndedMemberships(u, m.Until)), role) {
			end = m.Until
		}
	}
	return end
}

func (s *State) endingSettings() (settings []string) {
	if days := s.Settings.Accounts.InactiveDays; days > 0 {
		settings = append(settings, fmt.Sprint("KEYSTONE_INACTIVE_DAYS=", days))
	}
	if days := s.Settings.Passwords.MaxAgeDays; days > 0 {
		settings = append(settings, fmt.Sprint("PASSWORD_MAX_AGE_DAYS=", days))
	}
	return settings
}

func untilText(end iam.Time) string {
	if end == 0 {
		return ""
	}
	return " until " + end.Std().UTC().Format("2006-01-02 15:04 UTC")
}
