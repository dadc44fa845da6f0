//go:build clusters

package admin

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/virtualtime"
)

func TestStateShowsThatKeysHaveLapsed(t *testing.T) {
	for _, c := range []struct {
		keysUntil time.Time
		lapsed    bool
	}{
		{time.Time{}, false},
		{time.Now().Add(time.Hour), false},
		{time.Now().Add(-time.Hour), true},
	} {
		state := userState(api.User{IsActive: true, Confirmation: &api.Confirmation{KeysUntil: c.keysUntil}})
		if strings.Contains(state, "keys stopped") != c.lapsed {
			t.Errorf("with keys until %v, the state is %q", c.keysUntil, state)
		}
	}
}

func TestPartsOutlastTheRateLimitAndShowProgress(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		requests := 0
		send := func(_ context.Context, _ string, r api.AccountsRequest) (part api.AccountsChanged, err error) {
			time.Sleep(10 * time.Second)
			if requests++; requests == 20 {
				return part, &client.Error{Status: http.StatusTooManyRequests, RetryAfter: time.Minute}
			}

			if len(r.After) < 39 {
				part.Next = r.After + "x"
			}
			part.Changed = 100
			return part, nil
		}

		var stderr strings.Builder
		cmd := new(cobra.Command)
		cmd.SetErr(&stderr)

		total, err := sendAllParts(t.Context(), cmd, send, "acme", api.AccountsRequest{})
		if err != nil || total.Changed != 4000 || strings.Count(stderr.String(), "so far") != 39 {
			t.Errorf("changed %d accounts: %v\n%s", total.Changed, err, &stderr)
		}
	})
}
