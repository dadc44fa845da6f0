package signin

import (
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
)

// Step is the next thing that must happen in a sign-in.
type Step int

// The steps of a sign-in.
const (
	Refuse  Step = iota // send an error to the application
	LogIn               // show the sign-in page
	Prove               // ask a signed-in user for a second factor
	Select              // show the account chooser
	Consent             // ask the user to allow the application's request
	Done                // send a code or an assertion to the application
	Deny                // tell the user that they may not use the application
)

// Next decides the next step of the request. If the step is Refuse, it also returns the error for the application.
//
// browser is nil if nobody is signed in. missing lists the scopes that still need the user's consent, and methods
// lists the user's second factors.
func (r Request) Next(browser *iam.Browser, missing, methods []string, now iam.Time) (Step, error) {
	rightUserSignedIn := browser != nil && (r.Subject.IsZero() || r.Subject == browser.UserID)
	if !rightUserSignedIn {
		return r.show(LogIn, loginRequired,
			"Nobody is signed in, or the application asked for a different person than the one who is signed in.")
	}

	if r.needsFreshLogin(*browser, now) {
		return r.show(LogIn, loginRequired, "The person must sign in again.")
	}

	if r.needsStepUp(browser.ACR, methods) {
		return r.show(Prove, loginRequired, "The person must sign in with a second factor.")
	}

	tooWeak := len(r.Essential) > 0 && iam.MeetACR(browser.ACR, r.Essential) == ""
	if tooWeak {
		return Refuse, iam.Errorf(unmetRequirements,
			"The sign-in cannot satisfy the requested authentication context (acr).")
	}

	// A user who has signed in during this request has already chosen an account.
	if r.Select && browser.AuthTime <= r.Began {
		return r.show(Select, selectionRequired, "The person has to choose an account.")
	}

	if r.Ask || len(missing) > 0 {
		return r.show(Consent, consentRequired, "The person has not given consent yet.")
	}

	return Done, nil
}

// show returns a step that needs a page. If prompt=none forbids pages, it refuses with the given error instead.
func (r Request) show(step Step, code iam.Code, text string) (Step, error) {
	if r.Silent {
		return Refuse, iam.Errorf(code, "%s", text)
	}
	return step, nil
}

// needsStepUp reports whether the application asks for a stronger login than acr, and one of the user's methods can
// provide it.
func (r Request) needsStepUp(acr string, methods []string) bool {
	wanted := r.requestedACRs()

	// A mere preference is no reason to fail a silent request, or to ask the user twice.
	optional := len(r.Essential) == 0
	if optional && (r.Silent || r.Proved) {
		return false
	}

	if r.isSatisfiedBy(acr) {
		return false
	}

	anyFactorHelps := len(methods) > 0 && slices.Contains(wanted, iam.ACRSecondFactor)
	passkeyHelps := slices.Contains(methods, login.MethodPasskey) && slices.Contains(wanted, iam.ACRPasskey)
	return anyFactorHelps || passkeyHelps
}

// requestedACRs returns the login strengths (acr values) that the application asks for. Any one of them is enough.
func (r Request) requestedACRs() []string {
	if len(r.Essential) > 0 {
		return r.Essential
	}
	return r.Wanted
}

// isSatisfiedBy reports whether a login of strength acr is as strong as the application asks.
func (r Request) isSatisfiedBy(acr string) bool {
	wanted := r.requestedACRs()
	return len(wanted) == 0 || iam.MeetACR(acr, wanted) != ""
}

// WantsPasskey reports whether the application asks for a passkey with user verification, and whether it insists.
func (r Request) WantsPasskey() (wants, must bool) {
	wanted := r.requestedACRs()
	wants = slices.Contains(wanted, iam.ACRPasskey) && iam.MeetACR(iam.ACRSecondFactor, wanted) == ""
	must = wants && len(r.Essential) > 0
	return wants, must
}

// needsFreshLogin reports whether prompt=login or max_age requires the user to sign in again.
func (r Request) needsFreshLogin(b iam.Browser, now iam.Time) bool {
	if b.AuthTime > r.Began {
		return false // the user has signed in during this request
	}

	tooOld := r.MaxAge != nil && now.Sub(b.AuthTime) > time.Duration(*r.MaxAge)*time.Second
	return r.Fresh || tooOld
}
