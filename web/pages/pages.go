// Package pages makes the HTML of the pages that people see: sign-in, consent, registration, their account, errors.
//
// A page is a struct such as SignIn. Write turns it into a complete document. The package knows neither HTTP nor the
// rules behind a page: its caller says what to show and where forms go. Keep requests and cookies out of this package.
//
// The ids of elements and the names of inputs are a public interface. Password managers, conformance suites and the
// tests of other people rely on them, so they never change. TestIDs lists them.
//
// After a change of a .templ file, run "make pages".
package pages

import (
	"context"
	"io"
	"strings"
	"time"

	"github.com/a-h/templ"
)

// Page is one of the structs of this package that Write accepts.
type Page interface {
	title(t *texts) string
	body(t *texts) templ.Component
}

// Frame is what surrounds a page.
type Frame struct {
	Language     *Language // nil = English
	Organisation string    // whose pages these are; "" = Keystone
	Logo         string    // address of an image; "" = Keystone's mark
	Theme        string    // address of a style sheet made by Theme; "" = Keystone's colours
	Help         string    // address of a page for people who need help; "" = none
	Privacy      string    // address of the privacy policy; "" = none

	// Languages are offered in the footer if there are at least two. The form that changes the language is sent with
	// GET, to Switch.Action and with the field ui_locales. An action's own query would be lost: use Switch.Hidden.
	Languages *Languages
	Switch    Form

	Reload string // replaces the form that this page answers in the browser's history; "" = none

	// SecretSeen is set if the page shows a new key, which Back must not bring back. It is the address of an image that
	// keeps the page out of the back/forward cache.
	SecretSeen string

	User string // the ID of the user who is signed in, which each form sends back in the field ShownTo; "" = nobody

	Resumed bool // the user has signed in again for a form of this page, which is yet to be sent

	Navigation  *Navigation // nil outside the account pages
	App, Return string      // an app for which the person came here, and the address that leads back; "" = none

	// Base is the path under which the server is reached, such as /auth. It is put before every address that begins with a slash.
	Base string

	// FeedDeadline is when a site stops signing in the center's people, if they are to be warned of it. FeedExpired says that it has passed.
	FeedDeadline time.Time
	FeedExpired  bool

	Sharing       Sharing
	SharedCookies SharedCookies
}

// Form holds the target of a form and its hidden fields.
type Form struct {
	Action string // path on this server
	Hidden []Field
}

// Field is a name and its value in a form.
type Field struct{ Name, Value string }

// ShownTo is the hidden field in which a form names the user to whom it was shown.
const ShownTo = "shown_to"

type userKey struct{}

func userOf(ctx context.Context) string {
	user, _ := ctx.Value(userKey{}).(string)
	return user
}

// Write writes a page as a complete HTML document.
func Write(w io.Writer, f Frame, p Page) error {
	if f.Language == nil {
		f.Language = Builtin().Choose()
	}
	if f.Organisation == "" {
		f.Organisation = "Keystone"
	}

	ctx := context.WithValue(context.Background(), sharingKey{}, f.Sharing)
	ctx = context.WithValue(ctx, userKey{}, f.User)

	page := layout(f, &f.Language.texts, p)
	if f.Base == "" {
		return page.Render(ctx, w)
	}

	var html strings.Builder
	if err := page.Render(ctx, &html); err != nil {
		return err
	}

	// Only attributes match, because a quotation mark is escaped in all text. So no template can forget the path.
	base := templ.EscapeString(f.Base) + "/"
	_, err := strings.NewReplacer(` href="/`, ` href="`+base, ` src="/`, ` src="`+base, ` action="/`, ` action="`+base).WriteString(w, html.String())
	return err
}

func (f Frame) feedNotice(t *texts) string {
	sentence := t.FeedNotice.Ending
	if f.FeedExpired {
		sentence = t.FeedNotice.Expired
	}
	return fill(sentence, "time", t.instant(f.FeedDeadline))
}
