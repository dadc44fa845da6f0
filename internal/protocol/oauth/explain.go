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

// Explanation is a standing, together with the claims that the application gets.
type Explanation struct {
	access.ClientStanding
	Verdict access.Verdict
	Remedy  string // what would admit somebody who is refused
	// Passwords says which passwords an admitted user can use at an LDAP or RADIUS client.
	Passwords string
	Scope     []string
	Claims    map[string]map[string]any // by destination; empty for somebody who is refused
	Callers   []string                  // the clients through which the user can call an API
	Warnings  []string                  // about headers that a proxy gets only in part
}

// Explain says whether a user can sign in to a client that asks for these scopes, and which claims the client then
// gets. It calls the same functions as a sign-in, and changes nothing.
func (s *Service) Explain(ctx context.Context, user iam.ID, client *iam.Client, scope []string) (e Explanation, err error) {
	err = s.State.ReadLatest(ctx, func(r *store.Reader) (err error) {
		u, _ := r.User(user)
		e = Explanation{ClientStanding: access.StandingAtClient(s.moment(r), u, client), Claims: map[string]map[string]any{}}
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
