package hosted

import (
	"context"
	"encoding/base64"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/mfa"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/web/pages"
)

// The fields of the passkey forms. The pages' script fills in the first two.
const (
	fieldPasskey       = "passkey"        // the answer of the browser, as JSON
	fieldPasskeyError  = "passkey-error"  // or the name of the DOMException
	fieldRemovePasskey = "remove-passkey" // the id of the passkey
	fieldRenamePasskey = "rename-passkey" // likewise
	fieldPasskeyName   = "passkey-name"   // its new name
)

// passkeyCeremony is the time that somebody gets to create a passkey. If the sign-in would be too old by then, the
// script sends signInFirst in fieldPasskeyError, so that the device creates no passkey that would be refused.
const (
	passkeyCeremony = 2 * time.Minute
	signInFirst     = "SignInFirst"
)

// askedPasskey tells whether the pages' script sent the form after asking for a passkey, with or without success.
func (q *Request) askedPasskey() bool {
	return q.Form.Get(fieldPasskey) != "" || q.Form.Get(fieldPasskeyError) != ""
}

// passkeyOptions returns the options with which the browser asks for a passkey, or "" if passkeys are not available.
func (s *Site) passkeyOptions(q *Request) (string, error) {
	if s.Settings().PasskeyDomain() == "" {
		return "", nil
	}
	options, err := s.Login.Passkeys.RequestOptions(iam.ID{}, s.visit(q), true)
	return string(options), err
}

// logInByPasskey signs in whoever the passkey belongs to.
func (s *Site) logInByPasskey(ctx context.Context, q *Request, r signin.Request, hasRequest bool, b *iam.Browser) (*Reply, error) {
	c := signin.Credentials{Username: q.Form.Get("username"), Remember: q.Form.Get("remember") != ""}
	if q.Form.Get(fieldPasskey) == "" {
		return s.askPassword(ctx, q, r, hasRequest, b, c, []pages.Fault{{Code: pages.PasskeyFailed}})
	}

	settle, proven, err := q.guessSignIn()
	if err != nil {
		return s.askPassword(ctx, q, r, hasRequest, b, c, faultsOf(err, s.Now()))
	}

	answer := signin.PasskeyAnswer{
		JSON:     q.Form.Get(fieldPasskey),
		Visit:    s.cookie(q, cookieVisit),
		Remember: c.Remember,
		Shared:   s.isShared(q),
	}

	now, cookie, err := s.SignIn.LogInByPasskey(ctx, q.From, answer, b, proven)
	if err = settle(err); err != nil {
		if reply, err := s.sendRefusedToOwner(ctx, q, r, hasRequest, b, err); reply != nil || err != nil {
			return reply, err
		}

		faults := passkeyFaults(err, s.Now())
		if faults == nil {
			return nil, err
		}
		return s.askPassword(ctx, q, r, hasRequest, b, c, faults)
	}
	return s.signedIn(ctx, q, r, hasRequest, now, cookie)
}

func passkeyFaults(err error, now iam.Time) []pages.Fault {
	switch {
	case errors.Is(err, mfa.ErrPasskeyLate):
		return []pages.Fault{{Code: pages.SessionExpired}}
	case iam.CodeOf(err) == iam.InvalidGrant:
		return []pages.Fault{{Code: pages.PasskeyRefused}}
	case iam.CodeOf(err) == iam.Conflict:
		return []pages.Fault{{Code: pages.PasskeyKnown}}
	}
	return faultsOf(err, now)
}

// passkeys returns the passkey section of the account page.
func (s *Site) passkeys(ctx context.Context, q *Request, b *iam.Browser) (pages.Passkeys, error) {
	all, err := s.Login.Passkeys.Of(b.UserID)
	p := pages.Passkeys{
		Form:      pages.Form{Action: PathAccount},
		NoDomain:  s.Settings().PasskeyDomain() == "",
		UserAgent: q.From.UserAgent,
	}
	for _, f := range all {
		k := pages.Passkey{ID: f.ID.String(), Name: f.Name, Synced: f.Synced, Since: f.CreatedAt.Std()}
		if f.LastUsed > 0 {
			k.Used = f.LastUsed.Std()
		}
		p.All = append(p.All, k)
	}

	if err != nil || p.NoDomain {
		return p, err
	}

	rules, err := s.siteRulesFor(b.UserID)
	if p.AtCenter = rules.passkeysAtCenter; err != nil || p.AtCenter {
		return p, err
	}

	options, err := s.Accounts.PasskeyOptions(ctx, q.owner(b), s.visit(q))
	if needsSignInAgain(err) {
		p.SignIn, err = signInAgainFor(PathAccount+"#passkeys"), nil
	}

	p.Options = string(options)
	p.StartWithin = s.Accounts.FreshFor(q.owner(b)) - passkeyCeremony
	return p, err
}

// addPasskey adds the passkey that the browser has created, or shows why that failed.
func (s *Site) addPasskey(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	if q.Form.Get(fieldPasskeyError) == signInFirst {
		return q.signInAndResume(), nil
	}

	answer := q.Form.Get(fieldPasskey)
	if answer == "" {
		code := pages.PasskeyFailed
		if q.Form.Get(fieldPasskeyError) == "InvalidStateError" { // an excluded passkey (WebAuthn Level 3 §6.3.2)
			code = pages.PasskeyKnown
		}
		return s.account(ctx, q, b, []pages.Fault{{Code: code}})
	}

	added, err := s.Accounts.AddPasskey(ctx, q.owner(b), accounts.NewPasskey{
		Name:  q.Form.Get("name"),
		JSON:  answer,
		Bound: s.cookie(q, cookieVisit),
	})
	switch {
	case err == nil:
		return s.factorAdded(ctx, q, b, added, pages.PasskeyAdded)
	case s.hasPasskey(b.UserID, answer):
		return s.factorSentTwice(ctx, q, b)
	}

	if faults := passkeyFaults(err, s.Now()); faults != nil {
		return s.account(ctx, q, b, aboveForm(q.explainLengths(faults)))
	}
	return nil, err
}

// hasPasskey tells whether a browser's answer names one of the user's passkeys. It only chooses the words of a refusal.
func (s *Site) hasPasskey(user iam.ID, answer string) bool {
	all, _ := s.Login.Passkeys.Of(user)
	return slices.ContainsFunc(all, func(f iam.Factor) bool {
		return strings.Contains(answer, base64.RawURLEncoding.EncodeToString(f.Credential))
	})
}

// aboveForm moves faults to the top of a page that can't mark their fields.
func aboveForm(faults []pages.Fault) []pages.Fault {
	for i := range faults {
		faults[i].Field = ""
	}
	return faults
}

// renameFactor renames the passkey or the authenticator app whose id is in the field.
func (s *Site) renameFactor(ctx context.Context, q *Request, b *iam.Browser, field string, done pages.Change) (*Reply, error) {
	id, err := iam.ParseID(q.Form.Get(field))
	if err != nil {
		return redirect(PathAccount), nil
	}

	name := typed.Line(q.Form.Get(fieldPasskeyName))
	if name == "" {
		return s.account(ctx, q, b, []pages.Fault{{Code: pages.Required}})
	}
	if utf8.RuneCountInString(name) > maxFactorName {
		return s.account(ctx, q, b, []pages.Fault{{Code: pages.TooLong, Most: maxFactorName}})
	}

	index, err := s.Accounts.RenameFactor(ctx, q.owner(b), id, name)
	if iam.CodeOf(err) == iam.ValidationError {
		return s.account(ctx, q, b, []pages.Fault{{Code: pages.Unacceptable}})
	}
	if err != nil {
		return s.refusedFactor(ctx, q, b, err)
	}
	return changed(done, index), nil
}

func (s *Site) removePasskey(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	id, err := iam.ParseID(q.Form.Get(fieldRemovePasskey))
	if err != nil {
		return redirect(PathAccount), nil
	}

	index, err := s.Accounts.RemoveFactor(ctx, q.owner(b), id)
	if iam.CodeOf(err) == iam.Conflict {
		return s.account(ctx, q, b, []pages.Fault{{Code: pages.PasskeyNeeded}})
	}
	if err != nil {
		return s.refusedFactor(ctx, q, b, err)
	}
	return changed(pages.PasskeyRemoved, index), nil
}

// by is the origin of a change that somebody makes to their own account.
func (q *Request) by(b *iam.Browser) fsm.Origin {
	o := q.From
	o.Actor = b.UserID.String()
	return o
}
