package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/store"
)

var readsDirectory = iam.Need{Scope: iam.ScopeAdminUsers, Why: "shows personal data"}

// TestProvider tries what a sign-in with a provider needs, and changes nothing. name is somebody to look up in a directory, or "".
func (s *Service) TestProvider(ctx context.Context, by iam.Permissions, p iam.Provider, callback, name string) (*federation.Report, error) {
	if name = strings.TrimSpace(name); name != "" {
		if p.Kind != iam.ProviderLDAP {
			return nil, iam.Invalid("user", "can be specified only for an LDAP directory, because Keystone can't look up users at other providers")
		}
		if err := cmp.Or(readsDirectory.Check(by, "Looking up a user in the LDAP directory"), iam.CheckText("user", name, 255)); err != nil {
			return nil, err
		}
	}

	report := s.Federation.Test(ctx, p, callback, name)
	if report.Person == nil {
		if p.Kind == iam.ProviderLDAP && report.Problem() == nil {
			s.testKnownPeople(ctx, report, p)
		}
		report.Add("new people", whatNewPeopleGet(p, s.Settings()), nil)
		return report, nil
	}

	local, _, err := s.FindByName(name)
	return report, cmp.Or(err, s.State.Read(func(r *store.Reader) error {
		if len(p.Directory.Groups) > 0 {
			report.Add("roles", cmp.Or(strings.Join(access.RoleNames(r, iam.SortedIDs(report.Person.Roles)), ", "), "none"), nil)
		}
		result, problem := s.testAccount(r, p, *report.Person, local)
		report.Add("account", result, problem)
		return nil
	}))
}

// testKnownPeople asks a directory about the first people who have an account. Missing ones are no fault, because they may have left.
func (s *Service) testKnownPeople(ctx context.Context, report *federation.Report, p iam.Provider) {
	sample, err := s.accountsOf(p, iam.ID{})
	if err != nil || len(sample) == 0 || p.Disabled {
		return
	}

	standings, err := s.askStandings(ctx, sample...)
	missing := 0
	for _, standing := range standings {
		if standing.HidesDisabled {
			err = cmp.Or(err, federation.ErrHidesDisabled)
		}
		if s.isMissing(standing) {
			missing++
		}
	}

	if missing > 0 || err != nil {
		report.Add("people", fmt.Sprintf("missing or unreadable: %d of the %d whom Keystone looked for. "+
			"If they have not left, check the user filter, the base DN and the permissions of the search account", missing, len(sample)), err)
	}
}

func whatNewPeopleGet(p iam.Provider, settings iam.Settings) string {
	switch {
	case !p.SignUp:
		return "get no account, because sign-up is off. To have accounts created, update the provider with --sign-up"
	case p.Kind == iam.ProviderSAML && !p.TrustEmail && len(p.Domains) == 0:
		return "get no account if they have an email address, because Keystone can't tell whether the address really belongs to the person. " +
			"If this provider assigns the addresses, update the provider with --domain or --trust-email"
	case p.SignsUpOutsiders(settings):
		return "get an outsider's account when they first sign in, because registration is off"
	}
	return "get an account when they first sign in"
}

// testAccount says which account a person of a directory would open. local is the one that has the name which they enter, if any.
func (s *Service) testAccount(r *store.Reader, p iam.Provider, person federation.Found, local iam.User) (string, error) {
	link, _ := r.LinkBySubject(p.ID, person.Subject)
	user, linked := r.User(link.User)
	if !linked && local.ID.IsZero() && usableEmail(person.Email) != "" {
		local, _ = Named(r.UserByEmail, person.Email)
	}

	switch {
	case p.Disabled:
		return "", errors.New("this person can't sign in, because the provider is disabled")
	case !local.ID.IsZero() && local.ID != user.ID:
		return "", fmt.Errorf("the Keystone account %q has the same name or email address as this person, but is not linked to the directory entry. "+
			"If the account is somebody else's, change its name or address. "+
			"If it is this person's, run \"keystone user update %s --owner ldap:%s\" to let the directory manage the account and its password", local.Username, local.Username, p.Name)
	case !linked && !p.SignUp:
		return "", errors.New("the person has no Keystone account. Keystone won't create one, because sign-up is off")
	case !linked:
		return "none yet. Keystone will create one when this person first signs in", nil
	}

	user.LeftDirectory = false // the directory has just found the person
	user.Suspension.By &^= iam.DoubtOfDirectory
	moment := access.Moment{State: r, Now: s.Now(), Settings: s.Settings}
	if decision := access.Admit(moment, access.Entry{Occasion: access.FirstFactor, User: user}); decision != access.Admitted {
		return "", fmt.Errorf("the account %s may not sign in: %s", user.Username, decision)
	}
	return user.Username, nil
}
