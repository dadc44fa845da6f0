package testbrowser

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/need"
)

// Chromium is a real browser, for what needs scripts. It is driven by WebDriver. Each method fails the test if it cannot do what it
// is asked for.
type Chromium struct {
	testing.TB
	session string // address of the WebDriver session
}

// patience is how long a page may take to show something.
const patience = 20 * time.Second

// NewChromium starts Chromium without a window, and skips the test where it is not installed.
func NewChromium(t testing.TB, args ...string) *Chromium {
	t.Helper()
	driver := need.Program(t, "chromedriver")
	need.SteadyNetwork(t)
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	port := listener.Addr().(*net.TCPAddr).Port
	listener.Close()

	// The context of the test ends before its cleanups run, and without the driver nobody would end the browser.
	process := exec.CommandContext(context.WithoutCancel(t.Context()), driver, "--port="+strconv.Itoa(port))
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		_ = process.Process.Kill()
		_ = process.Wait()
	})

	b := &Chromium{TB: t, session: fmt.Sprintf("http://127.0.0.1:%d", port)}
	b.until("chromedriver starts", func() bool {
		answer, err := http.Get(b.session + "/status")
		if err == nil {
			answer.Body.Close()
		}
		return err == nil
	})

	args = append([]string{"--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--disable-background-networking", "--disable-component-update"}, args...)
	options := map[string]any{"args": args}
	capabilities := map[string]any{"alwaysMatch": map[string]any{
		"browserName":                    "chrome",
		"webauthn:virtualAuthenticators": true,
		"goog:chromeOptions":             options,
	}}

	var made struct {
		SessionID string `json:"sessionId"`
	}

	b.call(http.MethodPost, "/session", map[string]any{"capabilities": capabilities}, &made)
	b.session += "/session/" + made.SessionID
	t.Cleanup(func() {
		request, err := http.NewRequest(http.MethodDelete, b.session, http.NoBody)
		if err == nil {
			if answer, err := http.DefaultClient.Do(request); err == nil {
				answer.Body.Close()
			}
		}
	})
	return b
}

// call sends a command of WebDriver.
func (b *Chromium) call(method, path string, in, out any) {
	b.Helper()
	if err := b.try(method, path, in, out); err != nil {
		b.Fatal(err)
	}
}

func (b *Chromium) try(method, path string, in, out any) error {
	var body io.Reader = http.NoBody
	if method == http.MethodPost {
		if in == nil {
			in = struct{}{}
		}

		text, err := json.Marshal(in)
		if err != nil {
			return err
		}

		body = bytes.NewReader(text)
	}

	request, err := http.NewRequestWithContext(b.Context(), method, b.session+path, body)
	if err != nil {
		return err
	}

	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()

	text, err := io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: %s", method, path, text)
	}
	if out == nil {
		return nil
	}

	return json.Unmarshal(text, &struct {
		Value any `json:"value"`
	}{out})
}

func (b *Chromium) until(what string, done func() bool) {
	b.Helper()
	for end := time.Now().Add(patience); !done(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			b.Fatalf("%s: not within %s. The browser is at %s:\n%s", what, patience, b.At(), b.Source())
		}
	}
}

// Open opens an address.
func (b *Chromium) Open(address string) *Chromium {
	b.Helper()
	b.call(http.MethodPost, "/url", map[string]string{"url": address}, nil)
	return b
}

// Back presses the Back button.
func (b *Chromium) Back() *Chromium {
	b.Helper()
	b.call(http.MethodPost, "/back", nil, nil)
	return b
}

// At is the address that the browser shows.
func (b *Chromium) At() (address string) {
	_ = b.try(http.MethodGet, "/url", nil, &address)
	return address
}

// Source is the HTML of the page.
func (b *Chromium) Source() (text string) {
	_ = b.try(http.MethodGet, "/source", nil, &text)
	return text
}

// Run runs the body of a script's function in the page, and stores what it returns, or what the promise that it returns becomes.
func (b *Chromium) Run(script string, out any, args ...any) {
	b.Helper()
	b.call(http.MethodPost, "/execute/sync", map[string]any{"script": script, "args": append([]any{}, args...)}, out)
}

// RunOnEachPage runs a script before the scripts of every page that opens from now on.
func (b *Chromium) RunOnEachPage(script string) {
	b.Helper()
	command := map[string]any{"cmd": "Page.addScriptToEvaluateOnNewDocument", "params": map[string]any{"source": script}}
	b.call(http.MethodPost, "/goog/cdp/execute", command, nil)
}

// TurnOffScripts keeps the pages of the present tab from running scripts.
func (b *Chromium) TurnOffScripts() *Chromium {
	b.Helper()
	command := map[string]any{"cmd": "Emulation.setScriptExecutionDisabled", "params": map[string]any{"value": true}}
	b.call(http.MethodPost, "/goog/cdp/execute", command, nil)
	return b
}

// InAnotherTab opens a tab, takes the steps in it, and returns to the present one.
func (b *Chromium) InAnotherTab(steps func()) {
	b.Helper()
	var present string
	var other struct{ Handle string }
	b.call(http.MethodGet, "/window", nil, &present)
	b.call(http.MethodPost, "/window/new", nil, &other)

	b.call(http.MethodPost, "/window", map[string]string{"handle": other.Handle}, nil)
	steps()
	b.call(http.MethodPost, "/window", map[string]string{"handle": present}, nil)
}

// element waits for an element that people can see, and returns the path of its commands.
func (b *Chromium) element(selector string) (path string) {
	b.Helper()
	b.until("the page shows "+selector, func() bool {
		var found map[string]string
		if b.try(http.MethodPost, "/element", map[string]string{"using": "css selector", "value": selector}, &found) != nil {
			return false
		}

		for _, id := range found {
			path = "/element/" + id
		}

		shown := false
		return b.try(http.MethodGet, path+"/displayed", nil, &shown) == nil && shown
	})
	return path
}

// Click uses the button or link that a CSS selector names.
func (b *Chromium) Click(selector string) *Chromium {
	b.Helper()
	b.call(http.MethodPost, b.element(selector)+"/click", nil, nil)
	return b
}

// Type enters a text into an empty field.
func (b *Chromium) Type(selector, text string) *Chromium {
	b.Helper()
	b.call(http.MethodPost, b.element(selector)+"/value", map[string]string{"text": text}, nil)
	return b
}

// Shows waits until the page has an element that people can see.
func (b *Chromium) Shows(selector string) *Chromium {
	b.Helper()
	b.element(selector)
	return b
}

// Arrives waits until the browser is at an address with that beginning.
func (b *Chromium) Arrives(prefix string) *Chromium {
	b.Helper()
	b.until("the browser gets to "+prefix, func() bool { return strings.HasPrefix(b.At(), prefix) })
	return b
}

// Forget removes all cookies of the page's site.
func (b *Chromium) Forget() *Chromium {
	b.Helper()
	b.call(http.MethodDelete, "/cookie", nil, nil)
	return b
}

// Drop removes one cookie of the page's site.
func (b *Chromium) Drop(cookie string) *Chromium {
	b.Helper()
	b.call(http.MethodDelete, "/cookie/"+cookie, nil, nil)
	return b
}

// Cookie is the value of a cookie of the page's site.
func (b *Chromium) Cookie(name string) string {
	b.Helper()
	var cookie struct{ Value string }
	b.call(http.MethodGet, "/cookie/"+name, nil, &cookie)
	return cookie.Value
}

// Authenticator is a virtual one, which keeps passkeys (WebAuthn Level 3 §11). The zero value is a security key without a PIN.
type Authenticator struct {
	Protocol       string `json:"protocol"`  // ctap2, or ctap1/u2f
	Transport      string `json:"transport"` // internal, usb, …
	ResidentKeys   bool   `json:"hasResidentKey"`
	VerifiesUsers  bool   `json:"hasUserVerification"`
	Verified       bool   `json:"isUserVerified"`
	Consents       bool   `json:"isUserConsenting"`
	BackupEligible bool   `json:"defaultBackupEligibility"`
	BackedUp       bool   `json:"defaultBackupState"`
}

// Plug adds an authenticator to the browser, and returns its id.
func (b *Chromium) Plug(a Authenticator) (id string) {
	b.Helper()
	b.call(http.MethodPost, "/webauthn/authenticator", a, &id)
	return id
}

// Unplug removes it with all its passkeys.
func (b *Chromium) Unplug(id string) {
	b.Helper()
	b.call(http.MethodDelete, "/webauthn/authenticator/"+id, nil, nil)
}

// Verify says whether the authenticator recognises its user from now on.
func (b *Chromium) Verify(id string, verified bool) {
	b.Helper()
	b.call(http.MethodPost, "/webauthn/authenticator/"+id+"/uv", map[string]bool{"isUserVerified": verified}, nil)
}

// Passkeys counts those that an authenticator keeps.
func (b *Chromium) Passkeys(id string) int {
	b.Helper()
	var all []any
	b.call(http.MethodGet, "/webauthn/authenticator/"+id+"/credentials", nil, &all)
	return len(all)
}
