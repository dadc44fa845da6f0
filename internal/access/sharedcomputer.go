package access

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// SharedBrowser returns the browser session with that id if it is on a shared computer.
func SharedBrowser(r *store.Reader, id iam.ID) (b iam.Browser, shared bool) {
	if !id.IsZero() {
		b, _ = r.Browser(id)
	}
	return b, b.Shared
}

// WithinSharedSession limits the end of a token or an assertion, in Unix seconds, to the idle limit of the shared computer for which it
// is issued. Applications that check only the signature would otherwise accept it after the person has left.
func WithinSharedSession(r *store.Reader, browser iam.ID, end int64) int64 {
	if b, shared := SharedBrowser(r, browser); shared {
		return min(end, b.ExpiresAt.Unix()+1) // rounded up, because clients take a lifetime of 0 for an endless one
	}
	return end
}
