package httpapi_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestRefusedProfileKeepsItsChoices(t *testing.T) {
	_, mail := withMail(t)
	s := newStack(t, mail)

	page := logInAs(s.tab(nil).Open(ownSite+"/account"), "alice", password).Open(ownSite + "/account/profile")
	languages := strings.Count(page.Page, "<option")

	page.Submit(`id="profile-submit"`, "locale", "ja", "email", s.user1("bob").Email, "current_password", password).
		Shows(`value="ja" selected`).
		Shows(`id="email-`)
	if got := strings.Count(page.Page, "<option"); got != languages {
		t.Errorf("%d of %d languages are left", got, languages)
	}
}

func TestAccessRequestFromStartToEnd(t *testing.T) {
	s := newTrading(t, `"description":""`)
	bob := logInAs(s.tab(nil).Open(ownSite+"/account"), "bob", password)
	download := func() string {
		return bob.Open(ownSite+"/account/data").Submit(`id="data-download"`, "download", "1").Page
	}

	for _, group := range []string{"Desk", "Traders"} {
		bob.Open(ownSite+"/account/request").
			Submit(`id="request-submit"`, "wanted", group, "reason", strings.Repeat("x", 5000)).
			Shows(`value="` + group + `" selected`)
	}

	bob.Submit(`id="request-submit"`, "wanted", "Traders", "reason", "New desk")
	if data := download(); !strings.Contains(data, `"reason": "New desk"`) {
		t.Errorf("the download lacks the request: %s", data)
	}

	logInAs(s.tab(nil).Open(ownSite+"/account"), "alice", password).
		Open(ownSite+"/account/groups").Submit(`id="approve-`, "answer", "allow", "for", "7d")
	bob.Open(ownSite + "/account").Shows("was approved").Shows("Traders (until ")
	if data := download(); !strings.Contains(data, `"name": "Traders"`) {
		t.Errorf("the download lacks the group: %s", data)
	}

	s.operate(patch("/admin/groups/Traders/members", `{"remove":["bob"]}`))
	if strings.Contains(bob.Open(ownSite+"/account").Page, "was approved") {
		t.Error("the approval outlasts the membership")
	}
}

func TestLinkInAnotherBrowserDoesNotBlameCookies(t *testing.T) {
	mails, mail := withMail(t)
	s := newStack(t, mail)
	s.tab(nil).Open(ownSite+"/login").Follow("login-forgot").Submit(`name="email"`, "email", "bob@example.com")

	link := ownSite + "/reset-password?token=" + mails.tokenTo(t, "bob@example.com", resetSubject, 1)
	other := s.tab(nil).Open(link)
	other.HTTP.Transport = withReferer{other.HTTP.Transport, func() string { return other.At.String() }}

	other.Submit(`name="password"`, "password", password+"2").Follow("done-login").Shows(`id="login-submit"`)
	if strings.Contains(other.Page, "needs cookies") {
		t.Error("the sign-in page says that the browser keeps no cookies")
	}
}

// withReferer sends the headers with which a browser follows a link or submits a form.
type withReferer struct {
	http.RoundTripper
	page func() string
}

func (w withReferer) RoundTrip(r *http.Request) (*http.Response, error) {
	r.Header.Set("Referer", w.page())
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	return w.RoundTripper.RoundTrip(r)
}
