package access

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// LastUsed returns when a person last signed in, refreshed a token, or used an API key or a device password. It is 0
// if no use is recorded. Of a refresh, only the first in each hour is recorded.
func LastUsed(r *store.Reader, u iam.User) iam.Time {
	last := max(u.LastLogin, u.Seen, r.SitePerson(u.ID).LastSignIn())

	// Seen lacks the uses of keys that an import or an early release has recorded.
	for _, k := range r.APIKeysOf(u.ID) {
		last = max(last, k.LastUsed)
	}
	return last
}
