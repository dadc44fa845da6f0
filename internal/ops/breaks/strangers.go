package breaks

import (
	"fmt"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

func openProvidersCreateOutsiders(c Cluster) *Break {
	settings, _ := c.State.Settings()

	var names []string
	for _, p := range c.State.Providers() {
		if !p.Disabled && p.SignsUpOutsiders(settings) {
			names = append(names, p.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}

	return &Break{
		Code: "open_providers_create_outsiders",
		Change: "While registration is off, a provider that is open to anybody creates outsiders, " +
			"who can use only the applications that admit them. Existing accounts keep their access.",
		Step: fmt.Sprintf("Before the upgrade, open each public application, and each service that introspects its tokens: "+
			"keystone client update CLIENT_ID --add-admit %s. "+
			"If a configuration file has the client, add the role to its \"admit\" there instead. "+
			"If the provider is only for your own people, limit it to your organization, "+
			"and look for strangers among its accounts.", settings.DefaultRole),
		Concerns: slices.Sorted(slices.Values(names)),
	}
}

func outsidersHaveOwnAudience(c Cluster) *Break {
	if !c.State.RuleMarks(iam.ID{}).HadOutsiders {
		return nil
	}

	return &Break{
		Code: "outsiders_have_own_audience",
		Change: "After the switch, an outsider who signs in without a client or with \"keystone login\" gets a token " +
			"with the audience " + iam.OutsiderAudience + ". Services that verify signatures refuse it.",
		Step: "If outsiders call such a service with these tokens, have them sign in through a client that admits them. " +
			"Services that introspect tokens need no change.",
	}
}

// sharedAudiencesNeedAdministrators names the clients that somebody with only write:clients may have named
// after a service.
func sharedAudiencesNeedAdministrators(c Cluster) *Break {
	clients := c.State.Clients(iam.ID{}, math.MaxInt32)

	holders := map[string]int{}
	for _, client := range clients {
		for _, audience := range slices.Compact(slices.Sorted(slices.Values(client.Audiences))) {
			holders[audience]++
		}
	}

	var names []string
	for _, client := range clients {
		if slices.Contains(client.Audiences, client.ClientID) && holders[client.ClientID] > 1 {
			names = append(names, client.ClientID)
		}
	}
	if len(names) == 0 {
		return nil
	}

	return &Break{
		Code:   "shared_audiences_need_administrators",
		Change: "A client ID or an audience that is already another client's audience needs the scope admin:clients.",
		Step: "Check that each of these clients belongs to the service of that name, which accepts its tokens. " +
			"Give admin:clients to the scripts that create such clients.",
		Concerns: slices.Sorted(slices.Values(names)),
	}
}
