//go:build system

package services_test

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestNodesPassOnWhatTheySign: the other nodes know a token's signature to be good before anybody presents it, also while one is down.
func TestNodesPassOnWhatTheySign(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.Start(t, 3)
	signer, other := c.Leader(), c.Followers()[0]
	made, err := signer.Operator().CreateClient(t.Context(), api.CreateClientRequest{ClientID: "cron", Name: "cron"})
	if err != nil {
		t.Fatal(err)
	}

	c.Followers()[1].Stop()
	var issued []string // a message may be lost on a busy machine, and is not sent again
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		a, err := signer.Client().ServiceToken(t.Context(), api.ServiceTokenRequest{
			ClientID:     "cron",
			ClientSecret: made.ClientSecret,
		})
		if err != nil {
			t.Fatal(err)
		}

		issued = append(issued, a.AccessToken)
		for _, raw := range issued {
			if other.Running().Keys().KnownGenuine([]byte(raw)) {
				return
			}
		}
	}

	t.Errorf("the other node knows none of %d tokens", len(issued))
}
