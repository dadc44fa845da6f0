package oauth

import (
	"context"
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Standing is what the access rules say about a person at an application.
type Standing struct {
	Subject           access.Subject
	Decision          access.Decision // for somebody who proves all that is asked of them
	Paths             []access.Path
	NeedsSecondFactor bool
	HasSecondFactor   bool
	APIKeys           int // that work, if the application is an API
}

// Explanation is a Standing, together with the claims that the application gets.
type Explanation struct {
	Standing
	Verdict access.Verdict
	Remedy  string // what would admit somebody who is refused
	// Passwords says which passwords an admitted user can use at an LDAP or RADIUS client.
	Passwords string
	Scope     []string
	Claims    map[string]map[string]any // by destination; empty for somebody who is refused
	Callers   []string                  // the clients through which the user can call an API
	Warnings  []string                  // about headers that a proxy gets only in part
}

func (s *Service) standing(r *store.Reader, u iam.User, client *iam.Client) Standing {
	subject := access.Resolve(r, u)
	has := access.HasSecondFactor(r, u.ID)
	needs := has || client.SecondFactor || client.Passwords == iam.PasswordsWithCode || access.NeedsSecondFactor(r, u)
	decision := access.AdmitWithStrongestLogin(s.moment(r), u, client)
	if decision == access.Admitted && !access.MayUseName(r, u, u.Username, client, true) {
		decision = access.ReservedName
	}

	keys := 0
	if client.IsAPI() {
		keys = s.countWorkingKeys(r, u.ID, client.ClientID)
	}

	return Standing{
		APIKeys:           keys,
		Subject:           subject,
		Paths:             subject.Paths(client),
		HasSecondFactor:   has,
		Decision:          decision,
		NeedsSecondFactor: needs && !client.WaivesSecondFactor(),
	}
}

// Explain says whether a user can sign in to a client that asks for these scopes, and which claims the client then
// gets. It calls the same functions as a sign-in, and changes nothing.
func (s *Service) Explain(ctx context.Context, user iam.ID, client *iam.Client, scope []string) (e Explanation, err error) {
	err = s.State.ReadLatest(ctx, func(r *store.Reader) (err error) {
		u, _ := r.User(user)
		e = Explanation{Standing: s.standing(r, u, client), Claims: map[string]map[string]any{}}
		e.Verdict = e.Decision.Explain(s.moment(r), u, client)
		if e.Decision != access.Admitted {
			e.Remedy = e.Decision.Remedy(r, u, client)
			return nil
		}
		if client.ChecksPasswords() {
			e.Passwords = access.DescribePasswords(s.moment(r), u, client)
		}

		if client.Protocol == iam.ProtocolRADIUS {
			if !access.MayUseName(r, u, u.Username, client, false) {
				e.Passwords = "However, only Wi-Fi and other EAP sign-ins work, because a host could mistake the username for another account. " +
					"To allow all sign-ins, set the user's attribute " + access.AllowedLoginName + " to the username."
			}
			e.Claims["radius"] = claims.DescribeRADIUS(&e.Subject, client)
			return nil
		}

		if client.IsAPI() {
			e.Callers = s.callersOfPerson(r, u, client)
			return nil
		}

		if client.SAML != nil {
			e.Claims["saml"] = map[string]any{}
			for _, a := range claims.SAMLAttributes(r, &e.Subject, client) {
				e.Claims["saml"][a.Name] = a.Values
			}
			return nil
		}

		if e.Scope, err = access.GrantScope(r, &e.Subject, client, client.WithDefaultScopes(scope)); err != nil {
			return err
		}

		release := claims.Release{Client: client, Scope: e.Scope, ThirdParty: client.ThirdParty}
		e.Claims["access_token"] = accessTokenClaims(&e.Subject, e.Scope, claims.For(claims.AccessToken, r, &e.Subject, release))
		if slices.Contains(e.Scope, iam.ScopeOpenID) {
			e.Claims["id_token"] = claims.For(claims.IDToken, r, &e.Subject, release).ByName
			e.Claims["userinfo"] = claims.For(claims.Userinfo, r, &e.Subject, release).ByName
		}

		e.Warnings, err = explainCutHeaders(r, &e.Subject, release)
		return err
	})
	return e, err
}

// explainCutHeaders applies to every client, because a proxy may check any access token.
func explainCutHeaders(r *store.Reader, s *access.Subject, release claims.Release) (warnings []string, err error) {
	client := release.Client
	if client.HasProxyCallback() { // its visitors request no scopes
		if release.Scope, err = access.GrantScope(r, s, client, nil); err != nil {
			return nil, err
		}
	}

	roles := claims.For(claims.AccessToken, r, s, release).Roles
	return claims.DescribeCutHeaders(client, roles, release.Scope, claims.Mapped(r, s, client)), nil
}

// accessTokenClaims are those claims of an access token that do not depend on the sign-in.
func accessTokenClaims(s *access.Subject, scope []string, v claims.Values) map[string]any {
	all := map[string]any{
		"sub":   s.User.ID.String(),
		"scope": iam.JoinScopes(scope),
		"roles": append([]string{}, v.Roles...),
	}
	if v.Username != "" {
		all["username"] = v.Username
	}
	if v.ShowsEmail && v.Email != "" {
		all["email"], all["email_verified"] = v.Email, v.EmailVerified
	}
	if v.Organization.ID != "" {
		all[iam.OrgIDClaim], all[iam.OrgNameClaim] = v.Organization.ID, v.Organization.Name
	}

	maps.Copy(all, v.ByName)
	return all
}

// maxLookedAt bounds the people whom one call of Admitted looks at.
const maxLookedAt = 5000

// Admitted returns up to most users who can use a client, in the order of their ids after the given one. next is the id
// after which more may follow, and zero at the end. A lockout after failed sign-ins is ignored, because it ends by
// itself. So is the expiry of a site's feed, because an access review must not miss the users whom the next feed admits
// again.
func (s *Service) Admitted(client *iam.Client, after iam.ID, most int) (found []Standing, next iam.ID, err error) {
	client = new(*client)
	client.Fed = false
	err = s.State.Read(func(r *store.Reader) error {
		r.ShareRows()
		for range max(1, maxLookedAt/most) {
			part := candidates(r, client, after, most)
			for _, u := range part {
				after, u.LockedUntil, u.Fed = u.ID, 0, false
				standing := s.standing(r, u, client)
				if standing.Decision != access.Admitted && standing.Decision != access.ThirdPartyWebsite { // which closes only the website
					continue
				}

				if len(found) == most {
					next = found[most-1].Subject.User.ID
					return nil
				}

				found = append(found, standing)
			}

			if len(part) < most {
				return nil
			}
		}

		next = after
		return nil
	})
	return found, next, err
}

// candidates returns up to most users after an id whom the roles and groups of a client allow.
func candidates(r *store.Reader, client *iam.Client, after iam.ID, most int) (users []iam.User) {
	if !client.Restricted() {
		return r.Users(after, most)
	}

	roles := client.NamedRoles()
	groups := slices.Concat(access.GroupsWithin(r, client.NamedGroups()), access.GroupsGiving(r, roles...))
	for _, id := range r.PeopleAfter(roles, groups, after, most) {
		u, _ := r.User(id)
		users = append(users, u)
	}
	return users
}
