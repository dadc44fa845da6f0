//go:build system

package browsers_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// front is a site whose requests go to another node each time. It returns its address.
func front(t *testing.T, change ...func(*node.Config)) (string, *testcluster.Cluster) {
	t.Helper()
	return frontBehind(t, func(proxy http.Handler) http.Handler { return proxy }, change...)
}

// frontBehind is front with a handler that sees each request first.
func frontBehind(
	t *testing.T, wrap func(http.Handler) http.Handler, change ...func(*node.Config),
) (string, *testcluster.Cluster) {
	t.Helper()
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", "keystone" }}
	server := httptest.NewUnstartedServer(wrap(testcluster.WholeRequests(proxy)))
	at, err := url.Parse("http://" + server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}

	address := "http://localhost:" + at.Port()
	c := testcluster.StartProvider(t, append([]func(*node.Config){func(c *node.Config) { c.Settings.URL = address }}, change...)...)
	proxy.Transport = testcluster.RoundRobin(c)
	server.Start()
	t.Cleanup(server.Close)
	return address, c
}

// phone is an authenticator that is part of the device and copies its passkeys to others; key is one that is plugged in.
var (
	phone = testbrowser.Authenticator{
		Protocol:       "ctap2",
		Transport:      "internal",
		ResidentKeys:   true,
		VerifiesUsers:  true,
		Verified:       true,
		Consents:       true,
		BackupEligible: true,
		BackedUp:       true,
	}
	key = testbrowser.Authenticator{
		Protocol:      "ctap2",
		Transport:     "usb",
		ResidentKeys:  true,
		VerifiesUsers: true,
		Verified:      true,
		Consents:      true,
	}
)

// likeOldSafari removes the functions that Safari lacks before version 18.4.
const likeOldSafari = `delete PublicKeyCredential.parseCreationOptionsFromJSON;
	delete PublicKeyCredential.parseRequestOptionsFromJSON;
	delete PublicKeyCredential.prototype.toJSON;`

// TestPasskeys: people add one, and log in with it without a name, each request on another node.
func TestPasskeys(t *testing.T) {
	testcluster.InParallel(t)
	b := testbrowser.NewChromium(t)
	b.RunOnEachPage(likeOldSafari)
	site, c := front(t)
	account := site + "/account"
	for name, profile := range map[string]testbrowser.Authenticator{"platform": phone, "roaming": key} {
		t.Log(name)
		c.CreateUser(name)
		device := b.Plug(profile)
		password := func() {
			b.Open(site+"/login").Type("#username", name).Type("#password", testcluster.Password).Click("#login-submit")
		}
		use := func(button string) { // browsers offer by themselves what is on the device
			if profile == key {
				b.Click(button)
			}
			b.Arrives(account)
		}
		password()
		b.Arrives(account).Click("#passkey-add").Shows("#recovery-codes").Click("#factor-continue").Arrives(account)
		b.Click("#passkey-add").Shows("#fault")
		if !strings.Contains(b.Source(), "already has a passkey") {
			t.Errorf("a second passkey on one device:\n%s", b.Source())
		}

		b.Verify(device, false) // neither the browser's offer nor the button gets anybody in
		b.Forget().Open(site + "/login").Click("#login-passkey").Shows("#login-passkey")
		password()
		b.Arrives(site + "/login/factor")
		b.Verify(device, true)
		b.Click("#factor-passkey").Arrives(account)
		b.Forget().Open(site + "/login")
		use("#login-passkey")
		if !strings.Contains(b.Source(), name+"@example.org") || !strings.Contains(b.Source(), "Last used") {
			t.Errorf("the account page does not tell of the login:\n%s", b.Source())
		}

		b.Click("[data-asks=remove-passkey]").Click("[name=remove-passkey]").Shows("#changed")
		b.Forget().Open(site + "/login")
		if profile == key {
			b.Click("#login-passkey")
		}
		b.Shows("#fault")
		if !strings.Contains(b.Source(), "belong to an account here") {
			t.Errorf("a passkey that was removed:\n%s", b.Source())
		}
		if left := b.Passkeys(device); left != 1 { // Keystone can't tell it from a passkey of the server that it has replaced
			t.Errorf("the device has %d passkeys after Keystone has refused its only one", left)
		}
		b.Unplug(device)
		b.Forget()
	}

	needSecondFactor(t, c) // who has none sets up a passkey to log in, and is in
	c.CreateUser("newcomer")
	b.Plug(key)
	b.Open(site+"/login").Type("#username", "newcomer").Type("#password", testcluster.Password).Click("#login-submit").Arrives(site + "/login/factor")
	b.Click("#passkey-add").Shows("#recovery-codes").Click("#factor-continue").Arrives(account).Shows("[data-asks=remove-passkey]")
}

// needSecondFactor has everybody need a second factor.
func needSecondFactor(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	required := string(iam.PolicyRequired)
	if _, err := c.Nodes[0].Operator().ChangeSettings(t.Context(), map[string]*string{"KEYSTONE_SECOND_FACTOR": &required}); err != nil {
		t.Fatal(err)
	}
}

// TestPasskeyAnswersAreGoodOnce, whatever nodes get them, and only in the browser that asked.
func TestPasskeyAnswersAreGoodOnce(t *testing.T) {
	testcluster.InParallel(t)
	b := testbrowser.NewChromium(t)
	site, c := front(t)
	c.CreateUser("ann")
	b.Plug(key)
	b.Open(site+"/login").Type("#username", "ann").Type("#password", testcluster.Password).Click("#login-submit").Arrives(site + "/account")
	b.Click("#passkey-add").Shows("#recovery-codes")
	b.Forget().Open(site + "/login")
	answer, visit := "", b.Cookie("keystone-visit")
	b.Run(`const options = JSON.parse(document.getElementById("login-passkey").dataset.options);
		const publicKey = PublicKeyCredential.parseRequestOptionsFromJSON(options);
		return navigator.credentials.get({publicKey}).then((credential) => JSON.stringify(credential));`, &answer)
	signsIn := func(n *testcluster.Node, visit string) bool {
		form := url.Values{"passkey": {answer}}
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+n.Config().HTTP+"/login", strings.NewReader(form.Encode()))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		request.Header.Set("Cookie", "keystone-visit="+visit)
		reply, err := http.DefaultTransport.RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		reply.Body.Close()
		return slices.ContainsFunc(reply.Cookies(), func(c *http.Cookie) bool { return c.Name == "keystone" })
	}

	if signsIn(c.Nodes[0], "somebody-else-s-browser") {
		t.Error("the answer works in another browser")
	}
	var all sync.WaitGroup
	var in atomic.Int32
	for i := range 12 {
		all.Go(func() {
			if signsIn(c.Nodes[i%3], visit) {
				in.Add(1)
			}
		})
	}
	all.Wait()
	if in.Load() != 1 {
		t.Errorf("one answer, sent to all nodes at once, opened %d sessions", in.Load())
	}
}

// TestApplicationsAddPasskeys: a page of an application has one made, with the token of whoever is logged in.
func TestApplicationsAddPasskeys(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	c.CreateUser("ann")
	tokens := testcluster.Login(t, c.Nodes[0], "ann")
	node := func(i int) *client.Client { return c.Nodes[i].Client().WithToken(tokens.AccessToken) }
	options, err := node(0).PasskeyOptions(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	request, err := json.Marshal(options.PublicKey)
	if err != nil {
		t.Fatal(err)
	}

	answer, err := (&softkey.Key{Origin: "http://localhost:3000", Verified: true}).Create(request)
	if err != nil {
		t.Fatal(err)
	}

	r := api.NewPasskeyRequest{Name: "Phone"}
	if err := json.Unmarshal(answer, &r.Credential); err != nil {
		t.Fatal(err)
	}

	added, err := node(1).AddPasskey(t.Context(), r)
	if err != nil || added.Factor.Kind != "passkey" || added.Factor.Name != "Phone" || len(added.RecoveryCodes) == 0 {
		t.Errorf("added was %+v, %v", added, err)
	}
	if _, err := node(2).AddPasskey(t.Context(), r); client.CodeOf(err) != "conflict" {
		t.Errorf("the same passkey again: %v", err)
	}
	if _, err := c.Nodes[2].Client().Login(t.Context(), api.TokenRequest{Username: "ann", Password: testcluster.Password}); client.CodeOf(err) != "second_factor_required" {
		t.Errorf("a password alone: %v", err)
	}
}
