package oauth

import (
	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file answers who can call an API, for access explain.

// callersOfPerson returns the IDs of the clients through which a person can get a token for an API.
func (s *Service) callersOfPerson(r *store.Reader, u iam.User, api *iam.Client) (clientIDs []string) {
	for _, c := range access.EnabledCallersOfAPI(r, api) {
		if access.GetsPeoplesTokens(c) && access.AdmitWithStrongestLogin(s.moment(r), u, &c) == access.Admitted {
			clientIDs = append(clientIDs, c.ClientID)
		}
	}
	return clientIDs
}

// ClaimsOfAPI returns the API's own claims, as its introspections about a user or service have them.
func (s *Service) ClaimsOfAPI(api *iam.Client, subject string, isService bool) (claims map[string]any) {
	if layout, row := s.View.APIClaims(api, subject, isService, s.Now(), true); layout != nil {
		text := layout.AppendJSON([]byte(`{"active":true`), row)
		_ = json.Unmarshal(append(text, '}'), &claims) // the layout writes valid JSON
		delete(claims, "active")
	}
	return claims
}
