package shorthand

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// longGrants maps the short names of grant types to their full names.
var longGrants = map[string]string{"device_code": iam.GrantDeviceCode, "token_exchange": iam.GrantTokenExchange}

// LongGrant returns the full name of a grant type.
func LongGrant(name string) string { return cmp.Or(longGrants[name], name) }

// ShortGrants returns the names of all grant types, in the short form where there is one.
func ShortGrants() []string {
	names := slices.Clone(iam.GrantTypes)
	for short, long := range longGrants {
		names[slices.Index(names, long)] = short
	}
	return names
}
