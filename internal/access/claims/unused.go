package claims

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// DescribeUnusedSettings returns a warning for each of a client's settings about roles that no token shows.
func DescribeUnusedSettings(r *store.Reader, client iam.Client) (warnings []string) {
	const turnOn = "Turn on keycloak_tokens (--keycloak-tokens)."

	if unused := unusedServiceRoles(r, client); len(unused) > 0 {
		remedy := turnOn
		if client.KeycloakTokens {
			remedy = "List them in token_roles (--token-role)."
		}
		warnings = append(warnings, fmt.Sprintf("These service roles don't appear in the tokens of the client %s: %s. %s",
			client.ClientID, strings.Join(unused, ", "), remedy))
	}

	usesRoleNames := client.KeycloakTokens || slices.ContainsFunc(client.Claims, listsKeycloakRoles)
	if len(client.RoleNames) > 0 && !usesRoleNames {
		warnings = append(warnings, fmt.Sprintf("The role names of the client %s have no effect. %s", client.ClientID, turnOn))
	}
	return warnings
}

// unusedServiceRoles returns the roles that make no difference to the client's own tokens.
func unusedServiceRoles(r *store.Reader, client iam.Client) (names []string) {
	claimsWith := func(roles ...iam.ID) map[string]any {
		trial := client
		trial.ServiceRoles = roles
		return ForService(r, &trial)
	}

	for _, role := range ServiceAccount(r, &client).Roles {
		if reflect.DeepEqual(claimsWith(role.ID), claimsWith()) {
			names = append(names, role.Name)
		}
	}
	return names
}

func listsKeycloakRoles(c iam.Claim) bool {
	return c.From == iam.SourceRealmRoles || strings.HasPrefix(c.From, iam.ClientRolesSource)
}
