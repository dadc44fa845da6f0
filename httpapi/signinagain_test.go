package httpapi_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
)

// TestFormsResumeAfterSignIn sends each form when the sign-in has become too old for it.
func TestFormsResumeAfterSignIn(t *testing.T) {
	later := new(atomic.Int64)
	_, mail := withMail(t)
	s := newStack(t, mail, func(c *httpapi.Config) {
		c.Login.Now = func() iam.Time { return iam.Now().Add(time.Duration(later.Load())) }
	})
	b := logInAs(s.tab(anyApplication).Open(ownSite+"/login"), "alice", password)

	const everywhere, id = "everywhere", "0190f3a2-7c1e-7000-8000-000000000001"
	for _, c := range []struct {
		page, form string
		entered    []string
	}{
		{"/account", everywhere, []string{"passkey", "{}", "name", "Phone"}},
		{"/account", everywhere, []string{"remove-passkey", id}},
		{"/account", everywhere, []string{"rename-factor", id, "passkey-name", "Tablet"}},
		{"/account", everywhere, []string{"remove-factor", id}},
		{"/account", everywhere, []string{"new-codes", "1"}},
		{"/account/authenticator-app", "factor-submit", []string{"code", "123456"}},
		{"/account/codes?by=email", "factor-send", []string{"send", "1"}},
		{"/account/api-keys", `name="days"`, []string{"name", "Script"}},
		{"/account/ssh", `name="public_key"`, []string{"public_key", "ssh-ed25519 AAAA"}},
		{"/account/data", `name="download"`, []string{"download", "1"}},
	} {
		b.Open(ownSite + c.page)
		later.Store(int64(11 * time.Minute))
		b.Submit(c.form, c.entered...)
		later.Store(0)

		logInAs(b, "alice", password).Shows(`id="resumed"`)
		if !strings.HasPrefix(b.At.RequestURI(), c.page) {
			t.Errorf("the form %v of %s resumes at %s", c.entered, c.page, b.At)
		}
	}
}
