//go:build system

package crash_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/history"
	"github.com/keystone-auth/keystone/store"
)

// visitor is the part of a worker that signs in to an application with a browser.
type visitor struct {
	app     history.App
	cookies string
	open    map[string]bool // the sessions that the application was given and still has, by id
	lost    int             // codes that were spent, but whose tokens were lost with a node
}

// visit signs in to the application. A code is good once, also where the answer was lost with the node: then the exchange is
// refused when it is sent again, and nobody has a session.
func (w *worker) visit(ctx context.Context) error {
	if w.cookies == "" {
		err := w.try(ctx, "", func(ctx context.Context, c *client.Client) (err error) {
			w.cookies, err = c.SignIn(ctx, w.name, password)
			return err
		})
		if err != nil {
			return fmt.Errorf("sign-in: %w", err)
		}
	}

	var code string
	err := w.try(ctx, "", func(ctx context.Context, c *client.Client) (err error) {
		code, err = w.app.Code(ctx, c.WithCookies(w.cookies))
		return err
	})
	if err != nil {
		return fmt.Errorf("code: %w", err)
	}

	got, tries, err := w.exchange(ctx, code)
	if tries > 1 && client.CodeOf(err) == "invalid_grant" {
		w.lost++
		return nil
	}
	if err != nil {
		return fmt.Errorf("exchange of a new code: %w", err)
	}

	w.open[got.SessionID] = true
	if w.rounds%8 < 4 {
		return nil
	}

	// Somebody has copied the code: the session ends on every node before they are told.
	if _, _, err := w.exchange(ctx, code); client.CodeOf(err) != "invalid_grant" {
		return fmt.Errorf("the second use of a code is answered with %v", err)
	}

	delete(w.open, got.SessionID)
	w.revoked = append(w.revoked, got.AccessToken)
	return nil
}

// exchange sends a code until it is answered, and tells how often that was.
func (w *worker) exchange(ctx context.Context, code string) (got api.TokenResponse, tries int, err error) {
	err = w.try(ctx, "", func(ctx context.Context, c *client.Client) (err error) {
		tries++
		got, err = w.app.Exchange(ctx, c, code)
		return err
	})
	return got, tries, err
}

// noOther holds the state on disk against the sessions that the application was given.
func (w *worker) noOther(t *testing.T, r *store.Reader, user iam.ID) {
	t.Helper()
	for _, s := range r.SessionsOf(user, 1000) {
		if s.ClientID == w.app.ClientID && !w.open[s.ID.String()] {
			t.Errorf("%s: a code opened the session %s, which nobody was told of", w.name, s.ID)
		}
	}
}
