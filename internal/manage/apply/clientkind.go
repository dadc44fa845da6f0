package apply

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
)

// expandClient spells out the short names of grant types, and the defaults of the entry's kind.
func expandClient(spec *api.ClientSpec) error {
	spec.GrantTypes.Value = slices.Clone(spec.GrantTypes.Value)
	for i, grant := range spec.GrantTypes.Value {
		spec.GrantTypes.Value[i] = shorthand.LongGrant(grant)
	}

	kind, known := shorthand.FindClientKind(spec.Kind)
	signsIn := kind.Defaults != nil && slices.Contains(kind.Defaults.Grants, iam.GrantAuthorizationCode)
	switch {
	case spec.Kind == "":
		return nil
	case !known:
		return iam.Invalid("kind", "must be one of these: %s", strings.Join(shorthand.ClientKindNames(), ", "))
	case spec.ClientType.Sent || spec.Protocol.Sent || spec.Linux.Sent:
		return iam.Invalid("kind", "replaces client_type, protocol and linux: leave those fields out")
	case (kind.Defaults == nil) != (spec.SAML.Value != nil):
		return iam.Invalid("kind", "must be saml if the entry has the field saml, and only then")
	case kind.Defaults == nil:
		spec.ClientType = api.To(string(iam.Public))
	case signsIn && len(spec.RedirectURIs.Value) == 0:
		return iam.Invalid("redirect_uris", "is missing, but the kind %s needs it", kind.Name)
	case !signsIn && len(spec.RedirectURIs.Value) > 0:
		return iam.Invalid("redirect_uris", "must be left out for the kind %s", kind.Name)
	default:
		spec.ClientType = api.To(string(kind.Defaults.Type))
		kind.FillDefaults(&spec.PatchClientRequest)
	}

	if spec.FirstParty.Value == nil { // as on the command line
		spec.FirstParty = api.To(new(true))
	}
	return nil
}
