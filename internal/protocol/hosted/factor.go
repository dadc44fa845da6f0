package hosted

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/web/pages"
)

// The fields of the second step of a login.
const (
	fieldPassed   = "p"        // the token of a login.SecondFactorNeeded
	fieldRemember = "remember" // the choice that was made in the first step
	fieldRecovery = "recovery" // asks for a recovery code
	fieldNewApp   = "factor"   // the id of the authenticator app that is set up
	fieldSend     = "send"     // asks for a code by that method
	fieldSent     = "sent"     // the method by which one was sent
	fieldKnown    = "known"    // the person does not want to be asked again in this browser
)

// secondStep leads somebody whose password was right to the page for the second factor.
func (s *Site) secondStep(q *Request, reply *Reply, needed *login.SecondFactorNeeded) *Reply {
	s.openSecondStep(q, needed.User)

	form := q.form(PathFactor)
	form.Hidden = append(form.Hidden, pages.Field{
		Name:  fieldPassed,
		Value: needed.Token,
	}, pages.Field{
		Name:  fieldRemember,
		Value: q.Form.Get(fieldRemember),
	})

	reply.Status, reply.Location = http.StatusSeeOther, addressOf(form)
	return reply
}

// addressOf returns the form's action as a URL, with the hidden fields and any further parameters in its query.
func addressOf(f pages.Form, more ...string) string {
	for _, field := range f.Hidden {
		more = append(more, field.Name, field.Value)
	}
	return with(f.Action, more...)
}

// Factor asks for a second factor after the password, and sets up the first one where an account must have one.
func (s *Site) Factor(ctx context.Context, q *Request) (*Reply, error) {
	r, hasRequest, err := s.openRequest(q)
	if err != nil {
		return nil, err
	}

	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}

	h, err := s.SignIn.Half(ctx, q.value(fieldPassed), s.cookie(q, cookieVisit), b)
	if iam.CodeOf(err) == iam.InvalidGrant || err == nil && h == nil {
		return s.leaveSecondStep(ctx, q, b, iam.ID{})
	}
	if err != nil {
		return nil, err
	}
	if s.isClosedSecondStep(q, h.User.ID) {
		return s.leaveSecondStep(ctx, q, b, h.User.ID)
	}
	if len(h.Methods) == 0 && !h.SetsUp() {
		s.rememberWayBack(q)
		return redirect(PathAccount), nil // there is nothing to prove
	}
	if !q.isPost() {
		if reply, err := s.skipProvenStep(ctx, q, r, hasRequest, b); reply != nil || err != nil {
			return reply, err
		}
		return s.askCode(ctx, q, r, h, nil)
	}

	if method := q.Form.Get(fieldSend); method != "" && h.SetsUp() {
		return s.sendFirstCode(ctx, q, r, h)
	} else if method != "" {
		return s.sendCode(ctx, q, r, h, method)
	}
	return s.finish(ctx, q, r, hasRequest, h, b)
}

// sendCode sends a code, and then shows where to enter it.
func (s *Site) sendCode(ctx context.Context, q *Request, r signin.Request, h *signin.Half, method string) (*Reply, error) {
	if _, err := s.Login.SendCode(ctx, q.From, h.User, method); err != nil {
		if faults := sentFaults(err, s.Now()); faults != nil {
			return s.askCode(ctx, q, r, h, faults)
		}
		return nil, err
	}
	return redirect(addressOf(s.factorForm(q), fieldSent, method)), nil
}

// sentFaults is faultsOf for the forms about codes by email or SMS.
func sentFaults(err error, now iam.Time) []pages.Fault {
	if iam.CodeOf(err) == iam.Conflict {
		return []pages.Fault{{Code: pages.MailboxReset}}
	}
	return faultsOf(err, now)
}

// factorForm returns the form of the second step. Its hidden fields carry the result of the first step.
func (s *Site) factorForm(q *Request) pages.Form {
	form := q.form(PathFactor)
	for _, field := range []string{fieldPassed, fieldRemember} {
		if value := q.value(field); value != "" {
			form.Hidden = append(form.Hidden, pages.Field{Name: field, Value: value})
		}
	}
	return form
}

// finish checks the code or passkey of the second step, and signs the user in.
func (s *Site) finish(ctx context.Context, q *Request, r signin.Request, hasRequest bool, h *signin.Half, b *iam.Browser) (*Reply, error) {
	if q.askedPasskey() && q.Form.Get(fieldPasskey) == "" {
		return s.askCode(ctx, q, r, h, []pages.Fault{{Code: pages.PasskeyFailed}})
	}
	if faults := missing(q.Form, "code"); faults != nil && !q.askedPasskey() {
		return s.askCode(ctx, q, r, h, faults)
	}

	q.From.Diagnosis.SigningIn(h.User.Username)
	step := signin.SecondStep{
		Code:      q.Form.Get("code"),
		Passkey:   q.Form.Get(fieldPasskey),
		Visit:     s.cookie(q, cookieVisit),
		Remember:  q.Form.Get(fieldRemember) != "",
		Sent:      q.codes().Kind,
		Name:      q.Form.Get("name"),
		SetupCode: q.Form.Get(fieldSetupCode),
		Shared:    s.isShared(q),
	}
	if id, err := iam.ParseID(q.Form.Get(fieldNewApp)); err == nil {
		step.App = id
	}

	now, cookie, codes, err := s.SignIn.Finish(ctx, q.From, s.peer(q), h, step, b)
	q.noteSignIn(err)
	if err != nil {
		faults := codeFaults(err, s.Now())
		if q.askedPasskey() {
			faults = passkeyFaults(err, s.Now())
		}
		if faults == nil {
			return nil, err
		}
		return s.askCode(ctx, q, r, h, faults)
	}

	r.Proved = true
	reply, err := s.signedIn(ctx, q, r, hasRequest, now, cookie)
	if err == nil && q.Form.Get(fieldKnown) != "" && !s.isShared(q) && !usedOneTimeCode(h, now) {
		err = s.rememberDevice(ctx, q, reply, now)
	}
	if err != nil || codes == nil {
		return reply, err
	}

	// Show the recovery codes first. From there, the sign-in page leads the user on to the destination.
	page := pages.RecoveryCodes{
		Codes:           codes,
		Next:            addressOf(q.form(PathLogin)),
		StoppedByFactor: s.stoppedByFactor(now.UserID),
	}
	if now.Steps != 0 {
		page.Next = reply.Location
	}
	return s.show(q, &Reply{Cookies: reply.Cookies, Index: reply.Index}, http.StatusOK, page)
}

// usedOneTimeCode tells whether the help desk's code stood in for the person's own factors. The form for an authenticator app accepts
// that code too, and offers to remember the browser, but the code is good for one sign-in only.
func usedOneTimeCode(h *signin.Half, b *iam.Browser) bool {
	isFactor := func(c iam.Credential) bool { return c.Kind == iam.CredentialFactor }
	return slices.Contains(h.Methods, login.MethodOneTimeCode) && !slices.ContainsFunc(b.OpenedBy, isFactor)
}

// rememberDevice marks this browser as a known device, where the user is not asked for the second factor again.
func (s *Site) rememberDevice(ctx context.Context, q *Request, reply *Reply, b *iam.Browser) error {
	cookie, err := s.SignIn.RememberDevice(ctx, q.From, b)
	if iam.CodeOf(err) == iam.Forbidden && err != nil { // the rules have changed meanwhile
		return nil
	}
	s.set(reply, cookieDevice, cookie, int(s.Settings().DeviceDays)*24*3600)
	return err
}

// knownDays returns for how many days the user may have this browser remembered as a known device, or 0.
func (s *Site) knownDays(q *Request, user iam.User) (int64, error) {
	may, err := s.SignIn.MayKnowDevices(user)
	if !may || s.isShared(q) {
		return 0, err
	}
	return s.Settings().DeviceDays, err
}

// codeFaults is faultsOf for a form that has only a code.
func codeFaults(err error, now iam.Time) []pages.Fault {
	faults := faultsOf(err, now)
	for i, f := range faults {
		if f.Code == pages.WrongCredentials || f.Field == "code" {
			faults[i] = pages.Fault{Code: pages.WrongCode, Field: "code"}
		}
	}
	return faults
}

// longestAppCode is the most digits that an authenticator app shows. Recovery codes are longer.
const longestAppCode = 8

// explainWrongCode keeps a page from advising people to wait for the next code, if theirs doesn't come from an app.
func explainWrongCode(q *Request, faults []pages.Fault) {
	for i, f := range faults {
		switch {
		case f.Code != pages.WrongCode:
		case q.value(fieldRecovery) == login.MethodOneTimeCode:
			faults[i].Code = pages.WrongOneTimeCode
		case q.value(fieldRecovery) != "", len(typed.Code(q.Form.Get("code"))) > longestAppCode:
			faults[i].Code = pages.WrongRecoveryCode
		}
	}
}

// askCode shows the page for a code, or to set up the first second factor where there is none.
func (s *Site) askCode(ctx context.Context, q *Request, r signin.Request, h *signin.Half, faults []pages.Fault) (*Reply, error) {
	name, err := s.appName(ctx, r)
	if err != nil {
		return nil, err
	}

	form := s.factorForm(q)
	if h.SetsUp() {
		return s.setUpFirst(ctx, q, form, name, h, faults)
	}

	explainWrongCode(q, faults)

	page := pages.Factor{Form: form, App: name, Recovery: q.value(fieldRecovery) != "", Faults: faults}
	has := func(method string) bool { return slices.Contains(h.Methods, method) }

	if !page.Recovery {
		if err := s.offerCodes(q, h, &page); err != nil {
			return nil, err
		}
	}

	if page.KnownDays, err = s.knownDays(q, h.User); err != nil {
		return nil, err
	}

	page.Known = q.Form.Get(fieldKnown) != ""
	page.NoCode = !has(login.MethodOTP) && page.SentTo == "" && !page.Recovery
	if page.Recovery {
		page.Switch = addressOf(form)
		page.Form.Hidden = append(page.Form.Hidden, pages.Field{Name: fieldRecovery, Value: q.value(fieldRecovery)})
	} else if has(login.MethodRecovery) {
		page.Switch = addressOf(form, fieldRecovery, "1")
	}

	if has(login.MethodOneTimeCode) {
		page.AskOneTimeCode = addressOf(form, fieldRecovery, login.MethodOneTimeCode)
	}

	page.OneTimeCode = q.value(fieldRecovery) == login.MethodOneTimeCode
	if has(login.MethodPasskey) && s.Settings().PasskeyDomain() != "" {
		wants, must := r.WantsPasskey()
		options, err := s.Login.Passkeys.RequestOptions(h.User.ID, s.visit(q), wants)
		if err != nil {
			return nil, err
		}
		page.Passkey = string(options)
		if must { // a code would lead back to here
			page.NoCode, page.Recovery, page.Switch = true, false, ""
			page.OneTimeCode, page.AskOneTimeCode = false, ""
		}
	}
	return s.show(q, new(Reply), statusOf(faults), page)
}

// offerCodes adds to the page the methods by which a code can be sent, and the destination of a code that has been
// sent.
func (s *Site) offerCodes(q *Request, h *signin.Half, page *pages.Factor) error {
	ways, err := s.Login.CodeWays(h.User)
	for _, w := range ways {
		page.Sendable = append(page.Sendable, pages.SendableCode{Way: w.Method, To: w.To})
		if w.Method == q.value(fieldSent) {
			page.SentTo = w.To
			page.Form.Hidden = append(page.Form.Hidden, pages.Field{Name: fieldSent, Value: w.Method})
			for i, f := range page.Faults {
				if f.Code == pages.WrongCode {
					page.Faults[i].Code = pages.WrongSentCode
				}
			}
		}
	}
	return err
}

// appName returns the name of the application that the user is signing in to, or "" if there is none.
func (s *Site) appName(ctx context.Context, r signin.Request) (string, error) {
	if r.Grant.Client == "" {
		return "", nil
	}
	client, err := s.SignIn.Client(ctx, r.Grant.Client)
	if err != nil {
		return "", err
	}
	return client.Name, nil
}

// asSecondFactorNeeded returns err as a *login.SecondFactorNeeded, or nil for any other outcome of a sign-in.
func asSecondFactorNeeded(err error) *login.SecondFactorNeeded {
	var n *login.SecondFactorNeeded
	if errors.As(err, &n) {
		return n
	}
	return nil
}
