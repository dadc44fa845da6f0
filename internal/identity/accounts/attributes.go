package accounts

import (
	"maps"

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
	for _, c := range iam.TypedClaimsOf(r.ClientsWithAttributeClaims()) {
		if value := next[c.Attribute]; value != old[c.Attribute] && c.CannotRead(value) {
			wrong = append(wrong, iam.Invalid("attributes", "must have %s as the value of %s, because %s reads it",
				c.Needs(), c.Attribute, c.Title()))
		}
	}
	return together(wrong...)
}
