package oauth

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// markRefusedAudiences renames each audience of a new token whose API would refuse the token; see iam.RefusedAudience.
func (s *Service) markRefusedAudiences(r *store.Reader, c *token.Claims) {
	signed := c.Audience
	for i, audience := range c.Audience {
		if api := s.View.APIWithAudience(audience); api != nil && !s.wouldAccept(r, api, c) {
			signed = slices.Clone(signed) // it may be the client's own list
			signed[i] = iam.RefusedAudience + audience
		}
	}
	c.Audience = signed
}

func (s *Service) wouldAccept(r *store.Reader, api *iam.Client, c *token.Claims) bool {
	if !s.View.IsForAPI(api, c) { // Keycloak's format also takes audiences from the names of roles
		return false
	}
	if c.Type == token.TypeService || (access.NeedsNoName(api, c.Outsider) && !api.SecondFactor) {
		return true
	}

	id, _ := iam.ParseID(c.Subject) // a person's token names a user
	user, _ := r.User(id)
	return access.AdmitToClient(r, user, api, access.StrengthOfToken(c.ACR, c.AMR)) == access.Admitted
}

// noteRefusedAudiences explains the renamed audiences in a token's claim aud, which is a text or a list.
func noteRefusedAudiences(aud any) (notes []string) {
	all, isList := aud.([]any)
	if !isList {
		all = []any{aud}
	}

	for _, one := range all {
		signed, _ := one.(string)
		if audience, wasRefused := strings.CutPrefix(signed, iam.RefusedAudience); wasRefused {
			notes = append(notes, "When the token was issued, the API with the audience "+audience+" did not admit its owner. "+
				"If that API only verifies signatures, it refuses the token's audience.")
		}
	}
	return notes
}

// notForAPI is the refusal of a token or key that is not for an API.
func (s *Service) notForAPI(c *token.Claims, api *iam.Client) error {
	problem, remedy := s.explainNotForAPI(c, api)
	return iam.Errorf(iam.InvalidToken, "%s %s", problem, remedy).RecordedAs(iam.CheckWrongAudience)
}

// explainNotForAPI says why view.IsForAPI is false, and what to do.
func (s *Service) explainNotForAPI(c *token.Claims, api *iam.Client) (problem, remedy string) {
	audience := api.APIAudience()
	notFor := "is not for the API " + api.ClientID + ", whose audience is " + audience + "."

	client, known := s.View.Client(c.ClientID)
	switch {
	case c.APIKey && c.Type == token.TypeAccess:
		return "The API key " + notFor, "Create a key for this API: on the account page if it offers the API, " +
			"or with keystone api-key create NAME --user USER --application " + api.ClientID
	case !known || client.IsAPI():
		return "The token " + notFor, "Get a token through a client that lists this audience."
	case slices.Contains(client.Audiences, audience):
		return "The token " + notFor, "Get a new token with this audience."
	}

	command := "keystone client update " + client.ClientID + s.FlagsToAddAudience(client, audience)
	if c.APIKey {
		return "The API key " + notFor, "An administrator can allow its client with: " + command
	}
	return "The token " + notFor, "Get a new token after an administrator has allowed its client with: " + command
}
