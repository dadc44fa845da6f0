package doctor

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

func TestDropsOfClient(t *testing.T) {
	wifi := &iam.Client{ClientID: "wifi", AllowedIPs: []string{"10.0.0.0/8"}}
	vpn := &iam.Client{ClientID: "vpn", AllowedIPs: []string{"10.1.0.0/16"}}
	drops := map[string][]string{"reason": {"10.0.0.1", "10.1.0.1", "10.1.0.2 02-00-00-00-00-01", "192.0.2.1"}}
	for client, want := range map[*iam.Client][]string{
		wifi: {"10.0.0.1", "192.0.2.1"},
		vpn:  {"10.1.0.1", "10.1.0.2 02-00-00-00-00-01", "192.0.2.1"},
	} {
		if got := dropsOfClient(drops, client, []*iam.Client{wifi, vpn})["reason"]; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", client.ClientID, got, want)
		}
	}
}
