package access

import (
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// APIs returns the clients that are APIs.
func APIs(r *store.Reader) (all []iam.Client) {
	for _, id := range r.ClientsNaming(iam.APIsMark, math.MaxInt) {
		if api, exists := r.Client(id); exists {
			all = append(all, api)
		}
	}
	return all
}

// CallersOfAPI returns the clients that list an API's audience, and so can get tokens for it.
func CallersOfAPI(r *store.Reader, api *iam.Client) []iam.Client {
	return slices.DeleteFunc(r.Clients(iam.ID{}, math.MaxInt32), func(c iam.Client) bool {
		return c.Protocol != "" || !slices.Contains(c.Audiences, api.APIAudience())
	})
}

// CheckAPIAudiences refuses a change after which an API's audience would also be the name of something else. Tokens
// for that other thing would name the API, and an API that only verifies signatures would accept them.
func CheckAPIAudiences(m Moment, old, next iam.Client) error {
	hasNewAudience := next.IsAPI() && next.APIAudience() != old.APIAudience()
	if next.ClientID == old.ClientID && !hasNewAudience {
		return nil
	}

	others := slices.DeleteFunc(APIs(m.State), func(api iam.Client) bool { return api.ID == next.ID })
	for _, api := range others {
		switch {
		case api.ClientID == next.ClientID: // refused as a duplicate
		case isSameAudience(api.APIAudience(), next.ClientID):
			return iam.Invalid("client_id", "is the audience of the API %q: choose another client ID", api.ClientID)
		case hasNewAudience && isSameAudience(api.APIAudience(), next.APIAudience()):
			return iam.Invalid("audiences", "has the audience of the API %q. Each API needs its own", api.ClientID)
		}
	}

	if !hasNewAudience {
		return nil
	}
	if !old.IsAPI() && len(others) >= iam.MaxAPIs {
		return iam.Invalid("protocol", "can't be \"api\", because the cluster has the most APIs possible: %d", iam.MaxAPIs)
	}
	return checkAudienceIsFree(m, next)
}

func checkAudienceIsFree(m Moment, api iam.Client) error {
	settings := m.settings()
	isAudience := func(name string) bool { return isSameAudience(name, api.APIAudience()) }
	if slices.ContainsFunc([]string{settings.Issuer, settings.Provider(), settings.Provider() + UserinfoPath}, isAudience) {
		return iam.Invalid("audiences", "has Keystone's own name. An API needs its own, such as https://orders.example")
	}

	for _, other := range m.State.Clients(iam.ID{}, math.MaxInt32) {
		if other.ID != api.ID && other.ClientID != api.ClientID && isAudience(other.ClientID) {
			return iam.Invalid("audiences", "has the ID of the client %q. An API needs its own audience, "+
				"such as https://orders.example", other.ClientID)
		}
	}
	return nil
}
