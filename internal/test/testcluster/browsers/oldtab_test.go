//go:build system

package browsers_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const otherUserText = "Somebody else has signed in with this browser"

// openTab opens a page in another tab, which has the same cookies.
func openTab(b *testcluster.Browser, path string) *testcluster.Browser {
	tab := *b.Browser
	return (&testcluster.Browser{Browser: &tab}).Open(testcluster.Issuer + path)
}

func switchUser(b *testcluster.Browser, name string) {
	openTab(b, "/login?other=1").LogIn(name).Shows(`id="nav-sign-out"`)
}

// postFromTab sends a form with the headers of a real browser, and returns the status.
func postFromTab(b *testcluster.Browser, path string, form url.Values, headers ...string) int {
	b.Helper()
	request, err := http.NewRequestWithContext(b.Context(), http.MethodPost, testcluster.Issuer+path, strings.NewReader(form.Encode()))
	if err != nil {
		b.Fatal(err)
	}

	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Sec-Fetch-Site", "same-origin")
	if len(headers) > 0 {
		request.Header.Set(headers[0], headers[1])
	}

	answer, err := b.HTTP.Do(request)
	if err != nil {
		b.Fatal(err)
	}
	defer answer.Body.Close()
	return answer.StatusCode
}

func TestOldTabActsOnlyForItsUser(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	alice := c.CreateUser("alice", "user", "admin")
	bob := c.CreateUser("bob", "user", "admin")

	b := testcluster.NewBrowser(t, c)
	switchUser(b, "alice")
	data := openTab(b, hosted.PathData)
	profile := openTab(b, hosted.PathProfile)
	laterProfile := openTab(b, hosted.PathProfile)
	signOut := openTab(b, hosted.PathSignOut)
	signIn := openTab(b, "/login?other=1")

	switchUser(b, "bob")
	data.Submit("confirm", "1").Shows(otherUserText)
	profile.Submit("first_name", "Alice").Shows(otherUserText)
	signOut.Submit("answer", "confirm").Shows(otherUserText)

	for _, path := range []string{
		hosted.PathAccount, hosted.PathApp, hosted.PathPassword, hosted.PathCodes, hosted.PathAPIKeys, hosted.PathDevicePasswords,
		hosted.PathWiFi, hosted.PathAppleProfile, hosted.PathSSH, hosted.PathGroups, hosted.PathRequest, hosted.PathSites,
		hosted.PathSharedComputer, hosted.PathConsent, hosted.PathChoose, hosted.PathFactor, hosted.PathStep, hosted.PathJoin,
		hosted.PathJoinSignedIn, "/login/with/acme",
	} {
		form := url.Values{"shown_to": {alice.ID}, "token": {"invitation"}, "link": {"1"}}
		if status := postFromTab(b, path, form); status != http.StatusConflict {
			t.Errorf("%s answers alice's form with %d while bob is signed in", path, status)
		}
	}

	for user, want := range map[string]int{alice.ID: http.StatusConflict, bob.ID: http.StatusOK, "": http.StatusOK} {
		if status := postFromTab(b, "/session/token", nil, "Keystone-Shown-To", user); status != want {
			t.Errorf("a console tab of %q gets %d, want %d", user, status, want)
		}
	}

	if status := postFromTab(b, hosted.PathData, url.Values{"confirm": {"1"}}); status != http.StatusBadRequest {
		t.Errorf("a tab of the previous release gets %d", status)
	}
	if page := openTab(b, hosted.PathProfile).Shows(bob.ID).Page; strings.Contains(page, "Alice") {
		t.Errorf("bob's profile has changed:\n%s", page)
	}

	// The sign-in form works for anybody, and alice's tabs work again in her new session.
	signIn.LogIn("alice").Shows(`id="nav-sign-out"`)
	laterProfile.Submit("first_name", "Alicia", "email", alice.Email)
	openTab(b, hosted.PathProfile).Shows(alice.ID).Shows("Alicia")
}
