package pages

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// APIKeyRefused means that a key was not created, because of its name or because permissions have changed since the
// form was shown.
const APIKeyRefused Code = "api_key_refused"

// APIKeys lists somebody's API keys. It sends revoke-key, or name, days, application and any number of scope.
type APIKeys struct {
	Form    Form
	All     []APIKey
	Now     time.Time
	Secret  string // of the key that was just made
	Revoked bool   // a key was just revoked
	Back    string
	Faults  []Fault

	Closed       bool   // no further key can be made
	SignIn       string // where to sign in again before a key can be created; "" = not needed
	Scopes       []Scope
	APIs         []Field // names and client_ids
	Applications []Field
	Entered      NewAPIKey
}

// NewAPIKey is the form for a key, as it was entered.
type NewAPIKey struct {
	Name, Days, Application string
	Scopes                  []string
}

func (k NewAPIKey) lasts(days int) bool { return strconv.Itoa(days) == cmp.Or(k.Days, "90") }

// choices puts the APIs first, so that the form's default is a key that works: no API accepts a key that is not for it.
func (p APIKeys) choices(t *texts) []Field {
	return slices.Concat(p.APIs, []Field{{Name: t.APIKeys.NoApplication}}, p.Applications)
}

func (p APIKeys) choiceLabel(t *texts) string {
	if len(p.APIs) > 0 {
		return t.APIKeys.APIOrApplication
	}
	return t.APIKeys.Application
}

// hasChosen is false in a new form, in which the browser selects the first choice.
func (k NewAPIKey) hasChosen(choice Field) bool { return k.Days != "" && k.Application == choice.Value }

// APIKey is a key without its secret.
type APIKey struct {
	ID, Name, Application string
	Scopes                []string
	Expires, Used         time.Time // Used is zero if the key was never used
	Suspended             bool
	Provider              string // the title of the identity provider whose limit Expires is, or ""
}

// withExtension adds to a key's end how to move it, if it is the limit of that provider.
func (t *texts) withExtension(end, provider string) string {
	if provider == "" {
		return end
	}
	return end + " · " + fill(t.KeyStates.Extend, "provider", provider)
}

func (k APIKey) detail(t *texts, now time.Time) string {
	if k.Suspended {
		return t.KeyStates.Suspended
	}
	used := t.APIKeys.Unused
	if !k.Used.IsZero() {
		used = fill(t.APIKeys.Used, "time", t.ago(now, k.Used))
	}
	return t.withExtension(fill(t.APIKeys.Expires, "date", t.date(k.Expires)), k.Provider) + " · " + used
}

func (k APIKey) reach() string {
	return strings.TrimSpace(k.Application + " " + strings.Join(k.Scopes, " "))
}
