//go:build clusters

package admin

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

// TestEachPart: a part that the rate limit has refused is asked for again, and Ctrl-C waits for the part that is on its way.
func TestEachPart(t *testing.T) {
	interrupted := make(chan struct{})
	s := siteCall{cmd: new(cobra.Command), interrupted: interrupted}
	s.cmd.SetContext(t.Context())
	s.cmd.SetErr(io.Discard)
	var asked []string
	err := s.eachPart(func(ctx context.Context, cursor string) (*string, error) {
		switch asked = append(asked, cursor); len(asked) {
		case 2:
			return nil, &client.Error{Status: http.StatusTooManyRequests, RetryAfter: time.Millisecond}
		case 4:
			close(interrupted)
		}
		return new(cursor + "x"), ctx.Err()
	})
	if want := []string{"", "x", "x", "xx"}; err == nil || err.Error() != "interrupted" || !slices.Equal(asked, want) {
		t.Errorf("it asked for %q and ended with %v, want %q", asked, err, want)
	}
}

func TestReviewGivesNoEarlyAllClear(t *testing.T) {
	for want, review := range map[string]api.SiteReview{
		"whom they blocked: ship7": {UnreportedSites: []string{"ship7"}},
		"--lift USER":              {People: []api.ReviewedPerson{{Username: "olga"}}},
	} {
		var said strings.Builder
		s := siteCall{cmd: new(cobra.Command)}
		s.cmd.SetErr(&said)
		if s.sayReviewSteps(review); !strings.Contains(said.String(), want) || strings.Contains(said.String(), "no users to review") {
			t.Errorf("%+v: %s", review, &said)
		}
	}
}

// TestSafeName: a node that is asked for a file does not choose where it goes.
func TestSafeName(t *testing.T) {
	for suggested, want := range map[string]string{
		"ship7-20300101T000000Z.feed": "ship7-20300101T000000Z.feed",
		"../../ship7.feed":            "ship7.feed",
		`C:\Users\ship7.feed`:         "ship7.feed",
		"keystone.yaml":               "site.feed",
		".hidden.feed":                "site.feed",
		"-o.feed":                     "site.feed",
		"a\nb.feed":                   "site.feed",
		"..":                          "site.feed",
		"":                            "site.feed",
	} {
		if got := feedFile.safeName(suggested); got != want {
			t.Errorf("%q becomes %q, want %q", suggested, got, want)
		}
	}
}

// FuzzFeedAge: what is read is within the limits, and is read again as it is shown.
func FuzzFeedAge(f *testing.F) {
	for _, text := range []string{"14d", "36h", "90m", "365d", "366d", "59m", "-1d", "1.5d", "d", "65535d", "14"} {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		seconds, err := parseFeedAge(text)
		if err != nil || text == "" {
			return
		}
		if again, err := parseFeedAge(shownFeedAge(seconds)); err != nil || again != seconds || seconds < 3600 || seconds > 365*86400 {
			t.Errorf("%q is %d seconds, and then %d, %v", text, seconds, again, err)
		}
	})
}
