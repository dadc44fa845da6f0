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

// APIKeyNotRotated means that a key or its owner's permissions have changed since the form was shown.
const APIKeyNotRotated Code = "api_key_not_rotated" //nolint:gosec // a name

// APIKeys lists the API keys of a person or a robot. It sends revoke-key, or rotate-key and grace, or name, days,
// application and any number of scope.
type APIKeys struct {
	Form    Form
	Robot   string // its name; "" = the keys are the viewer's own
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
	OldKey, Grace           string // of a rotation
}

func (k NewAPIKey) lasts(days int) bool { return strconv.Itoa(days) == cmp.Or(k.Days, "90") }

// choices puts the APIs first, so that the form's default is a key that works: no API accepts a key that is not for it.
func (p APIKeys) choices(t *texts) []Field {
	if p.Robot != "" {
		return p.APIs
	}
	return slices.Concat(p.APIs, []Field{{Name: t.APIKeys.NoApplication}}, p.Applications)
}

func (p APIKeys) choiceLabel(t *texts) string {
	if len(p.APIs) > 0 {
		return t.APIKeys.APIOrApplication
	}
	return t.APIKeys.Application
}

func (p APIKeys) mayCreate() bool { return !p.Closed && (p.Robot == "" || len(p.APIs) > 0) }

func (p APIKeys) mayRotate() bool {
	return slices.ContainsFunc(p.All, func(k APIKey) bool { return k.MayRotate })
}

// keyPageWords are the texts in which the page of a robot differs from that of a person.
type keyPageWords struct{ title, explain, ends, closed, back string }

func (p APIKeys) words(t *texts) keyPageWords {
	if p.Robot == "" {
		return keyPageWords{t.APIKeys.Title, t.APIKeys.Explain, t.APIKeys.Ends, t.APIKeys.Closed, t.Account.Back}
	}

	robots := &t.Robots
	return keyPageWords{fill(robots.KeysOf, "name", p.Robot), robots.Explain, robots.Ends, robots.Closed, t.Organization.Back}
}

// hasChosen is false in a new form, in which the browser selects the first choice.
func (k NewAPIKey) hasChosen(choice Field) bool { return k.Days != "" && k.Application == choice.Value }

// APIKey is a key without its secret.
type APIKey struct {
	ID, Name, Application string
	Scopes                []string
	Expires, Used         time.Time // Used is zero if the key was never used
	LastFour              string    // "" = unknown
	Suspended, Paused     bool
	Rotated, MayRotate    bool
	Provider              string // the title of the identity provider whose limit Expires is, or ""
}

// withExtension adds to a key's end how to move it, if it is the limit of that provider.
func (t *texts) withExtension(end, provider string) string {
	if provider == "" {
		return end
	}
	return end + " · " + fill(t.KeyStates.Extend, "provider", provider)
}

func (k APIKey) label() string {
	if k.LastFour == "" {
		return k.Name
	}
	return k.Name + " (…" + k.LastFour + ")"
}

func (k APIKey) detail(t *texts, now time.Time) string {
	if k.Suspended {
		return t.KeyStates.Suspended
	}
	used := t.APIKeys.Unused
	if !k.Used.IsZero() {
		used = fill(t.APIKeys.Used, "time", t.ago(now, k.Used))
	}

	end := t.withExtension(fill(t.APIKeys.Expires, "date", t.date(k.Expires)), k.Provider)
	if k.Rotated {
		end = fill(t.APIKeys.Rotated, "time", t.instant(k.Expires))
	}
	if k.Paused {
		end = t.KeyStates.Paused + " · " + end
	}
	return end + " · " + used
}

func (k APIKey) reach() string {
	return strings.TrimSpace(k.Application + " " + strings.Join(k.Scopes, " "))
}

// ListedRobot is a robot in the list of its organization.
type ListedRobot struct {
	Name, URL  string
	Disabled   bool
	NextExpiry time.Time // of its keys that have no successor; zero = there are none
}

func (r ListedRobot) detail(t *texts) string {
	switch {
	case r.Disabled:
		return t.Organization.Disabled
	case r.NextExpiry.IsZero():
		return t.Robots.NoKeys
	}
	return fill(t.Robots.NextExpiry, "date", t.date(r.NextExpiry))
}
