package breaks

import (
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

func clientRatesAreBounded(c Cluster) *Break {
	b := Break{
		Code: "client_rates_are_bounded",
		Change: "A client can't get a new rate limit above 1,000,000. A higher limit that it already has is no longer " +
			"cut to that number, and so admits more requests.",
		Step: "In the scripts and files that create these clients, set the limit to 0, or to at most 1,000,000.",
	}

	for _, client := range c.State.Clients(iam.ID{}, math.MaxInt32) {
		if max(client.RatePerMinute, client.RatePerHour) > ratelimit.MaxCount {
			b.Concerns = append(b.Concerns, client.ClientID)
		}
	}
	if len(b.Concerns) == 0 {
		return nil
	}

	slices.Sort(b.Concerns)
	return &b
}
