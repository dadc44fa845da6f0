package access

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// LDAP and RADIUS answer only yes or no. After a yes, the application opens its own account of the name that was entered. People choose
// their usernames and addresses, so the right password does not prove that this account is theirs. Commands don't use these rules.

// AllowedLoginName is the user attribute with which an administrator gives a reserved name to a user. Its value is that name.
const AllowedLoginName = "allowed_login_name"

// IsSystemAccount tells whether hosts and applications commonly have a built-in account of that name. Staff numbers and phone numbers
// are no such names.
func IsSystemAccount(name string) bool {
	return iam.IsSystemName(name) && strings.Trim(name, "+-0123456789") != ""
}

// IsReservedName tells whether a name stands for a system account, or for a person other than user on Linux hosts.
func IsReservedName(r *store.Reader, name string, user iam.ID) bool {
	if IsSystemAccount(name) {
		return true
	}
	p, held := r.PosixUserByName(strings.ToLower(name))
	return held && p.Owner != user
}

// MayUseName tells whether a client may be told that the user is the owner of a name. It doesn't check that the name is the user's.
func MayUseName(r *store.Reader, u iam.User, name string, client *iam.Client, byEAP bool) bool {
	// PAP is how pam_radius and switches sign people in to a shell.
	opensShell := client.Protocol == iam.ProtocolRADIUS && !byEAP
	switch {
	case client.Protocol == "", client.IsAPI(), client.Linux: // the tree of a Linux client has only POSIX names, which are never reserved
		return true
	case strings.EqualFold(u.Attributes[AllowedLoginName], name):
		return true
	case !IsSystemAccount(name):
		return !opensShell || !IsReservedName(r, name, u.ID)
	case opensShell:
		return !strings.EqualFold(name, "root") && holdsAdminRole(r, u)
	}

	isVouchedFor := (u.Holder == iam.HolderVouched && !u.Fed) || u.DirectoryName != "" || OwnerOf(r, u).IsDirectory()
	return isVouchedFor || holdsAdminRole(r, u)
}

func holdsAdminRole(r *store.Reader, u iam.User) bool {
	return u.Superuser || slices.ContainsFunc(Resolve(r, u).Roles, func(role Role) bool { return role.Name == iam.RoleAdmin })
}

// ReservedName is how "access explain" names a refusal by MayUseName.
const ReservedName = Decision(iam.CauseReservedName)
