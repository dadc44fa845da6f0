package resource

import (
	"cmp"
	"context"
	"reflect"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/saml"
)

// changeSAML applies the SAML fields of a request.
func (s *Service) changeSAML(ctx context.Context, p *iam.Provider, r api.ProviderSettings) error {
	if p.Kind == iam.ProviderSAML {
		if s.View.Settings().Provider() == "" {
			return iam.ErrNoPublicURL
		}
		p.ClientID = cmp.Or(p.ClientID, s.ServiceMetadataURL(*p))
	}

	if r.SAMLMetadata.Value == "" && !r.SAMLAttributes.Sent && !r.SAMLSignOut.Sent && !r.SAMLEncryption.Sent {
		return nil
	}

	next := iam.SAMLSource{}
	if p.SAML != nil {
		next = *p.SAML
	}

	if text := strings.TrimSpace(strings.TrimPrefix(r.SAMLMetadata.Value, "\ufeff")); text != "" && text != next.MetadataURI {
		read, err := s.readProvider(ctx, text)
		if err != nil {
			return err
		}

		// As for applications, see checkExpiry.
		if err := saml.CheckValidUntil(read.ValidUntil, s.Federation.Now()); err != nil && (read.SignOn != next.SignOn || !hasCertificates(next.Certificates, read.Certificates)) {
			return aboutField("saml_metadata", err)
		}

		p.Issuer = read.EntityID
		source := iam.SAMLSource{MetadataURI: text} // the rest is fetched from there when it is needed
		if strings.HasPrefix(text, "<") {
			source = iam.SAMLSource{
				SignOn:         read.SignOn,
				SignOnByForm:   read.SignOnByForm,
				Certificates:   read.Certificates,
				Logout:         read.Logout,
				LogoutByForm:   read.LogoutByForm,
				LogoutResponse: read.LogoutResponse,
			}
		}

		source.Attributes, source.SignOut, source.Encrypted = next.Attributes, next.SignOut, next.Encrypted
		source.OwnNameID = next.OwnNameID
		if p.SAML == nil {
			// Accounts are linked by their NameID, so its format can't change later.
			source.OwnNameID = read.OwnNameID
		}

		next = source
	}

	r.SAMLSignOut.Apply(&next.SignOut)
	r.SAMLEncryption.Apply(&next.Encrypted)

	if r.SAMLAttributes.Sent {
		next.Attributes = nil
		for _, text := range r.SAMLAttributes.Value {
			at := strings.LastIndexByte(text, '=') // the name of an attribute may be a URL
			next.Attributes = append(next.Attributes, iam.SAMLAttribute{
				Name:  strings.TrimSpace(text[:max(at, 0)]),
				Claim: strings.TrimSpace(text[at+1:]),
			})
		}
	}

	p.SAML = &next
	if reflect.ValueOf(next).IsZero() { // the console sends these fields for all kinds of providers
		p.SAML = nil
	}
	return nil
}

const notFetched = "can't be fetched with a read-only token"

// readProvider reads the metadata of an identity provider from a document or an address.
func (s *Service) readProvider(ctx context.Context, text string) (saml.Provider, error) {
	if strings.HasPrefix(text, "<") {
		p, err := saml.ReadProvider([]byte(text))
		if err != nil {
			return p, aboutField("saml_metadata", err)
		}
		return p, nil
	}

	if s.Blind {
		return saml.Provider{}, iam.Invalid("saml_metadata", notFetched)
	}

	p, err := s.Federation.ReadSAMLMetadata(ctx, text)
	if err != nil {
		return p, iam.Invalid("saml_metadata", "cannot be used: %s", err)
	}
	return p, nil
}
