package access

import (
	"math"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// cannotTakeAudience refuses to give a client the name under which a service already accepts tokens.
func (a *Actor) cannotTakeAudience(old, next iam.Client) *obstacle {
	if a.holds.Grants(iam.ScopeAdminClients) {
		return nil
	}

	taken := a.findAudienceOfOthers(next, gainedAudiences(old, next))
	if taken == "" {
		return nil
	}

	o := forbidden(iam.ScopeAdminClients, "%q is already in use as an audience. "+
		"You need the scope %s to use it as a client ID or an audience, "+
		"since the service of that name would accept this client's tokens", taken, iam.ScopeAdminClients)
	o.code = iam.InsufficientScope
	return o
}

// gainedAudiences returns the audiences for which a change gives a client tokens, or another way to get them. A
// client's ID counts, because it is the audience of its ID tokens, and the client may introspect the tokens for it.
func gainedAudiences(old, next iam.Client) []string {
	newGrants := iam.Without(next.GrantTypes(), append(old.GrantTypes(), iam.GrantRefreshToken))
	if old.ID.IsZero() || len(newGrants) > 0 {
		return append([]string{next.ClientID}, next.Audiences...)
	}
	return iam.Without(next.Audiences, old.Audiences)
}

// findAudienceOfOthers returns one of the names that is in use as an audience apart from the client, or "".
func (a *Actor) findAudienceOfOthers(client iam.Client, names []string) string {
	if len(names) == 0 {
		return ""
	}

	settings := a.at.settings()
	inUse := append(strings.Fields(settings.ClientRules.Resources), settings.Issuer, settings.Provider())
	for _, other := range a.at.State.Clients(iam.ID{}, math.MaxInt32) {
		if other.ClientID != client.ClientID { // a new client with the same ID is refused as a duplicate
			inUse = append(inUse, other.ClientID)
			inUse = append(inUse, Audiences(settings, &other)...)
		}
	}

	for _, name := range names {
		if slices.ContainsFunc(inUse, func(audience string) bool { return isSameAudience(audience, name) }) {
			return name
		}
	}
	return ""
}

// isSameAudience ignores case and a final slash, as some libraries do.
func isSameAudience(a, b string) bool {
	return strings.EqualFold(strings.TrimSuffix(a, "/"), strings.TrimSuffix(b, "/"))
}
