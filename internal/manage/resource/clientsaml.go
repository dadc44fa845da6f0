package resource

import (
	"bytes"
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/saml"
)

// The bindings by which a single logout service receives messages.
const (
	bindingRedirect = "redirect"
	bindingPost     = "post"
)

// readSAML reads the SAML settings of a request. Omitted values come from the application's metadata, if the request
// has any. It returns nil if the client does not use SAML.
func (s *Service) readSAML(ctx context.Context, r *api.SAML) (*saml.Application, error) {
	if r == nil {
		return nil, nil
	}

	app, err := s.readMetadata(ctx, r)
	if err != nil {
		return nil, err
	}

	part := &app.SAML
	if err := s.readSAMLExtras(part, r); err != nil {
		return nil, err
	}

	part.NameID = cmp.Or(r.NameID, part.NameID)
	if r.LogoutResponseURI != "" || r.LogoutURI != "" && r.LogoutURI != part.LogoutURI {
		part.LogoutResponseURI = r.LogoutResponseURI
	}
	if r.LogoutURI != "" || r.LogoutBinding != "" {
		part.LogoutURI, part.LogoutByForm = cmp.Or(r.LogoutURI, part.LogoutURI), r.LogoutBinding == bindingPost
	}
	if r.LogoutBinding != "" && r.LogoutBinding != bindingPost && r.LogoutBinding != bindingRedirect {
		return nil, iam.Invalid("saml.logout_binding", "must be %s or %s", bindingRedirect, bindingPost)
	}

	part.SignedRequests = part.SignedRequests || r.RequireSignedRequests
	if len(r.Certificates) > 0 {
		part.Certificates = nil
	}

	for _, text := range r.Certificates {
		der, err := saml.ParseCertificate(text)
		if err != nil {
			return nil, aboutField("saml.certificates", err)
		}
		part.Certificates = append(part.Certificates, der)
	}

	if len(r.Attributes) > 0 {
		part.Attributes = nil
	}

	known := claims.SAMLNames()
	for _, name := range slices.Sorted(maps.Keys(r.Attributes)) {
		claim := r.Attributes[name]
		if !slices.Contains(known, claim) {
			return nil, iam.Invalid("saml.attributes", "must map each attribute to one of these claims: %s", strings.Join(known, ", "))
		}
		part.Attributes = append(part.Attributes, iam.SAMLAttribute{Name: name, Claim: claim})
	}
	return &app, nil
}

// readSAMLExtras reads the optional fields of a request.
func (s *Service) readSAMLExtras(part *iam.SAML, r *api.SAML) error {
	part.Unasked = r.IDPInitiated

	if r.Metadata != "" || r.MetadataURL != "" { // values that came from earlier metadata are outdated
		return nil
	}

	part.Required = slices.Compact(slices.Sorted(slices.Values(r.RequiredAttributes)))
	for text, uri := range r.ACSIndexes {
		index, err := strconv.Atoi(text)
		if err != nil || strconv.Itoa(index) != text {
			return iam.Invalid("saml.acs_indexes", `must have whole numbers as its keys, as in {"0": "https://app.example.com/acs"}. Each key is the index of an assertion consumer service`)
		}
		part.Indexes = append(part.Indexes, iam.SAMLIndex{Index: index, URI: uri})
	}

	slices.SortFunc(part.Indexes, func(a, b iam.SAMLIndex) int { return cmp.Compare(a.Index, b.Index) })
	return nil
}

// readMetadata reads the application's metadata, if the request has the document or its URL.
func (s *Service) readMetadata(ctx context.Context, r *api.SAML) (app saml.Application, err error) {
	text, field := []byte(r.Metadata), "saml.metadata"
	if r.MetadataURL != "" {
		field = "saml.metadata_url"
		if !strings.HasPrefix(r.MetadataURL, "https://") {
			return app, iam.Invalid(field, "must begin with https://")
		}
		if len(text) > 0 {
			return app, iam.Invalid(field, "must be left out if you send saml.metadata")
		}
		if s.Blind {
			return app, iam.Invalid(field, notFetched)
		}
		if text, err = s.Federation.FetchMetadata(ctx, r.MetadataURL); err != nil { // err would reveal what else is in the network
			return app, iam.Invalid(field, "must be an address from which Keystone can read the metadata")
		}
	}

	if len(text) == 0 {
		return app, nil
	}

	app, err = saml.ReadMetadata(text)
	return app, aboutField(field, err)
}

// aboutField turns a refusal into one about a field of the request. It returns other errors unchanged.
func aboutField(field string, err error) error {
	var refusal *iam.Error
	if errors.As(err, &refusal) {
		return iam.Invalid(field, "is not valid: %s", refusal.Message)
	}
	return err
}

// checkExpiry refuses expired metadata, unless the client already has its addresses and certificates. A configuration
// that is applied again and again names the same file for years.
func (s *Service) checkExpiry(old, next iam.Client, app *saml.Application) error {
	if app == nil || old.SAML != nil && slices.Equal(old.RedirectURIs, next.RedirectURIs) && hasCertificates(old.SAML.Certificates, next.SAML.Certificates) {
		return nil
	}
	return aboutField("saml.metadata", saml.CheckValidUntil(app.ValidUntil, s.Federation.Now()))
}

func hasCertificates(known, wanted [][]byte) bool {
	return !slices.ContainsFunc(wanted, func(der []byte) bool {
		return !slices.ContainsFunc(known, func(other []byte) bool { return bytes.Equal(der, other) })
	})
}

// useSAML copies an application's SAML settings into the client, or removes them if app is nil. If uris is true, the
// request has redirect URIs, which take precedence over those of the metadata.
func useSAML(c *iam.Client, app *saml.Application, uris bool) {
	c.SAML = nil
	if app == nil {
		return
	}

	part := app.SAML
	c.SAML, c.ClientID = &part, cmp.Or(app.EntityID, c.ClientID)
	if !uris && len(app.ACS) > 0 {
		c.RedirectURIs = app.ACS
	}

	if c.Name == "" && len(c.RedirectURIs) > 0 {
		if u, err := url.Parse(c.RedirectURIs[0]); err == nil {
			c.Name = u.Hostname()
		}
	}
}

// samlOf returns the SAML settings of a client as the API shows them.
func samlOf(part *iam.SAML) *api.SAML {
	if part == nil {
		return nil
	}

	out := &api.SAML{
		LogoutURI:             part.LogoutURI,
		NameID:                part.NameID,
		RequireSignedRequests: part.SignedRequests,
		IDPInitiated:          part.Unasked,
		RequiredAttributes:    part.Required,
	}

	out.LogoutResponseURI = part.LogoutResponseURI
	for _, i := range part.Indexes {
		if out.ACSIndexes == nil {
			out.ACSIndexes = map[string]string{}
		}
		out.ACSIndexes[strconv.Itoa(i.Index)] = i.URI
	}

	if part.LogoutURI != "" {
		out.LogoutBinding = bindingRedirect
	}
	if part.LogoutByForm {
		out.LogoutBinding = bindingPost
	}

	for _, der := range part.Certificates {
		out.Certificates = append(out.Certificates, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	}

	for _, a := range part.Attributes {
		if out.Attributes == nil {
			out.Attributes = map[string]string{}
		}
		out.Attributes[a.Name] = a.Claim
	}
	return out
}
