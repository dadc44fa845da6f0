// Package testbrowser is a browser without scripts, for tests of pages that have to work in one.
package testbrowser

import (
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

// Browser keeps cookies, follows redirects and links, and fills in forms. Each method fails the test if it cannot do what it is
// asked for.
type Browser struct {
	testing.TB
	HTTP *http.Client
	Page string   // the HTML that it shows
	At   *url.URL // where it is

	Status int // of the page

	sent url.Values // the form that the page answers; nil after a link or a redirect
}

// New returns a browser without cookies.
func New(t testing.TB) *Browser {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &Browser{TB: t, HTTP: &http.Client{Jar: jar}}
}

// Open opens an address.
func (b *Browser) Open(address string) *Browser {
	b.Helper()
	return b.send(http.MethodGet, address, nil)
}

func (b *Browser) send(method, address string, form url.Values) *Browser {
	b.Helper()
	request, err := http.NewRequestWithContext(b.Context(), method, address, strings.NewReader(form.Encode()))
	if err != nil {
		b.Fatal(err)
	}

	request.Header.Set("Accept", "text/html")
	if form != nil {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}

	answer, err := b.HTTP.Do(request)
	if err != nil {
		b.Fatal(err)
	}
	defer answer.Body.Close()

	text, err := io.ReadAll(answer.Body)
	if err != nil {
		b.Fatal(err)
	}

	b.Page, b.At = string(text), answer.Request.URL
	b.Status = answer.StatusCode
	if b.sent = nil; answer.Request.Method == http.MethodPost {
		b.sent = form
	}
	return b
}

// KeepsForm tells whether the page is the answer to a form, which Reload would send again.
func (b *Browser) KeepsForm() bool { return b.sent != nil }

// Reload asks for the page again. If the page is the answer to a form, it sends the form again.
func (b *Browser) Reload() *Browser {
	b.Helper()
	if b.sent == nil {
		return b.Open(b.At.String())
	}
	return b.send(http.MethodPost, b.At.String(), b.sent)
}

// Follow opens a link of the page, by its id.
func (b *Browser) Follow(id string) *Browser {
	b.Helper()
	found := regexp.MustCompile(`<a id="` + id + `" href="([^"]*)"`).FindStringSubmatch(b.Page)
	if found == nil {
		b.Fatalf("%s has no link %s:\n%s", b.At, id, b.Page)
	}
	return b.Open(b.address(found[1]))
}

// address is where an attribute of the page leads.
func (b *Browser) address(attribute string) string {
	b.Helper()
	to, err := b.At.Parse(html.UnescapeString(attribute))
	if err != nil {
		b.Fatal(err)
	}
	return to.String()
}

var (
	postForm    = regexp.MustCompile(`(?s)<form[^>]* method="post".*?</form>`)
	formAction  = regexp.MustCompile(` action="([^"]*)"`)
	tag         = regexp.MustCompile(`<[^>]*>`)
	hiddenField = regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)"`)
)

// Submit sends the first form that contains the text mark, such as the id of a button, with what a person enters, given as names and
// values.
func (b *Browser) Submit(mark string, entered ...string) *Browser {
	b.Helper()
	for _, form := range postForm.FindAllString(b.Page, -1) {
		if !strings.Contains(form, mark) {
			continue
		}

		values := url.Values{}
		for _, field := range hiddenField.FindAllStringSubmatch(form, -1) {
			values.Set(html.UnescapeString(field[1]), html.UnescapeString(field[2]))
		}

		for i := 0; i < len(entered); i += 2 {
			values.Set(entered[i], entered[i+1])
		}
		return b.send(http.MethodPost, b.address(formAction.FindStringSubmatch(form)[1]), values)
	}

	b.Fatalf("%s has no form with %s:\n%s", b.At, mark, b.Page)
	return b
}

// Shows fails the test if the page lacks a text.
func (b *Browser) Shows(text string) *Browser {
	b.Helper()
	if !strings.Contains(b.Page, text) {
		b.Fatalf("%s does not show %q:\n%s", b.At, text, b.Page)
	}
	return b
}

// Text is the page without its tags.
func (b *Browser) Text() string { return tag.ReplaceAllString(b.Page, "") }
