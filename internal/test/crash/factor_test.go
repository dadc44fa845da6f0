//go:build system

package crash_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

// rival is one of two who log in with the same code at the same time.
type rival struct {
	worker
	won *atomic.Int32
}

// logIn sends the code until it is answered.
func (r *rival) logIn(ctx context.Context, token, code string) error {
	err := r.try(ctx, "", func(ctx context.Context, c *client.Client) error {
		_, err := c.Login(ctx, api.TokenRequest{MFAToken: token, OTP: code})
		return err
	})
	if err == nil {
		r.won.Add(1)
	}
	if client.CodeOf(err) == "invalid_grant" {
		return nil
	}
	return err
}

// TestOneCodeOneSession: two logins with one code open one session, on whatever nodes, also while the leader is killed.
func TestOneCodeOneSession(t *testing.T) {
	sets, killEvery := 3, 3
	if torture {
		sets, killEvery = 112, 6 // 1,008 codes
	}

	f := startFleet(t, shipped)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()

	var won atomic.Int32
	rivals := [2]rival{{won: &won}, {won: &won}}
	for i := range rivals {
		for n := range f.Nodes {
			rivals[i].nodes = append(rivals[i].nodes, f.client((n+i)%len(f.Nodes)))
		}
	}

	owner := &rivals[0].worker
	owner.name = "owner"
	if err := owner.register(ctx); err != nil {
		t.Fatal(err)
	}

	codes, killed := enrol(ctx, t, owner), 0
	for set := range sets {
		if _, err := f.operator(f.leader()).EndUserSessions(ctx, owner.user); err != nil {
			t.Fatal(err)
		}

		token := passed(ctx, t, owner)
		for i, code := range codes[:9] {
			won.Store(0)
			victim := -1
			if i == 4 && set%killEvery == 1 {
				victim = f.leader()
			}

			var both sync.WaitGroup
			for r := range rivals {
				both.Go(func() {
					if err := rivals[r].logIn(ctx, token, code); err != nil {
						t.Errorf("set %d, code %d: %v", set, i, err)
					}
				})
			}

			if victim >= 0 {
				time.Sleep(time.Duration(killed%5) * time.Millisecond) // somewhere in the middle of the two requests
				f.kill(victim)
				killed++
			}

			both.Wait()

			// The answer of the one who got in may be lost with the node, and is refused when it is sent again.
			if n := won.Load(); n > 1 || n == 0 && victim < 0 {
				t.Errorf("set %d, code %d: %d logins were answered with a session", set, i, n)
			}
			if victim >= 0 {
				f.revive(victim)
			}
		}

		ended, err := f.operator(f.leader()).EndUserSessions(ctx, owner.user)
		if err != nil || ended != 9 {
			t.Errorf("set %d: nine codes have opened %d sessions, %v", set, ended, err)
		}

		codes = renewed(ctx, t, owner, codes[9])
	}

	t.Logf("%d codes, each presented twice at once; the leader was killed %d times", 9*sets, killed)
}

// enrol sets up an authenticator app for somebody who has just registered, and returns the recovery codes.
func enrol(ctx context.Context, t *testing.T, w *worker) []string {
	t.Helper()
	c := w.nodes[0]
	tokens, err := c.Login(ctx, api.TokenRequest{Username: w.name, Password: password})
	if err != nil {
		t.Fatal(err)
	}

	app, err := c.WithToken(tokens.AccessToken).NewTOTP(ctx)
	if err != nil {
		t.Fatal(err)
	}

	code, err := totp.GenerateCode(app.Secret, time.Now())
	if err != nil {
		t.Fatal(err)
	}

	added, err := c.WithToken(tokens.AccessToken).ConfirmTOTP(ctx, app.ID, api.ConfirmTOTPRequest{Code: code})
	if err != nil {
		t.Fatal(err)
	}
	return added.RecoveryCodes
}

// passed proves the password, and returns the token with which the login goes on.
func passed(ctx context.Context, t *testing.T, w *worker) string {
	t.Helper()
	var needed *client.Error
	err := w.try(ctx, "", func(ctx context.Context, c *client.Client) error {
		_, err := c.Login(ctx, api.TokenRequest{Username: w.name, Password: password})
		return err
	})
	if !errors.As(err, &needed) || needed.MFAToken == "" {
		t.Fatalf("a login without the second factor: %v", err)
	}
	return needed.MFAToken
}

// renewed logs in with the last code of a set, and returns the next set.
func renewed(ctx context.Context, t *testing.T, w *worker, code string) (codes []string) {
	t.Helper()
	var tokens api.TokenResponse
	err := w.try(ctx, "", func(ctx context.Context, c *client.Client) (err error) {
		tokens, err = c.Login(ctx, api.TokenRequest{Username: w.name, Password: password, OTP: code})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	err = w.try(ctx, "", func(ctx context.Context, c *client.Client) error {
		added, err := c.WithToken(tokens.AccessToken).NewRecoveryCodes(ctx)
		codes = added.RecoveryCodes
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return codes
}
