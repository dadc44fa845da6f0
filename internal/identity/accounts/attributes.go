package accounts

import (
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// checkClaimsCanRead refuses the new values of attributes that a claim can't read. A value that stays is not checked,
// so that it holds back no other change. The error names clients, so check the caller's permission first.
func checkClaimsCanRead(r *store.Reader, old, next map[string]string) error {
	if maps.Equal(old, next) {
		return nil
	}

	var wrong []error
	claims := iam.TypedClaimsOf(r.ClientsWithAttributeClaims())
	for _, c := range claims {
		if value := next[c.Attribute]; value != old[c.Attribute] && c.CannotRead(value) {
			wrong = append(wrong, iam.Invalid("attributes", "must have %s as the value of %s, because %s reads it",
				c.Needs(), c.Attribute, c.Title()))
		}
	}

	for _, name := range slices.Sorted(maps.Keys(next)) {
		if _, stays := old[name]; !stays {
			wrong = append(wrong, checkLetterCase(name, claims))
		}
	}
	return together(wrong...)
}

// checkLetterCase refuses a name that misses a claim's attribute only by its case, because the claim would keep its default.
func checkLetterCase(name string, claims []iam.TypedClaim) error {
	similar := slices.IndexFunc(claims, func(c iam.TypedClaim) bool { return strings.EqualFold(c.Attribute, name) })
	if similar < 0 || slices.ContainsFunc(claims, func(c iam.TypedClaim) bool { return c.Attribute == name }) {
		return nil
	}

	c := claims[similar]
	return iam.Invalid("attributes", "must spell the name %s in exactly this case, because %s reads it", c.Attribute, c.Title())
}
