//go:build system

package browsers_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestReceiptNamesApplicationsThatWereNotTold(t *testing.T) {
	testcluster.InParallel(t)
	l, c := listen(t)
	ctx, operator := t.Context(), c.Followers()[0].Operator()
	apps := []*testcluster.Application{
		l.application(c, "shop"), l.application(c, "400"), l.application(c, "503"),
		testcluster.NewApplication(t, c, func(made *iam.Client) { made.ClientID = "deaf" }),
	}

	testcluster.RegisterSAML(t, c, api.SAML{}, true)
	testldap.NewApp(t, operator, "nas", api.ClientOptions{})

	for user, end := range map[string]func(string) (any, error){
		"locked":     func(user string) (any, error) { return operator.LockDownUser(ctx, user) },
		"offboarded": func(user string) (any, error) { return operator.OffboardUser(ctx, user) },
		"reset": func(user string) (any, error) {
			if _, err := operator.SetPassword(ctx, user, ""); err != nil {
				return nil, err
			}
			return operator.LockDownUser(ctx, user)
		},
	} {
		c.CreateUser(user)
		b := testcluster.NewBrowser(t, c)
		b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, "")).LogIn(user).Asserted(c)

		for _, app := range apps {
			app.Exchange(b.Open(app.Request()).Answered("code"))
		}

		got := statusesIn(t)(end(user))
		for clientID, want := range map[string]string{"503": "pending", "deaf": "unsupported", "nas": "unsupported", testcluster.Wiki: "unsupported"} {
			if got[clientID] != want {
				t.Errorf("%s: %s is %q, want %s", user, clientID, got[clientID], want)
			}
		}

		// On a slow machine, these two can still be pending.
		if (user != "reset" && got["400"] == "") || (got["shop"] != "" && got["shop"] != "pending") {
			t.Errorf("%s: %v", user, got)
		}
	}

	testwait.Poll(t, "the doctor doesn't name the applications", func() error {
		checkup, err := operator.Doctor(ctx)
		if err != nil {
			return err
		}

		named := map[string]string{}
		for _, f := range checkup.Findings {
			named[f.Code] = strings.Join(f.Subjects, "; ")
		}

		missed := named["logout_unconfirmed"]
		if named["logout_failing"] != "503" || strings.Contains(missed, "shop") || !strings.Contains(missed, "400 (locked, offboarded") || !strings.Contains(missed, "deaf (locked, offboarded, reset)") {
			return fmt.Errorf("%v", named)
		}
		return nil
	})

	for clientID, want := range map[string]string{"503": "pending", "deaf": "unsupported", "nas": "unsupported"} {
		if got := statusesIn(t)(operator.LockDownClient(ctx, clientID)); len(got) != 1 || got[clientID] != want {
			t.Errorf("the lock-down of %s: %v", clientID, got)
		}
	}
}

// statusesIn reads the field that all receipts share.
func statusesIn(t *testing.T) func(any, error) map[string]string {
	return func(receipt any, err error) map[string]string {
		t.Helper()
		var shared struct {
			Applications []api.UnconfirmedApplication `json:"unconfirmed_applications"`
		}
		if text, _ := json.Marshal(receipt); err != nil || json.Unmarshal(text, &shared) != nil {
			t.Fatalf("%s: %v", text, err)
		}

		statuses := map[string]string{}
		for _, a := range shared.Applications {
			statuses[a.ClientID] = a.Status
		}
		return statuses
	}
}

func TestSessionListsShowBrowsers(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	ctx, operator, shop := t.Context(), c.Leader().Operator(), testcluster.NewApplication(t, c, nil)
	c.CreateUser("alice")
	expect := func(byDefault, withAll int) []api.Session {
		t.Helper()
		own, err1 := operator.UserSessions(ctx, "alice")
		all, err2 := operator.AllSessions(ctx, "", "")
		ownFull, err3 := operator.UserSessionsAndBrowsers(ctx, "alice")
		allFull, err4 := operator.AllSessionsAndBrowsers(ctx, "alice", "")
		got := []int{len(own.Sessions), len(all.Sessions), len(ownFull.Sessions), len(allFull.Sessions)}
		if err := errors.Join(err1, err2, err3, err4); err != nil || !slices.Equal(got, []int{byDefault, byDefault, withAll, withAll}) {
			t.Fatalf("the lists have %v sessions, want %d and %d: %v", got, byDefault, withAll, err)
		}
		return ownFull.Sessions
	}

	b := testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/account").LogIn("alice")
	browser := expect(1, 1)[0]
	shop.Config.Scopes = []string{"openid"}
	shop.Exchange(b.Open(shop.Request()).Answered("code"))
	expect(1, 2)
	testcluster.Login(t, c.Leader(), "alice")
	expect(2, 3)

	if err := operator.EndSession(ctx, browser.ID); err != nil || !browser.Browser {
		t.Fatalf("%+v: %v", browser, err)
	}

	expect(1, 1)
	if b.Open(testcluster.Issuer + "/account").ShowsAccount() {
		t.Error("the browser is still signed in")
	}
}

func TestSessionsAndBrowsersArePagedTogether(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	ctx, operator := t.Context(), c.Leader().Operator()
	c.CreateUser("alice")
	c.CreateUser("boss", "admin")

	for _, inBrowser := range []bool{true, true, true, false, true, false, false} {
		if inBrowser {
			testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/account").LogIn("alice")
		} else {
			testcluster.Login(t, c.Leader(), "alice")
		}
	}

	token := testcluster.Login(t, c.Leader(), "boss").AccessToken
	whole, err := operator.AllSessionsAndBrowsers(ctx, "alice", "")
	if err != nil || len(whole.Sessions) != 7 {
		t.Fatalf("%+v, %v", whole, err)
	}

	for size := 1; size <= 4; size++ {
		var got []api.UserSession
		for after, more := "", true; more && len(got) <= len(whole.Sessions); {
			page := sessionPage(t, c.Leader(), token, fmt.Sprintf("browsers=all&search=alice&per_page=%d&after=%s", size, after))
			if len(page.Sessions) > size {
				t.Errorf("a page of %d has %d sessions", size, len(page.Sessions))
			}
			got, after, more = append(got, page.Sessions...), page.Next, page.Next != ""
		}

		if !slices.EqualFunc(got, whole.Sessions, func(a, b api.UserSession) bool { return a.ID == b.ID }) {
			t.Errorf("pages of %d: got %+v, want %+v", size, got, whole.Sessions)
		}
	}

	if done, err := operator.SignOutUser(ctx, "alice"); err != nil || done.SessionsTerminated != 3 || done.BrowsersSignedOut != 4 {
		t.Errorf("signing out: %+v, %v", done, err)
	}
}

func sessionPage(t *testing.T, n *testcluster.Node, token, query string) (page api.UserSessions) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, testcluster.Issuer+"/api/v1/admin/sessions?"+query, nil)
	if err != nil {
		t.Fatal(err)
	}

	r.Header.Set("Authorization", "Bearer "+token)
	answer, err := testcluster.OnlyNode(n).RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()

	if err := json.NewDecoder(answer.Body).Decode(&page); err != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v", query, answer.Status, err)
	}
	return page
}
