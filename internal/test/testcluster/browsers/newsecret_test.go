//go:build system

package browsers_test

import (
	"errors"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestFactorsAndANewSecret: all second factors and the SAML key go on when the cluster secret is replaced, in the steps of keystone secret
// rotate, and a backup of afterwards carries them.
func TestFactorsAndANewSecret(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	c.CreateUser("ann")
	passkey := testcluster.AddPasskey(t, c, "ann")
	c.CreateUser("bob")
	bob := c.Nodes[0].Client().WithToken(testcluster.Login(t, c.Nodes[0], "bob").AccessToken)
	app, err := bob.NewTOTP(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	added, err := bob.ConfirmTOTP(t.Context(), app.ID, api.ConfirmTOTPRequest{Code: testcluster.CodeAt(t, app.Secret, 0)})
	if err != nil {
		t.Fatal(err)
	}

	testcluster.RegisterSAML(t, c, api.SAML{}, true)
	before, err := c.Leader().Operator().SAMLStatus(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	old, fresh := c.Nodes[0].Config().Secret, secret.NewClusterSecret()
	for _, held := range [][]secret.ClusterSecret{{old, fresh}, {fresh, old}, {fresh}} {
		for _, n := range c.Nodes {
			n.Stop()
			n.Configure(func(c *node.Config) { c.Secret, c.Previous = held[0], held[1:] })
			n.Start()
			c.WaitReady()
		}
		testwait.Poll(t, "something still needs the other secret", func() error {
			status, err := c.Leader().Operator().Cluster(t.Context())
			if err == nil && !status.SecretSettled {
				err = errors.New("not yet")
			}
			return err
		})
	}

	works := func(c *testcluster.Cluster, code string) {
		t.Helper()
		if _, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{Username: "bob", Password: testcluster.Password, OTP: code}); err != nil {
			t.Errorf("a login with a code: %v", err)
		}
		b := testcluster.NewBrowser(t, c)
		b.Open(testcluster.Issuer + "/login").LogIn("ann").UsePasskey(passkey)
		b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, "")).Asserted(c)
		if now, err := c.Nodes[0].Operator().SAMLStatus(t.Context()); err != nil || now.Certificates[0] != before.Certificates[0] {
			t.Errorf("applications have another SAML certificate than there is now: %v", err)
		}
	}
	works(c, testcluster.CodeAt(t, app.Secret, 1))
	works(c, added.RecoveryCodes[0])
	file, _ := testcluster.TakeBackup(t, c.Nodes[0])
	restored, _ := testcluster.RestoreBackup(t, 1, file, false, testcluster.RestoreAs(c.Nodes[0]))
	works(restored, added.RecoveryCodes[1])
	if _, err := restored.Nodes[0].Client().Login(t.Context(), api.TokenRequest{Username: "bob", Password: testcluster.Password, OTP: added.RecoveryCodes[0]}); client.CodeOf(err) != "invalid_grant" {
		t.Errorf("a recovery code that was used before the backup: %v", err)
	}
}
