package claims

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Mapped returns the claims that an administrator has set for a client, which may be nil. They do not depend on scopes.
// A claim without a value is left out, except that a list is returned empty. Nested claims are keyed by their full
// dotted names.
func Mapped(r *store.Reader, s *access.Subject, client *iam.Client) map[string]any {
	if client == nil || len(client.Claims) == 0 {
		return nil
	}

	mapped := make(map[string]any, len(client.Claims))
	for _, c := range client.Claims {
		if isReserved(r, c.Path()[0]) {
			continue
		}
		if value := typedValue(c, claimValues(r, s, client, c, false)); value != nil {
			mapped[c.Name] = value
		}
	}
	return mapped
}

// claimValues returns the values that a claim has for the subject, in order of precedence. The default replaces only
// a missing value, and never one that the claim can't read: it could be a higher limit, or say no in place of yes.
func claimValues(r *store.Reader, s *access.Subject, client *iam.Client, c iam.Claim, isOfAPI bool) []string {
	var candidates []string
	for _, one := range c.When {
		if slices.ContainsFunc(s.Roles, func(role access.Role) bool { return role.ID == one.Role }) ||
			slices.ContainsFunc(s.Groups, func(m access.Membership) bool { return m.ID == one.Group }) {
			candidates = append(candidates, one.Value)
		}
	}

	values, seen := []string{}, map[string]bool{}
	isMissing := true
	for _, text := range append(candidates, sourceValues(r, s, client, c)...) {
		isMissing = isMissing && text == ""
		if value, ok := c.Read(text, isOfAPI); ok && !seen[value] {
			values = append(values, value)
			seen[value] = true
		}
	}

	if isMissing && c.Value != "" {
		return []string{c.Value}
	}
	return values
}

func sourceValues(r *store.Reader, s *access.Subject, client *iam.Client, c iam.Claim) []string {
	if name, isAttribute := strings.CutPrefix(c.From, iam.AttributeSource); isAttribute {
		value := s.User.Attributes[name]
		if c.Type != iam.ClaimList {
			return []string{value}
		}

		parts := strings.Split(value, ",")
		for i := range parts {
			parts[i] = strings.TrimSpace(parts[i])
		}
		return parts
	}

	switch {
	case c.From == "id":
		return []string{s.User.ID.String()}
	case c.From == "roles":
		return shownRoles(s, client)
	case c.From == iam.SourceRealmRoles:
		return keycloakRoles(s, client)[""]
	case strings.HasPrefix(c.From, iam.ClientRolesSource):
		return keycloakRoles(s, client)[strings.TrimPrefix(c.From, iam.ClientRolesSource)]
	case c.From == iam.SourceDirectGroups, c.From == iam.SourceDirectGroupNames:
		return directGroups(r, s, c.From == iam.SourceDirectGroups)
	case c.From == "groups":
		return s.ClaimedGroups(r)
	case isUnverified(s.User, c.From): // a mapped claim has no way to mark the value as unverified
		return nil
	}

	if value := standardValue(r, s, client, c.From); value != nil {
		return []string{fmt.Sprint(value)}
	}
	return nil
}

func typedValue(c iam.Claim, values []string) any {
	switch {
	case c.IsList():
		return values
	case len(values) == 0:
		return nil
	case c.Type == iam.ClaimBoolean:
		return values[0] == "true"
	case c.Type == iam.ClaimNumber:
		number, _ := strconv.ParseInt(values[0], 10, 64) // Claim.Read has checked it
		return number
	}
	return values[0]
}

// Texts returns the value of a claim for protocols that have only lists of text.
func Texts(value any) []string {
	switch v := value.(type) {
	case nil:
		return nil
	case []string:
		return v
	}
	return []string{fmt.Sprint(value)}
}
