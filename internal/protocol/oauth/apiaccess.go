package oauth

import (
	"context"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file answers who can call an API, for access explain and access report.

// APICaller is an enabled client that lists an API's audience.
type APICaller struct {
	ClientID  string
	IsService bool // it gets tokens for itself
	ForPeople bool // it gets tokens for people
	APIKeys   int  // of the service itself
}

// CallersOfAPI returns the clients that can get tokens for an API, by client ID.
func (s *Service) CallersOfAPI(ctx context.Context, api *iam.Client) (all []APICaller, err error) {
	err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
		all = nil
		for _, c := range enabledCallers(r, api) {
			all = append(all, APICaller{
				ClientID:  c.ClientID,
				IsService: slices.Contains(c.GrantTypes(), iam.GrantClientCredentials),
				ForPeople: getsPeoplesTokens(c),
				APIKeys:   s.countWorkingKeys(r, c.ID, c.ClientID),
			})
		}
		return nil
	})
	return all, err
}

func enabledCallers(r *store.Reader, api *iam.Client) []iam.Client {
	callers := slices.DeleteFunc(access.CallersOfAPI(r, api), func(c iam.Client) bool { return !c.Active })
	slices.SortFunc(callers, func(a, b iam.Client) int { return strings.Compare(a.ClientID, b.ClientID) })
	return callers
}

func getsPeoplesTokens(c iam.Client) bool {
	return len(iam.Without(c.GrantTypes(), []string{iam.GrantClientCredentials, iam.GrantRefreshToken})) > 0
}

// callersOfPerson returns the IDs of the clients through which a person can get a token for an API.
func (s *Service) callersOfPerson(r *store.Reader, u iam.User, api *iam.Client) (clientIDs []string) {
	for _, c := range enabledCallers(r, api) {
		if getsPeoplesTokens(c) && access.AdmitWithStrongestLogin(s.moment(r), u, &c) == access.Admitted {
			clientIDs = append(clientIDs, c.ClientID)
		}
	}
	return clientIDs
}

// countWorkingKeys counts the keys that a person has for a client, or that a service has for itself.
func (s *Service) countWorkingKeys(r *store.Reader, owner iam.ID, clientID string) (count int) {
	m := s.moment(r)
	for _, k := range access.APIKeysOf(m, owner) {
		if k.ClientID == clientID && !access.APIKeySuspended(r, k) && access.AdmitAPIKey(m, k) == nil {
			count++
		}
	}
	return count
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
