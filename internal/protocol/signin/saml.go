package signin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"net/url"
	"slices"

	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/wire/saml"
	"github.com/keystone-auth/keystone/store"
)

// SAMLRequest holds the parts of a SAML authentication request that have no counterpart in OpenID Connect.
type SAMLRequest struct {
	ID       string   `cbor:"1,keyasint"`           // empty if the sign-in was started at Keystone
	Format   string   `cbor:"2,keyasint,omitempty"` // the requested NameID format
	Contexts []string `cbor:"3,keyasint,omitempty"` // authentication contexts, of which the login must meet one

	// Direct forbids signing in through another identity provider.
	Direct bool `cbor:"185,keyasint,omitempty"`
}

// The paths of the SAML identity provider. The URL of the metadata is also its entity ID.
const (
	PathSAMLMetadata = "/saml/metadata"
	PathSAMLSignOn   = "/saml/sso"
)

const samlPurpose = "SAML request"

// samlContexts maps each supported authentication context to the login strength (acr) that it requires.
var samlContexts = map[string]string{
	saml.ContextUnspecified: iam.ACRPassword,
	saml.ContextPassword:    iam.ACRPassword,
	saml.ContextProtected:   iam.ACRPassword,
	saml.ContextMFA:         iam.ACRSecondFactor,

	saml.ContextMicrosoftPassword: iam.ACRPassword,
	saml.ContextMicrosoftMFA:      iam.ACRSecondFactor,
}

// betterContexts maps each authentication context to the next stronger one, for Comparison="better".
var betterContexts = map[string]string{
	saml.ContextUnspecified:       saml.ContextProtected,
	saml.ContextPassword:          saml.ContextProtected,
	saml.ContextProtected:         saml.ContextMFA,
	saml.ContextMicrosoftPassword: saml.ContextMicrosoftMFA,
}

// SAMLMetadata returns the XML document that describes the identity provider to applications.
func (s *Service) SAMLMetadata(ctx context.Context) ([]byte, error) {
	keys, err := s.SAML.Current(ctx)
	if err != nil {
		return nil, err
	}

	provider := saml.Provider{
		EntityID: s.Issuer() + PathSAMLMetadata,
		SignOn:   s.Issuer() + PathSAMLSignOn,
		Logout:   s.Issuer() + PathSAMLLogout,
	}
	for _, key := range keys {
		provider.Certificates = append(provider.Certificates, key.Certificate)
	}

	return provider.Metadata()
}

// SAMLKeys returns the keys whose certificates applications must trust. If the signing key is lost, it returns a
// Conflict error instead of a useless certificate.
func (s *Service) SAMLKeys(ctx context.Context) ([]iam.SAMLKey, error) {
	if _, _, err := s.SAML.Signer(ctx); errors.Is(err, vault.ErrSAMLLost) {
		return nil, iam.Errorf(iam.Conflict,
			"The SAML key was lost, because this cluster was restored under another cluster secret. "+
				"Run keystone saml rotate, and give all applications the new certificate.")
	}

	return s.SAML.Current(ctx)
}

// BeginSAML parses and validates an authentication request (SAML 2.0 Profiles §4.1.4.1). It reports errors like Begin.
func (s *Service) BeginSAML(ctx context.Context, in saml.Incoming) (Request, error) {
	r := Request{Began: s.Now()}

	message, err := saml.Read(in)
	if err != nil {
		return r, err
	}

	client, _, err := s.verifySAMLSender(ctx, message)
	if client != nil {
		r.Grant.Client = client.ClientID // lets the log name the client of a refused request
	}
	if err != nil {
		return r, err
	}

	authn, err := message.AuthnRequest(s.Now())
	if err != nil {
		return r, err
	}

	return s.convertAuthnRequest(ctx, r, client, authn, message.RelayState)
}

// SAMLStartPath returns the path that starts an IdP-initiated sign-in to an application (SAML 2.0 Profiles §4.1.5).
func SAMLStartPath(entityID string) string {
	return PathSAMLSignOn + "?client_id=" + url.QueryEscape(entityID)
}

// BeginUnaskedSAML begins an IdP-initiated sign-in; see SAMLStartPath. It reports errors like Begin.
func (s *Service) BeginUnaskedSAML(ctx context.Context, entityID, relayState string) (Request, error) {
	r := Request{Began: s.Now()}

	client, err := s.Client(ctx, entityID)
	if err != nil {
		return r, err
	}
	r.Grant.Client = client.ClientID

	if client.SAML == nil || !client.SAML.Unasked {
		return r, invalid("Sign-in must be started from the application, not from Keystone. " +
			"To allow sign-in from Keystone too, an administrator can run keystone client update --saml-idp-initiated.")
	}

	r, err = s.convertAuthnRequest(ctx, r, client, saml.AuthnRequest{}, relayState)
	if err != nil {
		r.RedirectURI = "" // the application expects no response, so show the error to the user
	}
	return r, err
}

// consumerFor returns the assertion consumer service URL for a request: the URL in the request, or else the URL with
// the requested index, or else the client's first URL. The caller must check that the result is registered.
func consumerFor(client *iam.Client, authn saml.AuthnRequest) string {
	if authn.ACS != "" {
		return authn.ACS
	}

	registered := iam.OwnAddresses(client.RedirectURIs)
	for _, endpoint := range client.SAML.Indexes {
		requested := authn.Index != nil && *authn.Index == endpoint.Index
		if requested && slices.Contains(registered, endpoint.URI) {
			return endpoint.URI
		}
	}

	return cmp.Or(registered...)
}

// convertAuthnRequest fills in r from a SAML request, so that the sign-in can continue as with OpenID Connect.
func (s *Service) convertAuthnRequest(
	ctx context.Context, r Request, client *iam.Client, authn saml.AuthnRequest, relayState string,
) (Request, error) {
	uri := consumerFor(client, authn)
	client, err := s.clientWithRedirect(ctx, client.ClientID, uri)
	if err != nil {
		return r, err
	}

	if authn.Better {
		for i, class := range authn.Contexts {
			authn.Contexts[i] = betterContexts[class]
		}
	}

	// The name is only a hint for the sign-in form, so an invalid name is ignored.
	if iam.CheckText("", authn.Name, 255) == nil {
		r.Name = authn.Name
	}

	digest := sha256.Sum256([]byte(uri))
	r.RedirectURI = uri
	r.State = relayState
	r.FormPost = true
	r.Grant = oauth.Grant{Client: client.ClientID, RedirectURI: digest[:], Scope: samlScope(client, authn.Format)}
	r.SAML = &SAMLRequest{ID: authn.ID, Format: authn.Format, Contexts: authn.Contexts, Direct: authn.Direct}
	r.Fresh = authn.Fresh
	r.Silent = authn.Silent

	for _, class := range authn.Contexts {
		acr := samlContexts[class]
		if acr != "" && !slices.Contains(r.Essential, acr) {
			r.Essential = append(r.Essential, acr)
		}
	}

	onlyUnknownContexts := len(authn.Contexts) > 0 && len(r.Essential) == 0
	if onlyUnknownContexts {
		return r, iam.Errorf(unmetRequirements,
			"The application asks for an authentication context that Keystone does not know.")
	}

	if r.isTooLong() {
		// Keep the oversized values out of the error response.
		r.State = ""
		r.SAML.Contexts = nil
		return r, invalid("The request is too long.")
	}
	return r, nil
}

// verifySAMLSender finds the application that sent a message, and checks the signature. Anybody can forge an unsigned
// request, but the response still goes only to a registered URL.
func (s *Service) verifySAMLSender(ctx context.Context, m *saml.Message) (*iam.Client, saml.Signature, error) {
	client, err := s.Client(ctx, m.Issuer)
	if err != nil || client.SAML == nil {
		refusal := invalid("The Issuer of the SAML message does not match the entity ID of any active application.")
		return nil, saml.Unsigned, refusal.Because(iam.CauseUnknownClient).WithSent("entity ID", m.Issuer)
	}

	signature, err := m.Verify(client.SAML.Certificates)
	mustSign := client.SAML.SignedRequests

	switch {
	case mustSign && signature == saml.Weak:
		err = invalid("The application signs its SAML requests with SHA-1, which is not secure. " +
			"Set the application to RSA-SHA256. In node-saml and passport-saml, use signatureAlgorithm: \"sha256\".")
	case mustSign && err == nil && signature != saml.Signed:
		err = invalid("The SAML request is not signed, but this application is required to sign its requests.")
	case signature == saml.Signed: // the Destination of an unsigned message proves nothing
		err = m.CheckDestination(s.Issuer())
	}
	return client, signature, err
}

// samlScope returns the scopes that cover the attributes and the NameID that an application receives. A third-party
// application needs the user's consent to these scopes.
func samlScope(client *iam.Client, format string) []string {
	names := make([]string, 0, len(client.SAML.Attributes)+1)
	for _, attribute := range client.SAML.Released() {
		names = append(names, attribute.Claim)
	}

	switch nameIDKind(client, format) {
	case iam.NameIDEmail:
		names = append(names, "email")
	case iam.NameIDUsername:
		names = append(names, "preferred_username")
	}

	return append([]string{iam.ScopeOpenID}, claims.ScopesOf(names)...)
}

// SealSAML encrypts a request for use in a URL. A POST from an application carries no cookies of Keystone, so the
// request must first be redirected to a GET.
func (s *Service) SealSAML(r Request) string {
	return s.Web.Seal(samlPurpose, store.Encode(r), nil, s.Now())
}

// OpenSAML decrypts the result of SealSAML. ok is false if the request is invalid or has expired.
func (s *Service) OpenSAML(text string) (r Request, ok bool) {
	plain, ok := s.Web.Open(samlPurpose, text, nil, s.Now())
	if !ok {
		return r, false
	}

	if err := store.Decode(plain, &r); err != nil {
		return r, false
	}

	return r, r.SAML != nil && s.Now().Sub(r.Began) <= Lifetime
}

// issueAssertion opens a session for the application, and returns the response with the assertion about the user.
func (s *Service) issueAssertion(ctx context.Context, r Request, client *iam.Client, b iam.Browser) (*Answer, error) {
	person, err := s.OAuth.SAMLValues(b, client)
	if err != nil {
		return nil, err
	}

	subject, err := samlSubject(r, client, b.UserID, person.Names)
	if err != nil {
		return nil, err
	}

	session, err := s.OAuth.OpenForSAML(ctx, b, r.Grant, subject)
	if err != nil {
		return nil, err
	}

	assertion := &saml.Assertion{
		Audience: client.ClientID,
		Subject:  subject,
		Session:  session.SID().String(),
		AuthTime: b.AuthTime,
		Until:    person.Until,
		Context:  r.SAML.chooseContext(session.ShownACR()),
	}
	for _, a := range person.Attributes {
		assertion.Attributes = append(assertion.Attributes, saml.Attribute{Name: a.Name, Values: a.Values})
	}

	return s.samlAnswer(r, saml.Response{Assertion: assertion}), nil
}

// nameIDKind returns how the application identifies users: one of iam.NameIDs, or "" for iam.NameIDPersistent. The
// client's setting overrides the format in the request.
func nameIDKind(client *iam.Client, format string) string {
	switch {
	case client.SAML.NameID != "":
		return client.SAML.NameID
	case format == saml.FormatEmail:
		return iam.NameIDEmail
	case format == saml.FormatTransient:
		return iam.NameIDTransient
	}
	return ""
}

// samlSubject returns the NameID by which the application identifies the user.
func samlSubject(r Request, client *iam.Client, user iam.ID, values map[string][]string) (iam.SAMLSubject, error) {
	switch nameIDKind(client, r.SAML.Format) {
	case iam.NameIDEmail:
		if len(values["email"]) == 0 {
			return iam.SAMLSubject{}, invalid("The application identifies people by their email address, " +
				"and yours is not verified yet. Verify it on your account page and try again.")
		}
		return iam.SAMLSubject{Format: saml.FormatEmail, NameID: values["email"][0]}, nil

	case iam.NameIDUsername:
		return iam.SAMLSubject{Format: saml.FormatUnspecified, NameID: values["preferred_username"][0]}, nil

	case iam.NameIDTransient:
		return iam.SAMLSubject{Format: saml.FormatTransient, NameID: iam.NewID().String()}, nil

	default:
		pairwiseID := iam.DerivedID("saml", client.ClientID, user.String())
		return iam.SAMLSubject{Format: saml.FormatPersistent, NameID: pairwiseID.String()}, nil
	}
}

// chooseContext returns the authentication context for a login of strength acr. It prefers a requested context.
func (r SAMLRequest) chooseContext(acr string) string {
	for _, class := range r.Contexts {
		if samlContexts[class] == acr {
			return class
		}
	}

	if acr == iam.ACRPassword {
		return saml.ContextProtected
	}
	return saml.ContextMFA
}

// samlStatuses translates Keystone's error codes into SAML status codes.
var samlStatuses = map[iam.Code]saml.Status{
	loginRequired:      {Code: saml.StatusResponder, Detail: saml.StatusNoPassive},
	consentRequired:    {Code: saml.StatusResponder, Detail: saml.StatusNoPassive},
	selectionRequired:  {Code: saml.StatusResponder, Detail: saml.StatusNoPassive},
	unmetRequirements:  {Code: saml.StatusResponder, Detail: saml.StatusNoAuthnContext},
	accessDenied:       {Code: saml.StatusResponder, Detail: saml.StatusRequestDenied},
	proxyCountExceeded: {Code: saml.StatusResponder, Detail: saml.StatusProxyCountExceeded},
}

// samlRefused returns the SAML error response for a request.
func (s *Service) samlRefused(r Request, refusal *iam.Error) *Answer {
	status, known := samlStatuses[refusal.Code]
	if !known {
		status.Code = saml.StatusRequester
	}
	status.Text = refusal.Message

	return s.samlAnswer(r, saml.Response{Status: status})
}

// samlAnswer addresses a SAML response to the application that sent the request.
func (s *Service) samlAnswer(r Request, response saml.Response) *Answer {
	response.Issuer = s.Issuer() + PathSAMLMetadata
	response.Destination = r.RedirectURI
	response.InResponseTo = r.SAML.ID

	a := &Answer{RedirectURI: r.RedirectURI, FormPost: true, Client: r.Grant.Client, saml: &response}
	if r.State != "" {
		a.Parameters = [][2]string{{"RelayState", r.State}}
	}
	return a
}

// signSAML signs the answer's SAML response, and adds it as the parameter SAMLResponse.
func (s *Service) signSAML(ctx context.Context, a *Answer) error {
	key, certificate, err := s.SAML.Signer(ctx)
	if err != nil {
		return err
	}

	signer := saml.Signer{Key: key, Certificate: certificate}
	text, err := signer.Response(*a.saml, s.Now())
	a.Parameters = append(a.Parameters, [2]string{"SAMLResponse", text})
	return err
}
