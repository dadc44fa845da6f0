package token

import (
	"slices"
	"strconv"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/internal/iam"
)

// What a token is for: the claim "type".
const (
	TypeAccess  = "access"  // a person's
	TypeService = "service" // a client's own
)

// Claims is what an access or service token says. Times are seconds since the Unix epoch.
type Claims struct {
	Issuer    string
	Subject   string
	Audience  []string
	ExpiresAt int64
	IssuedAt  int64
	NotBefore int64  // 0 = not said
	ID        string // jti
	ClientID  string
	// ClientGeneration is the generation of the client under which the token was issued: the private
	// claim client_gen. 0 in a token without a client, and in those of the old system.
	ClientGeneration uint64
	// Epoch is the cluster's epoch in which the token was issued: the private claim epoch. 0 in the first
	// one, and in tokens of the old system.
	Epoch uint64

	Scope       []string
	SessionID   iam.ID // zero for service tokens
	AuthTime    int64  // when the user proved who they are; 0 = not said
	ACR         string // how strong that was, as iam.Session has it; "" = not said
	AMR         []string
	Provider    string // the name of the identity provider of the sign-in: the claim idp
	Type        string // TypeAccess or TypeService
	Roles       []string
	Username    string
	Email       string // in compatible mode only, like Superuser
	Superuser   bool
	iam.Binding // the claim cnf

	Organization iam.OrganizationClaims // of the person

	Sources []Source // of an exchanged token
	// Mapped are the claims that an administrator has set for the client. They are written, and never read back: the state says what they are.
	Mapped Members

	// MoreScopes and MoreRoles say that the token had no room for all of them: the private claim partial.
	// Introspection tells the others.
	MoreScopes, MoreRoles bool
	MoreClaims            bool // as these, for Mapped
	// Proven says that Keystone signed the token, and nobody else who knows its key. It is no claim.
	Proven        bool
	APIKey        bool // they stand for an API key, and were in no token
	Outsider      bool // as in iam.User; never in a token, and added like EmailVerified
	Robot         bool // as Outsider
	EmailVerified bool // never read from a token; whoever knows the person adds it
	ShowsEmail    bool // Email and EmailVerified are written into the token, as Keycloak does
}

// wireClaims is the JSON of the claims (RFC 7519 §4.1, RFC 9068 §2.2). Decoding is strict about what
// is named here and passes over the rest, as RFC 7519 §4 asks.
type wireClaims struct {
	Issuer    string    `json:"iss"`
	Subject   string    `json:"sub"`
	Audience  audience  `json:"aud,omitempty"`
	ExpiresAt int64     `json:"exp"`
	IssuedAt  int64     `json:"iat"`
	NotBefore int64     `json:"nbf,omitzero"`
	ID        string    `json:"jti"`
	ClientID  string    `json:"client_id,omitzero"`
	ClientGen uint64    `json:"client_gen,omitzero"`
	Epoch     uint64    `json:"epoch,omitzero"`
	Scope     *string   `json:"scope,omitzero"`
	SessionID iam.ID    `json:"sid,omitzero"`
	AuthTime  int64     `json:"auth_time,omitzero"`
	ACR       string    `json:"acr,omitzero"`
	AMR       []string  `json:"amr,omitempty"`
	Provider  ifText    `json:"idp,omitzero"`
	OrgID     ifText    `json:"org_id,omitzero"`
	OrgName   ifText    `json:"org_name,omitzero"`
	Type      string    `json:"type"`
	Kind      string    `json:"typ,omitzero"` // kindBearer, but in compatible mode
	Roles     []string  `json:"roles,omitzero"`
	Username  string    `json:"username,omitzero"`
	Scopes    *[]string `json:"scopes,omitzero"` // these three in compatible mode only
	Email     string    `json:"email,omitzero"`
	Superuser *bool     `json:"is_superuser,omitzero"`
	Partial   []string  `json:"partial,omitempty"` // which lists are longer than what stands here

	Confirmation confirmation `json:"cnf,omitzero"`
	Sources      []Source     `json:"from,omitempty"`
	Actor        actor        `json:"act,omitzero"` // follows from the sources
}

// confirmation is the claim cnf (RFC 7800 §3.1).
type confirmation struct {
	KeyThumbprint  string `json:"jkt,omitzero"`      // RFC 9449 §6.1
	CertThumbprint string `json:"x5t#S256,omitzero"` // RFC 8705 §3.1
}

// The members of the claim partial.
const (
	partialScope  = "scope"
	partialRoles  = "roles"
	partialClaims = "claims"
)

// kindBearer is the claim typ of Keycloak's access tokens. Strimzi's verifier for Kafka refuses tokens without it.
const kindBearer = "Bearer"

// audience is one string or a list of them (RFC 7519 §4.1.3).
type audience []string

// MarshalJSONTo writes a single audience as a string, which every verifier understands.
func (a audience) MarshalJSONTo(enc *jsontext.Encoder) error {
	if len(a) == 1 {
		return enc.WriteToken(jsontext.String(a[0]))
	}
	return json.MarshalEncode(enc, []string(a))
}

// UnmarshalJSONFrom reads both forms.
func (a *audience) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	if dec.PeekKind() != '"' {
		return json.UnmarshalDecode(dec, (*[]string)(a))
	}
	var one string
	if err := json.UnmarshalDecode(dec, &one); err != nil {
		return err
	}
	*a = audience{one}
	return nil
}

// ifText is a string that reads any other value as "". Tokens of other systems and of earlier releases can have a claim
// of the same name with another type.
type ifText string

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (t *ifText) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	if dec.PeekKind() != '"' {
		return dec.SkipValue()
	}
	return json.UnmarshalDecode(dec, (*string)(t))
}

// encode renders the claims. In compatible mode it adds what services of the old system read.
func (c *Claims) encode(compatible bool) ([]byte, error) {
	w := wireClaims{
		Issuer: c.Issuer, Subject: c.Subject, Audience: c.Audience, ExpiresAt: c.ExpiresAt,
		IssuedAt: c.IssuedAt, NotBefore: c.NotBefore, ID: c.ID, ClientID: c.ClientID, ClientGen: c.ClientGeneration, Epoch: c.Epoch,
		SessionID: c.SessionID, AuthTime: c.AuthTime, ACR: c.ACR, AMR: c.AMR, Type: c.Type, Roles: c.Roles, Username: c.Username,
		Confirmation: confirmation(c.Binding), Sources: c.Sources, Actor: actor{c.Actor()},
		Provider: ifText(c.Provider), OrgID: ifText(c.Organization.ID), OrgName: ifText(c.Organization.Name),
	}
	if len(c.Scope) > 0 { // Kafka refuses an empty one
		w.Scope = new(iam.JoinScopes(c.Scope))
	}
	if c.Type == TypeAccess && w.Roles == nil {
		w.Roles = []string{} // a person without roles, which is not the same as a service
	}
	if c.MoreScopes {
		w.Partial = append(w.Partial, partialScope)
	}
	if c.MoreRoles {
		w.Partial = append(w.Partial, partialRoles)
	}
	if c.MoreClaims {
		w.Partial = append(w.Partial, partialClaims)
	}
	if !compatible {
		w.Kind = kindBearer
		if w.ClientID == "" {
			w.ClientID = c.Issuer // see withoutClient
		}
	}
	if compatible {
		w.Scopes, w.Email = &c.Scope, c.Email
		if c.Type == TypeAccess {
			w.Superuser = &c.Superuser
		}
	}
	showsEmail := c.ShowsEmail && c.Email != ""
	if showsEmail {
		w.Email = c.Email
	}
	body, err := json.Marshal(&w)
	if err != nil {
		return nil, err
	}
	if body = body[:len(body)-1]; showsEmail { // not in wireClaims, which would refuse tokens of the old system that have it as text
		body = strconv.AppendBool(append(body, `,"email_verified":`...), c.EmailVerified)
	}
	return append(c.Mapped.AppendTo(body), '}'), nil
}

// decodeClaims reads claims strictly: a name given twice, another letter case or broken UTF-8 would
// let two readers of one token see two different things.
// A plain token, whose header does not say that it is an access token, must say so itself: other JWTs may be signed
// by the same key (RFC 8725 §3.11).
func decodeClaims(text []byte, compatible, plain bool) (*Claims, bool) {
	var w wireClaims
	if json.Unmarshal(text, &w) != nil || plain && w.Kind != kindBearer {
		return nil, false
	}
	c := &Claims{
		Issuer: w.Issuer, Subject: w.Subject, Audience: w.Audience, ExpiresAt: w.ExpiresAt,
		IssuedAt: w.IssuedAt, NotBefore: w.NotBefore, ID: w.ID, ClientID: w.ClientID, ClientGeneration: w.ClientGen, Epoch: w.Epoch,
		SessionID: w.SessionID, AuthTime: w.AuthTime, ACR: w.ACR, AMR: w.AMR, Type: w.Type, Roles: w.Roles, Username: w.Username,
		Binding: iam.Binding(w.Confirmation), Sources: w.Sources, Provider: string(w.Provider),
		MoreScopes: slices.Contains(w.Partial, partialScope), MoreRoles: slices.Contains(w.Partial, partialRoles),
	}
	c.Organization = iam.OrganizationClaims{ID: string(w.OrgID), Name: string(w.OrgName)}
	if !compatible && w.withoutClient() {
		c.ClientID = ""
	}
	if compatible {
		c.Email = w.Email
		c.Superuser = w.Superuser != nil && *w.Superuser
	}
	var ok bool
	c.Scope, ok = w.scope(compatible)
	return c, ok
}

// withoutClient tells whether nobody but Keystone itself was the client, as when people log in without one. Such
// a token names the issuer, since RFC 9068 §2.2 asks for a client_id and strict verifiers refuse tokens without. A
// client that has that name has a generation as well.
func (w *wireClaims) withoutClient() bool { return w.ClientGen == 0 && w.ClientID == w.Issuer }

// scope takes the claim of RFC 9068 §2.2.3, or the list of the old system where that is missing.
func (w *wireClaims) scope(compatible bool) ([]string, bool) {
	if w.Scope != nil {
		names, err := iam.ParseScopes(*w.Scope)
		return names, err == nil
	}
	if !compatible || w.Scopes == nil {
		return nil, true
	}
	names := slices.Clone(*w.Scopes)
	for _, name := range names {
		if iam.CheckScopeName(name) != nil { // a blank inside would make two names of one
			return nil, false
		}
	}
	slices.Sort(names)
	return slices.Compact(names), true
}

// complete tells whether the claims that every decision needs are there.
func (c *Claims) complete() bool {
	return c.Issuer != "" && c.Subject != "" && c.ID != "" && c.ExpiresAt > 0 && c.IssuedAt > 0 &&
		(c.Type == TypeAccess || c.Type == TypeService)
}
