//go:build clusters

package admission_test

import (
	"errors"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	signin "github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func passwordAttempt(name string) signin.Attempt {
	return signin.Attempt{Name: name, Password: testcluster.Password, Origin: fsm.Origin{IP: "127.0.0.1"}}
}

// authenticates tells whether a sign-in without HTTP succeeds. Only a refusal counts as no.
func (v *visitor) authenticates(a signin.Attempt) bool {
	who, err := v.node().Running().Login().Authenticate(v.t.Context(), a)
	if code := iam.CodeOf(err); err != nil && (code == iam.TemporarilyUnavailable || code == iam.InternalError) {
		v.t.Fatal(err)
	}
	return err == nil && who.User.Username == v.name
}

// withoutHTTP signs in once beforehand, so that the last step is decided without the log.
func (v *visitor) withoutHTTP() func() bool {
	attempt := passwordAttempt(v.name)
	attempt.Client = v.name
	if !v.authenticates(attempt) {
		v.t.Fatal("the first sign-in is refused")
	}
	return func() bool { return v.authenticates(attempt) }
}

func (v *visitor) withoutHTTPWithCode() func() bool {
	seed, _ := v.addApp()
	var needed *signin.SecondFactorNeeded
	if _, err := v.node().Running().Login().Authenticate(v.t.Context(), passwordAttempt(v.name)); !errors.As(err, &needed) {
		v.t.Fatalf("the password alone: %v", err)
	}
	return func() bool {
		return v.authenticates(signin.Attempt{Token: needed.Token, Code: testcluster.CodeAt(v.t, seed, 1)})
	}
}

// checkSignInWithoutLease cuts a node off that may even answer from stale state. The sign-in would need no log entry.
func checkSignInWithoutLease(t *testing.T) {
	c := testcluster.StartWith(t, 3, func(c *node.Config) { c.StaleReads = time.Minute })
	c.CreateUser("alice")
	alone := c.Nodes[2].Running()
	if _, err := alone.Login().Authenticate(t.Context(), passwordAttempt("alice")); err != nil {
		t.Fatal(err)
	}

	c.Nodes[0].Stop()
	c.Nodes[1].Stop()
	testwait.Poll(t, "the lease ends", func() error {
		if alone.Cluster().HasLease() {
			return errors.New("it is still valid")
		}
		return nil
	})

	if _, err := alone.Login().Authenticate(t.Context(), passwordAttempt("alice")); iam.CodeOf(err) != iam.TemporarilyUnavailable {
		t.Errorf("without a lease: %v", err)
	}

	c.Nodes[0].Start()
	c.Nodes[1].Start()
	c.WaitReady()
}
