package accounts

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/store"
)

// ReviewImportedUsername holds the name of somebody from a file against the rules for new usernames. People keep the name that they
// have in another system, so only one that looks like another user's is refused. unusual says that no other entrance would take it.
func ReviewImportedUsername(r *store.Reader, names *login.NameSearch, name string, user iam.ID) (lookAlike, unusual bool) {
	name = login.NormalUsername(name)
	other, taken := r.UserByUsername(name) // by somebody whose name differs only in width or composition
	return taken && other.ID != user || names.CheckLookAlike(name, user) != nil, iam.CheckEmail(name) != nil && login.CheckNewUsername(name) != nil
}
