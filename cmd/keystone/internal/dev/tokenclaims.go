package dev

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
)

func (t testToken) attributesByName() map[string]string {
	all := map[string]string{}
	for _, pair := range t.attributes {
		name, value, _ := strings.Cut(pair, "=")
		all[name] = value
	}
	return all
}

// addTokenClaims gives the client the mapped claims without which no token has its user's groups and attributes.
func addTokenClaims(ctx context.Context, operator *client.Client, now api.Client, t testToken) error {
	if t.api != "" { // it has its own claims
		return nil
	}

	claims := map[string]api.Claim{"groups": {From: "groups"}}
	for name := range t.attributesByName() {
		if iam.IsOrganizationClaim(name) {
			return fmt.Errorf("an attribute can't set the claim %s: use --organization", name)
		}
		claims[name] = api.Claim{From: iam.AttributeSource + name}
	}

	maps.Copy(claims, now.Claims.Value)
	if len(claims) == len(now.Claims.Value) {
		return nil
	}

	change := api.PatchClientRequest{ClientOptions: api.ClientOptions{Claims: api.To(claims)}}
	_, err := operator.PatchClient(ctx, tokenClient, change)
	return err
}

// describeTestUser gives the user the organization and the attributes that were asked for.
func describeTestUser(ctx context.Context, operator *client.Client, user api.User, t testToken) (api.User, error) {
	var change api.UpdateUserRequest

	attributes := map[string]string{}
	maps.Copy(attributes, user.Attributes)
	maps.Copy(attributes, t.attributesByName())
	if !maps.Equal(attributes, user.Attributes) {
		change.Attributes = &attributes
	}

	if t.organization != "" && t.organization != user.Organization {
		_, err := operator.CreateOrganization(ctx, api.OrganizationSpec{Name: api.To(t.organization)})
		if unlessExists(err) != nil {
			return user, fmt.Errorf("can't create the organization %s: %w", t.organization, err)
		}
		change.Organization = &t.organization
	}

	if change.Attributes == nil && change.Organization == nil {
		return user, nil
	}
	return operator.UpdateUser(ctx, user.ID, change)
}

// outsiderRole is the role by which the client dev-token, and the services under test, admit test users who are
// outsiders, as the people of organizations are.
const outsiderRole = "dev-outsider"

func admitOutsiders(ctx context.Context, operator *client.Client) error {
	if _, err := operator.CreateRole(ctx, api.RoleRequest{Name: outsiderRole}); unlessExists(err) != nil {
		return err
	}

	now, err := operator.ClientByID(ctx, tokenClient)
	if err != nil || slices.Contains(now.Admit.Value, outsiderRole) {
		return err
	}

	options := api.ClientOptions{Admit: api.To(append(now.Admit.Value, outsiderRole))}
	_, err = operator.PatchClient(ctx, tokenClient, api.PatchClientRequest{ClientOptions: options})
	return err
}
