//go:build system

package browsers_test

import (
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// own is what differs between any two answers.
var own = regexp.MustCompile(`data-options="[^"]*"|"(timestamp|request_id)":"[^"]*"|(?m)^(Date|X-Request-Id|Keystone-Index|Set-Cookie|Content-Length): .*$`)

// TestAnswersDoNotTellOfFactors: without the right password, an account with a second factor looks like one without, and like a name
// that nobody has.
func TestAnswersDoNotTellOfFactors(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t, func(c *node.Config) { c.Settings.Lockout = iam.LockoutRule{Minutes: 15} })
	c.CreateUser("with-key")
	c.CreateUser("with-out")
	testcluster.AddPasskey(t, c, "with-key")
	send := func(path string, form url.Values) string {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, testcluster.Issuer+path, strings.NewReader(form.Encode()))
		if err != nil {
			t.Fatal(err)
		}

		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		answer, err := testcluster.RoundRobin(c).RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()

		body, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}

		var text strings.Builder
		text.WriteString(answer.Status + "\n")

		if err := answer.Header.Write(&text); err != nil {
			t.Fatal(err)
		}

		text.Write(body)
		return own.ReplaceAllString(strings.ReplaceAll(text.String(), "\r", ""), "")
	}
	for _, door := range []struct {
		path string
		form url.Values
	}{
		{"/api/v1/auth/token", url.Values{"password": {"Wrong-Password-1"}}},
		{"/api/v1/auth/token", url.Values{"password": {"Wrong-Password-1"}, "otp": {"123456"}}},
		{"/oauth2/token", url.Values{"grant_type": {"password"}, "password": {"Wrong-Password-1"}}},
		{"/login", url.Values{"password": {"Wrong-Password-1"}}},
		{"/login", url.Values{}},
		{"/login/factor", url.Values{"code": {"123456"}}},
	} {
		answers := map[string]bool{}
		for _, name := range []string{"with-key", "with-out", "nobodyy!"} { // of the same length
			form := maps.Clone(door.form)
			form.Set("username", name)
			answers[strings.ReplaceAll(send(door.path, form), name, "")] = true
		}

		if len(answers) != 1 {
			t.Errorf("%s with %v answers in %d ways:\n%s", door.path, door.form, len(answers), strings.Join(slices.Collect(maps.Keys(answers)), "\n----\n"))
		}
	}
}
