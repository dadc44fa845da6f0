package breaks

import (
	"fmt"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

func apisChooseKeyMakers(c Cluster) *Break {
	b := Break{
		Code: "apis_choose_key_makers",
		Change: "After the switch, people can create their own keys for an API only if the API allows that. " +
			"Their existing keys keep working.",
		Step: "After the switch, run for each API that people should call with their own keys: " +
			"keystone client update API --self-service-keys people. For the others, review the keys with: " +
			"keystone api-key list --application API",
	}

	moment := access.Moment{State: c.State, Now: iam.TimeOf(c.Now)}
	selfMade := map[string]int{}
	for _, k := range c.State.AllAPIKeys() {
		recordsSignIn := k.ACR != "" || len(k.OpenedBy) > 0 // as only the keys do that their owners have made
		if k.Type() == iam.TypeAPIKey && recordsSignIn && !access.APIKeyEnded(moment, k) {
			selfMade[k.ClientID]++
		}
	}

	for _, api := range access.APIs(c.State) {
		if count := selfMade[api.ClientID]; count > 0 {
			b.Concerns = append(b.Concerns, fmt.Sprintf("%s (self-made keys: %d)", api.ClientID, count))
		}
	}
	if len(b.Concerns) == 0 {
		return nil
	}

	slices.Sort(b.Concerns)
	return &b
}
