package iam

import (
	"slices"
	"strings"
)

// The scopes that routes ask for. A route that only reads asks for read:x, and one that changes little for
// write:x; admin:x implies both.
const (
	ScopeAdminUsers       = "admin:users"
	ScopeAdminClients     = "admin:clients"
	ScopeAdminRoles       = "admin:roles"
	ScopeAdminScopes      = "admin:scopes"
	ScopeAdminTokens      = "admin:tokens"
	ScopeAdminPermissions = "admin:permissions"
	ScopeAdminAudit       = "admin:audit"
	ScopeAdminKeys        = "admin:keys"
	ScopeAdminCluster     = "admin:cluster"
	ScopeAdminImport      = "admin:import"
	ScopeAdminBackup      = "admin:backup" // to have a copy of everything there is

	ScopeReadUsers    = "read:users"
	ScopeWriteUsers   = "write:users"
	ScopeReadClients  = "read:clients"
	ScopeWriteClients = "write:clients"
	ScopeReadRoles    = "read:roles"
	ScopeWriteRoles   = "write:roles"
	ScopeReadScopes   = "read:scopes"
	ScopeWriteScopes  = "write:scopes"
	ScopeReadTokens   = "read:tokens"
	ScopeReadAudit    = "read:audit"
	ScopeReadKeys     = "read:keys"
	ScopeReadCluster  = "read:cluster"
	ScopeReadImport   = "read:import"
	ScopeReadEvents   = "read:events"

	ScopeReadProfile  = "read:profile"
	ScopeWriteProfile = "write:profile"
)

// OwnScope is a scope that every cluster begins with.
type OwnScope struct{ Name, Description string }

// OwnScopes are the scopes that every cluster begins with. Those called admin:x are Keystone's own
// administration; each implies read:x and write:x. Everything that asks which scopes are administrative
// goes by this list, so a new one cannot be forgotten elsewhere.
var OwnScopes = []OwnScope{
	{ScopeAdminUsers, "Manage users"},
	{ScopeAdminClients, "Manage clients"},
	{ScopeAdminRoles, "Manage roles"},
	{ScopeAdminScopes, "Manage scopes"},
	{ScopeAdminTokens, "Introspect and revoke other users' and clients' tokens"},
	{ScopeAdminPermissions, "Check the permissions of other users and clients"},
	{ScopeAdminAudit, "Read the audit log"},
	{ScopeAdminKeys, "Manage signing keys"},
	{ScopeAdminCluster, "See and manage the cluster"},
	{ScopeAdminImport, "Import users, roles and clients from another system"},
	{ScopeAdminBackup, "Back up and export all data"},
	{ScopeReadEvents, "Receive security events (Shared Signals)"},
	{ScopeReadProfile, "Read one's own profile"},
	{ScopeWriteProfile, "Change one's own profile"},
}

// ParseScopes splits the space-separated form of RFC 6749 §3.3 into sorted, distinct names. It
// refuses characters that the grammar does not allow, so that a name can never be forged by quoting.
func ParseScopes(s string) ([]string, error) {
	names := strings.FieldsFunc(s, func(r rune) bool { return r == ' ' }) // no other white space separates
	for _, name := range names {
		if err := CheckScopeName(name); err != nil {
			return nil, Errorf(InvalidScope, "One of the scopes has a character that is not allowed, or is longer than 100 characters.")
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// JoinScopes is the inverse of ParseScopes.
func JoinScopes(names []string) string { return strings.Join(names, " ") }

// Grants tells whether holding these scopes permits what the wanted one names: the scope itself, or
// admin:x where read:x or write:x is wanted.
func Grants(held []string, want string) bool {
	if slices.Contains(held, want) {
		return true
	}
	action, resource, ok := strings.Cut(want, ":")
	return ok && (action == "read" || action == "write") && slices.Contains(held, "admin:"+resource)
}

// GrantsSorted is Grants for sorted scopes, of which there may be thousands.
func GrantsSorted(held []string, want string) bool {
	if _, found := slices.BinarySearch(held, want); found {
		return true
	}
	action, resource, ok := strings.Cut(want, ":")
	if !ok || action != "read" && action != "write" {
		return false
	}
	_, found := slices.BinarySearch(held, "admin:"+resource)
	return found
}

// Narrow returns what of the wanted scopes the held ones grant, sorted. Nothing wanted means all
// that is held. An empty answer to a non-empty wish is InvalidScope: a token without any permission
// would surprise its owner later and elsewhere.
func Narrow(want, held []string) ([]string, error) {
	if len(want) == 0 {
		return slices.Sorted(slices.Values(held)), nil
	}
	granted := make([]string, 0, len(want))
	held = slices.Sorted(slices.Values(held)) // callers choose how many they ask for
	for _, name := range want {
		if GrantsSorted(held, name) {
			granted = append(granted, name)
		}
	}
	if len(granted) == 0 {
		return nil, Errorf(InvalidScope, "None of the requested scopes can be granted.")
	}
	slices.Sort(granted)
	return slices.Compact(granted), nil
}
