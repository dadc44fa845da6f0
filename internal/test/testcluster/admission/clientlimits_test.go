//go:build clusters

package admission_test

import (
	"net/http"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
)

func checkAddressOfServiceKey(v *visitor) {
	ctx := v.t.Context()
	key, err := v.operator.CreateAPIKey(ctx, client.KeyOwner{Client: v.name}, api.APIKeyRequest{Name: "Script"})
	v.must(nil, err)

	for network, want := range map[string]int{"0.0.0.0/0": http.StatusOK, "203.0.113.0/24": http.StatusForbidden} {
		v.changeClient(func(c *iam.Client) { c.AllowedIPs = []string{network} })
		v.catchUp()
		for range 3 { // a known key takes the short path
			if status, _ := v.forward(key.Key, ""); status != want {
				v.t.Errorf("with %s, the status is %d, want %d", network, status, want)
			}
		}
	}
}
