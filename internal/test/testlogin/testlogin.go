// Package testlogin makes a sign-in service for the tests of login and of the packages around it.
package testlogin

import (
	"context"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/test/teststate"
)

// New returns a state without a log, with the role "user", and a service over it whose password hashes are cheap.
func New(t *testing.T) (*teststate.State, *login.Service) {
	t.Helper()
	s := teststate.New(t)
	role := iam.Role{ID: iam.NewID(), Name: "user"}
	s.Must(t, &fsm.Initialize{Roles: []iam.Role{role}, Settings: settings.Defaults().First()})
	people := &login.Service{
		State:    s.Replica(),
		Now:      s.Now,
		Settings: Settings,
		Limiter:  quorum.New(quorum.Config{Now: s.Now}),
		Hasher:   secret.NewHasher(secret.HasherConfig{Params: secret.Params{MemoryKiB: 128, Passes: 2, Lanes: 1}}),
	}

	people.State.AskOwner = people.FollowDirectory
	t.Cleanup(func() {
		if err := people.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return s, people
}

// Settings returns the default settings with open registration, by which tests make their users.
func Settings() iam.Settings {
	s := settings.Defaults()
	s.Registration = iam.RegistrationOpen
	return s
}

// Alice is a user whom tests can register.
var Alice = accounts.NewUser{Username: "alice", Email: "alice@example.org", Password: "Zx9!kestrel-Moor"}
