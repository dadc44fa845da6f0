//go:build clusters

package admission_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestAdministratorsLearnWhichAccountIsInTheWay(t *testing.T) {
	testcluster.InParallel(t)
	const address = "lena@example.org"
	ctx := t.Context()
	d := startDirectory(t)
	c := withDirectory(t, d.secure, d.roots)
	anybody := c.Nodes[0].Client()
	operator := c.Nodes[0].Operator()

	stranger, err := anybody.Register(ctx, api.RegisterRequest{
		Username: "mallory",
		Email:    address,
		Password: testcluster.Password,
	})
	if err != nil {
		t.Fatal(err)
	}

	for name, cause := range map[string]string{"lena": "no_account", address: "wrong_password"} {
		_, err := anybody.Login(ctx, api.TokenRequest{Username: name, Password: "directory-Password-1"})
		if client.CodeOf(err) != "invalid_grant" || strings.Contains(err.Error(), "mallory") {
			t.Errorf("%s is told: %v", name, err)
		}
		awaitAccountInTheWay(t, c, cause, stranger)
	}

	if err := operator.DeleteUser(ctx, stranger.ID); err != nil {
		t.Fatal(err)
	}
	if _, err := anybody.Login(ctx, api.TokenRequest{Username: address, Password: "directory-Password-1"}); err != nil {
		t.Errorf("after the account was deleted: %v", err)
	}
}

// awaitAccountInTheWay waits for a failed sign-in with the cause, whose explanation names the account.
func awaitAccountInTheWay(t *testing.T, c *testcluster.Cluster, cause string, account api.User) {
	t.Helper()
	name := fmt.Sprintf("%q (ID %s)", account.Username, account.ID)
	testwait.Poll(t, "the audit log doesn't name the account", func() error {
		page, err := c.Nodes[0].Operator().AuditEvents(t.Context(), client.AuditQuery{Type: "login.failed"})
		if err != nil {
			return err
		}

		for _, e := range page.Events {
			if e.Cause == cause && strings.Contains(e.Explanation, name) {
				if cause == "wrong_password" && !strings.HasPrefix(e.Explanation, "The password is wrong") {
					t.Errorf("the explanation doesn't begin with the wrong password: %s", e.Explanation)
				}
				return nil
			}
		}
		return fmt.Errorf("it has %+v", page.Events)
	})
}
