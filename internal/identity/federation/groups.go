package federation

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/saml"
)

// Group is a group that a provider says somebody is in.
type Group struct {
	Key  string `cbor:"1,keyasint"`           // by which the provider names it
	Name string `cbor:"2,keyasint,omitempty"` // "" if that is the key
	// Number is the gidNumber of a group in a directory, or 0.
	Number uint32 `cbor:"-"`
}

// maxGroups bounds the groups of a person.
const maxGroups = iam.MaxGroupsOfUser

// An incomplete list of groups must not be taken for the whole list, because a missing group may be the one that
// requires a second factor.
var (
	errManyGroups = errors.New("the person is in more than 1,000 groups: configure the provider to send only the groups that Keystone needs")
	errGroupsLink = errors.New("the person is in more groups than Microsoft lists in a token: configure Microsoft Entra to send only the groups that are assigned to the application")
)

// groupsNamed turns the provider's group keys into groups. If a key is a DN, its first value becomes the name.
func groupsNamed(keys []string) (groups []Group, err error) {
	if len(keys) > maxGroups {
		return nil, errManyGroups
	}

	for _, key := range keys {
		if key != "" {
			groups = append(groups, Group{Key: key, Name: firstValue(key)})
		}
	}
	return groups, nil
}

// groups is groupsNamed, unless the ID token with these claims says that the groups did not fit into it.
func (c claims) groups(p iam.Provider, keys []string) ([]Group, error) {
	isUsualClaim := cmp.Or(p.GroupsClaim, iam.ScopeGroups) == iam.ScopeGroups
	if keys == nil && isUsualClaim && c.Elsewhere.Groups != nil {
		return nil, errGroupsLink
	}
	return groupsNamed(keys)
}

// claimedGroups reads the provider's claim for groups. A name with dots may refer to nested objects, such as
// realm_access.roles. listed is false if the claim is missing.
func claimedGroups(p iam.Provider, claims map[string]json.RawMessage) (keys texts, listed bool) {
	name := cmp.Or(p.GroupsClaim, iam.ScopeGroups)
	for claims[name] == nil {
		outer, rest, nested := strings.Cut(name, ".")
		var inner map[string]json.RawMessage
		if !nested || json.Unmarshal(claims[outer], &inner) != nil {
			return nil, false
		}
		name, claims = rest, inner
	}

	if json.Unmarshal(claims[name], &keys) != nil {
		return nil, true
	}
	return keys, true
}

// usualGroupAttributes are those of Okta, Keycloak, Shibboleth, Microsoft and Auth0.
var usualGroupAttributes = []string{
	"groups", "memberOf", "member", "isMemberOf", "urn:oid:1.3.6.1.4.1.5923.1.5.1.1",
	"http://schemas.microsoft.com/ws/2008/06/identity/claims/groups", "http://schemas.xmlsoap.org/claims/Group", "http://schemas.auth0.com/groups",
}

// assertedGroups reads the provider's attribute for groups.
func assertedGroups(p iam.Provider, l saml.Login) ([]Group, error) {
	keys := l.Values(p.GroupsClaim)
	if p.GroupsClaim == "" {
		keys = l.ValuesFold(usualGroupAttributes...)
	}

	roles := strings.HasSuffix(p.GroupsClaim, "/role") // of the application, which are always listed
	if keys == nil && !roles && l.Values("http://schemas.microsoft.com/claims/groups.link") != nil {
		return nil, errGroupsLink
	}
	return groupsNamed(keys)
}
