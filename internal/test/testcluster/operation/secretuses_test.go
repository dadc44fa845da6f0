//go:build system

package operation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testradius"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestDoctorNamesOutdatedSecrets(t *testing.T) {
	t.Parallel()
	c := testcluster.StartWith(t, 2, testcluster.WithProtocols)
	operator, other := c.Leader().Operator(), c.Followers()[0]
	nas := testldap.NewApp(t, operator, "nas", api.ClientOptions{})
	wifi, err := operator.CreateClient(t.Context(), api.CreateClientRequest{
		ClientID:      "wifi",
		Name:          "Wi-Fi",
		AllowedIPs:    []string{"127.0.0.1/32"},
		ClientOptions: api.ClientOptions{Protocol: api.To("radius")},
	})
	if err != nil {
		t.Fatal(err)
	}

	rotate := func(clientID string, grace int64) string {
		rotated, err := operator.RotateSecret(t.Context(), clientID, api.RotateSecretRequest{GraceSeconds: grace})
		if err != nil {
			t.Fatal(err)
		}
		return rotated.ClientSecret
	}

	// use presents the secrets at a node until the leader's doctor reports what is wanted. An empty shared secret is left out.
	use := func(n *testcluster.Node, ldapSecret, sharedSecret, want string) {
		t.Helper()
		testwait.Poll(t, "the doctor does not report "+want, func() error {
			conn := testldap.Of(n).Dial(t)
			defer conn.Close()

			_ = conn.Bind(nas.Service(), ldapSecret) // the doctor tells how it went

			if sharedSecret != "" {
				testradius.Device{
					T:       t,
					Address: "127.0.0.1",
					Secret:  sharedSecret,
				}.PAP(n.Protocols().RADIUS, "nobody", "ks-abcd-efgh-jkmn-pqrs-tuvw")
			}

			checkup, err := operator.Doctor(t.Context())
			var got []string
			for _, f := range checkup.Findings {
				for _, subject := range f.Subjects {
					if device, _, _ := strings.Cut(subject, " until "); f.Code == "previous_secret_in_use" || f.Code == "ldap_wrong_secret" {
						got = append(got, f.Code+" "+device)
					}
				}
			}

			if err != nil || strings.Join(got, ", ") != want {
				return fmt.Errorf("got %q, %v", got, err)
			}
			return nil
		})
	}

	use(other, nas.Secret, wifi.ClientSecret, "")
	nextLDAP, nextShared := rotate("nas", 3600), rotate("wifi", 3600)
	use(other, nas.Secret, wifi.ClientSecret, "previous_secret_in_use nas at 127.0.0.1, previous_secret_in_use wifi at 127.0.0.1")
	use(c.Leader(), nextLDAP, nextShared, "")
	lastLDAP := rotate("nas", 0)
	use(other, nextLDAP, "", "ldap_wrong_secret nas at 127.0.0.1")
	use(other, lastLDAP, "", "")
}
