package resource

import (
	"cmp"
	"context"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ClientSpec describes a client.
func ClientSpec(r *store.Reader, c iam.Client) api.ClientSpec {
	spec := api.ClientSpec{ClientID: c.ClientID}
	spec.ClientOptions = accessOptions(r, c.AccessRules)
	describeAssociations(&spec.ClientOptions, c.Associations)
	if !c.Organization.IsZero() {
		spec.Organization = api.To(access.OrganizationName(r, c.Organization))
	}
	bindClient(intoSpec, &spec, new(api.ClientDetails), &c)
	spec.IsActive, spec.FirstParty, spec.RequirePKCE = api.To(&c.Active), api.To(new(!c.ThirdParty)), api.To(new(!c.WithoutPKCE))
	spec.Scopes, spec.SAML = api.To(r.ScopeNames(c.Scopes)), api.To(samlOf(c.SAML))
	spec.Workload = api.To(DescribeWorkload(&c))
	return spec
}

// mergeClient returns the client with the fields that the spec sets, except for its scopes.
func (s *Service) mergeClient(ctx context.Context, c iam.Client, spec api.ClientSpec) (iam.Client, error) {
	tidyClient(&spec)
	old, isNew := c, c.ID.IsZero()
	if isNew {
		c.ID, c.Type, c.Active = iam.NewID(), iam.Confidential, true
	} else if spec.RedirectURIs.Sent && c.Protocol == "" {
		c = c.WithRedirects(spec.RedirectURIs.Value)
	}

	c.ClientID = cmp.Or(spec.ClientID, c.ClientID, c.ID.String())
	bindClient(intoRow, &spec, new(api.ClientDetails), &c)
	if err := checkClientRates(old, c); err != nil {
		return c, err
	}

	if c.Linux && c.Protocol == "" {
		c.Protocol = iam.ProtocolLDAP
	}

	c.Associations = MergeAssociations(c.Associations, spec.ClientOptions)
	if spec.IsActive.Sent {
		c.Active = valueOr(spec.IsActive, true)
	}
	if spec.RequirePKCE.Sent {
		c.WithoutPKCE = !valueOr(spec.RequirePKCE, true)
	}

	if spec.SAML.Sent {
		app, err := s.readSAML(ctx, spec.SAML.Value)
		if err != nil {
			return c, err
		}

		useSAML(&c, app, len(spec.RedirectURIs.Value) > 0)
		if err := s.checkExpiry(old, c, app); err != nil {
			return c, err
		}
	}

	if spec.FirstParty.Sent || isNew {
		c.ThirdParty = !valueOr(spec.FirstParty, !c.ThirdPartyByDefault())
	}
	if !c.ThirdParty { // without a consent page, the application must not choose its own redirect URIs
		c.Registrant, c.ManageDigest = "", nil
	}

	err := s.readReferences(ctx, func(r *store.Reader) (err error) {
		c.AccessRules, err = MergeAccessRules(c.AccessRules, spec.ClientOptions, ReferencesIn(r))
		if err == nil && spec.Organization.Sent {
			c.Organization, err = access.OrganizationNamed(r, spec.Organization.Value)
		}
		return cmp.Or(err, access.CheckClientBelongs(r, old, c))
	})
	return c.Normal(), err
}

func valueOr(member api.Patch[*bool], fallback bool) bool {
	if member.Value == nil {
		return fallback
	}
	return *member.Value
}

// NewClientSpec returns the spec for a POST request.
func NewClientSpec(r api.CreateClientRequest) (spec api.ClientSpec, err error) {
	err = copyMembers(&spec, r)
	return spec, err
}

// ReplacingClientSpec returns the spec for a PUT request. Omitted fields go back to their defaults, except for the type
// and the api.ClientOptions: a program that does not know them must not switch them off.
func ReplacingClientSpec(r api.ReplaceClientRequest) (spec api.ClientSpec, err error) {
	bindClient(intoSpec, &spec, new(api.ClientDetails), new(iam.Client))
	spec.IsActive.Sent, spec.FirstParty.Sent, spec.RequirePKCE.Sent, spec.Scopes.Sent, spec.SAML.Sent = true, true, true, true, true
	spec.ClientType.Sent, spec.ClientOptions = false, api.ClientOptions{}
	err = copyMembers(&spec, r)
	return spec, err
}

// copyMembers copies the fields of the request to the fields of the spec that have the same JSON names.
func copyMembers(spec *api.ClientSpec, request any) error {
	text, err := json.Marshal(request)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, spec)
}
