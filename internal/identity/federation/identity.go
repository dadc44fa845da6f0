package federation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/phase"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// Identity is somebody as a provider knows them.
type Identity struct {
	Subject  string // the provider's permanent ID for the person
	Email    string
	Verified bool   // the address is this person's
	Username string // that the person would like to have; "" = unknown

	// Disclaimed says that the provider calls the address unverified, as opposed to saying nothing.
	Disclaimed bool `cbor:",omitempty"`

	FirstName, LastName, DisplayName string

	Groups       []Group // if the provider fills groups
	GoogleDomain string  // see iam.Link

	// Guest says that the person is a guest of a Microsoft tenant, and that the provider does not list their own tenant.
	Guest bool `cbor:",omitempty"`
	// GuestFrom is the own tenant of any other guest.
	GuestFrom string `cbor:",omitempty"`

	Multiple bool // the provider has checked more than one factor
	// SealedToken is for iam.ProviderToken, or nil.
	SealedToken []byte `cbor:"-"`
	// SecondTripHelps says that the trip has brought no refresh token, but that one with Trip.Second could.
	SecondTripHelps bool `cbor:"-"`
	// SAML is the login at a SAML identity provider. If it is zero, the provider cannot end this sign-in.
	SAML iam.SAMLLogin
}

// Account returns the email address, username or display name by which the person recognizes the identity.
func (i Identity) Account() string {
	for _, name := range []string{i.Email, i.Username, i.DisplayName} {
		if name != "" && iam.CheckNewName("account", name, 255) == nil {
			return name
		}
	}
	return ""
}

// person holds the claims that describe a user, from an ID token or from the userinfo endpoint.
type person struct {
	Email         string `json:"email"`
	EmailVerified *truth `json:"email_verified"`
	Username      label  `json:"preferred_username"`
	Name          label  `json:"name"`
	FirstName     label  `json:"given_name"`
	LastName      label  `json:"family_name"`
}

// claims holds the claims of an ID token that Keystone uses.
type claims struct {
	person
	AuthorizedFor string               `json:"azp"`
	AuthTime      float64              `json:"auth_time"` // may have a fraction (RFC 7519 §2)
	Methods       texts                `json:"amr"`
	Context       any                  `json:"acr"`  // a text, or a number at some providers
	Domain        string               `json:"hd"`   // of Google Workspace
	Tenant        string               `json:"tid"`  // of Microsoft
	Object        string               `json:"oid"`  // at Microsoft: the same for all clients
	Status        any                  `json:"acct"` // at Microsoft, as a number or a text; see tenancy
	Home          any                  `json:"idp"`  // likewise; other providers have other types
	DomainOwned   *truth               `json:"xms_edov"`
	Elsewhere     struct{ Groups any } `json:"_claim_names"` // claims that did not fit into the token (OpenID Connect Core §5.6.2)
}

// label is a name of a person. It never decides a sign-in, so a value of another type counts as none.
type label string

// UnmarshalJSON implements json.Unmarshaler.
func (l *label) UnmarshalJSON(text []byte) error {
	if text[0] != '"' {
		return nil
	}
	return json.Unmarshal(text, (*string)(l))
}

// texts is a list of strings. Some providers write a single entry without the brackets.
type texts []string

// UnmarshalJSON implements json.Unmarshaler.
func (t *texts) UnmarshalJSON(text []byte) error {
	if text[0] == '"' {
		text = slices.Concat([]byte("["), text, []byte("]"))
	}
	return json.Unmarshal(text, (*[]string)(t))
}

// truth is a boolean that some providers write as text or number.
type truth bool

// UnmarshalJSON implements json.Unmarshaler. Whatever does not say yes is a no.
func (t *truth) UnmarshalJSON(text []byte) error {
	switch strings.ToLower(strings.Trim(string(text), `"`)) {
	case "true", "1":
		*t = true
	}
	return nil
}

// isYes and isNo are both false for a missing claim.
func (t *truth) isYes() bool { return t != nil && bool(*t) }
func (t *truth) isNo() bool  { return t != nil && !bool(*t) }

// skew is by how much the clock of a provider may be behind.
const skew = 2 * time.Minute

// verify checks an ID token. That is a phase of its own, because go-oidc fetches the provider's keys without ctx.
func (e *endpoints) verify(ctx context.Context, raw string, checks *oidc.Config) (*oidc.IDToken, error) {
	defer phase.Begin(ctx, phase.Provider).End()
	return e.provider.Verifier(checks).Verify(ctx, raw)
}

// readIDToken verifies an ID token (OpenID Connect Core §3.1.3.7), and returns the identity in it.
func (s *Service) readIDToken(ctx context.Context, e *endpoints, p iam.Provider, t Trip, token *oauth2.Token, appleUser string) (Identity, error) {
	raw, _ := token.Extra("id_token").(string)
	if raw == "" {
		return Identity{}, errors.New("the provider returned no ID token")
	}

	_, shared := iam.MicrosoftTenant(p.Issuer)
	verifyAt := func(at time.Time) (*oidc.IDToken, error) {
		return e.verify(ctx, raw, &oidc.Config{
			ClientID:        p.ClientID,
			SkipIssuerCheck: shared,
			Now:             func() time.Time { return at },
		})
	}

	id, err := verifyAt(s.Now().Std())
	if _, expired := errors.AsType[*oidc.TokenExpiredError](err); expired {
		// go-oidc has no leeway for exp. Setting its clock back for every token would shorten its leeway for nbf.
		id, err = verifyAt(s.Now().Add(-skew).Std())
	}
	if err != nil {
		return Identity{}, explainToken(err)
	}

	c, all, err := claimsOf(p, id)
	switch {
	case err != nil:
		return Identity{}, err
	case id.Nonce != t.Nonce:
		return Identity{}, errors.New("the ID token belongs to another login: its nonce does not match")
	case id.Subject == "" || len(id.Subject) > iam.MaxSubject:
		return Identity{}, errors.New("the ID token has no subject (sub)")
	}

	if err := t.checkFreshness(iam.TimeOf(time.Unix(int64(c.AuthTime), 0)), iam.TimeOf(id.IssuedAt), s.Now()); err != nil {
		return Identity{}, err
	}
	if err := belongs(p, c); err != nil {
		return Identity{}, err
	}

	groups, err := s.completeClaims(ctx, e, p, token, id.Subject, &c, all)
	if err != nil {
		return Identity{}, err
	}

	i := c.identity(p, id.Subject, appleUser)
	i.GuestFrom, i.Guest = c.tenancy(id.Issuer).judge(p)
	if p.SyncGroups {
		i.Groups, err = c.groups(p, groups)
	}
	return i, err
}

// claimsOf returns the claims of a verified ID token, after the checks that the library leaves out.
func claimsOf(p iam.Provider, id *oidc.IDToken) (c claims, all map[string]json.RawMessage, _ error) {
	if id.Claims(&c) != nil || id.Claims(&all) != nil {
		return c, nil, errors.New("the ID token has claims of the wrong type")
	}

	_, shared := iam.MicrosoftTenant(p.Issuer)
	switch {
	case shared && id.Issuer != iam.MicrosoftIssuer(c.Tenant):
		return c, nil, errors.New("the ID token's tenant does not match its issuer")
	case c.AuthorizedFor != "" && c.AuthorizedFor != p.ClientID, len(id.Audience) > 1 && c.AuthorizedFor == "":
		return c, nil, errors.New("the ID token was issued to another client")
	}
	return c, all, nil
}

// completesClaims tells whether the provider's userinfo endpoint may have claims that its ID tokens lack.
func (e *endpoints) completesClaims(p iam.Provider) bool {
	return e.userinfo != "" && (p.Kind == iam.ProviderOIDC || p.Kind == iam.ProviderGitLab)
}

// completeClaims asks the userinfo endpoint for what providers may keep out of the ID token (OpenID Connect Core §5.4), and returns the
// groups. all are the claims of the ID token.
func (s *Service) completeClaims(ctx context.Context, e *endpoints, p iam.Provider, token *oauth2.Token, subject string, c *claims, all map[string]json.RawMessage) ([]string, error) {
	groups, listed := claimedGroups(p, all)
	needed := c.Email == "" || p.SyncGroups && !listed
	unsaid := c.EmailVerified == nil // as at Okta
	worthAsking := needed || (unsaid && !p.TrustEmail)
	if !worthAsking || !e.completesClaims(p) {
		return groups, nil
	}

	more, all, err := s.userinfo(ctx, e, token, subject)
	switch {
	case err != nil && needed:
		return nil, err
	case err != nil: // a user who already has an account does not need the answer
		s.Log.Warn("an identity provider does not say whether an email address is verified", "provider", p.Name, "error", err,
			"detail", "Keystone asked the provider whether the address is verified, but the request failed. The sign-in continues without this information.")
		c.EmailVerified = new(truth) // the missing answer may be a no
		return groups, nil
	case c.Email == "" || unsaid && strings.EqualFold(c.Email, more.Email):
		c.Email, c.EmailVerified = more.Email, more.EmailVerified
	}

	c.Username, c.Name = cmp.Or(c.Username, more.Username), cmp.Or(c.Name, more.Name)
	c.FirstName, c.LastName = cmp.Or(c.FirstName, more.FirstName), cmp.Or(c.LastName, more.LastName)

	if !listed {
		groups, _ = claimedGroups(p, all)
	}
	return groups, nil
}

// userinfo asks the provider about the subject of an ID token.
func (s *Service) userinfo(ctx context.Context, e *endpoints, token *oauth2.Token, subject string) (_ person, all map[string]json.RawMessage, _ error) {
	var text json.RawMessage
	if err := s.get(ctx, e.userinfo, token.AccessToken, &text); err != nil {
		return person{}, nil, fmt.Errorf("the request to the provider's userinfo endpoint failed: %w", err)
	}

	var more struct {
		Subject string `json:"sub"`
		person
	}
	if json.Unmarshal(text, &more) != nil || json.Unmarshal(text, &all) != nil {
		return person{}, nil, errors.New("the userinfo endpoint returned claims of the wrong type")
	}
	if more.Subject != subject {
		return person{}, nil, errors.New("the userinfo endpoint returned a different user than the ID token")
	}
	return more.person, all, nil
}

// explainToken says what is wrong with an ID token, without revealing its content.
func explainToken(err error) error {
	var expired *oidc.TokenExpiredError
	text := err.Error()
	switch {
	case errors.As(err, &expired):
		return errors.New("the ID token has expired: compare the clocks of Keystone and the provider")
	case strings.Contains(text, "expected audience"):
		return errors.New("the ID token was issued to another client: its aud does not match")
	case strings.Contains(text, "different provider"):
		return errors.New("the ID token was issued by somebody else: its iss does not match")
	}

	if explained := outbound.Explain(err); explained.Error() != text {
		return explained
	}
	return errors.New("the signature of the ID token cannot be verified")
}

// ErrOutsider is the error for people of other organizations than those that may log in.
var ErrOutsider = errors.New("sign-in is limited to certain organizations, and the person does not belong to any of them")

func belongs(p iam.Provider, c claims) error {
	organization := c.Domain
	if p.Kind == iam.ProviderMicrosoft {
		organization = c.Tenant
	}
	if len(p.Organizations) > 0 && !slices.Contains(p.Organizations, strings.ToLower(organization)) {
		return ErrOutsider
	}
	return nil
}

func (c claims) identity(p iam.Provider, subject, appleUser string) Identity {
	i := Identity{
		Subject:     subject,
		Email:       c.Email,
		Verified:    c.EmailVerified.isYes(),
		Disclaimed:  c.EmailVerified.isNo() || c.DomainOwned.isNo(),
		Username:    string(c.Username),
		FirstName:   string(c.FirstName),
		LastName:    string(c.LastName),
		DisplayName: string(c.Name),
		Multiple:    saysMultiFactor(c.Methods, []string{fmt.Sprint(c.Context)}),
	}
	if p.Kind == iam.ProviderGoogle || p.Issuer == "https://accounts.google.com" {
		// For addresses outside Gmail and Workspace, Google only knows who owned them when the account was created.
		_, domain, _ := strings.Cut(strings.ToLower(c.Email), "@")
		i.Verified = i.Verified && (c.Domain != "" || domain == "gmail.com" || domain == "googlemail.com")
	}

	switch p.Kind {
	case iam.ProviderGoogle:
		i.GoogleDomain = cmp.Or(strings.ToLower(c.Domain), iam.NoGoogleDomain)
	case iam.ProviderMicrosoft:
		// A tenant can give its users any address. The sub claim is different for each client.
		i.Verified = c.DomainOwned.isYes()
		if c.Object != "" && c.Tenant != "" {
			i.Subject = c.Tenant + " " + c.Object
		}
	case iam.ProviderApple:
		i.FirstName, i.LastName = appleName(appleUser)
	}

	i.Verified = i.Email != "" && (i.Verified || p.TrustEmail)
	return i
}

// appleName reads the name that Apple sends at the first sign-in. It comes through the browser, so it is as untrusted
// as any form input.
func appleName(text string) (first, last string) {
	var user struct {
		Name struct {
			First string `json:"firstName"`
			Last  string `json:"lastName"`
		} `json:"name"`
	}
	if json.Unmarshal([]byte(text), &user) != nil {
		return "", ""
	}
	return user.Name.First, user.Name.Last
}
