package hosted

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/web/pages"
)

// The fields of the forms about second factors on the account page.
const (
	fieldRemoveFactor = "remove-factor" // the id of the factor
	fieldRenameFactor = "rename-factor" // likewise; its new name is in fieldPasskeyName
	fieldNewCodes     = "new-codes"     // asks for new recovery codes
	fieldForgetDevice = "forget-device" // the id of a known device
)

func (q *Request) owner(b *iam.Browser) accounts.Owner {
	o := accounts.Owner{
		ID:         b.UserID,
		Session:    b.ID,
		LoggedIn:   b.AuthTime,
		Origin:     q.by(b),
		WantsProof: b.ACR == iam.ACRPassword,
	}
	if b.KnownDevice { // nobody has proven the second factor
		o.LoggedIn = 0
	}
	return o
}

// emailCodes tells whether people can set up codes by e-mail.
func (s *Site) emailCodes() bool { return s.Settings().EmailCodes && s.Login.Mailer.Configured() }

// smsCodes tells whether people can set up codes by SMS.
func (s *Site) smsCodes() bool { return s.Settings().SMS.Prefixes != "" && s.Login.SMS != nil }

// factors is the part of the account page about second factors other than passkeys.
func (s *Site) factors(ctx context.Context, q *Request, b *iam.Browser, user iam.User) (pages.Factors, error) {
	p := pages.Factors{Form: stampForm(pages.Form{Action: PathAccount}, s.Now()), SetUp: PathApp}
	if s.emailCodes() && user.Email != "" {
		p.SetUpEmail = with(PathCodes, fieldBy, login.MethodEmail)
	}
	if s.smsCodes() {
		p.SetUpSMS = with(PathCodes, fieldBy, login.MethodSMS)
	}

	all, err := s.Accounts.Factors(ctx, b.UserID)
	if err != nil {
		return p, err
	}

	for _, f := range all {
		shown := pages.OwnFactor{ID: f.ID.String(), Since: f.CreatedAt.Std()}
		if f.LastUsed > 0 {
			shown.Used = f.LastUsed.Std()
		}

		switch f.Kind {
		case iam.FactorTOTP:
			shown.To = f.Name
			p.Apps = append(p.Apps, shown)
		case iam.FactorRecovery:
			p.CodesLeft = len(f.Codes)
		case iam.FactorEmail:
			shown.To, p.SetUpEmail = login.Masked(user.Email), ""
			p.Sent = append(p.Sent, shown)
		case iam.FactorSMS:
			shown.To, shown.SMS = login.Masked(f.Phone), true
			p.Sent = append(p.Sent, shown)
		case iam.FactorPasskey: // which has a part of its own
		}
	}

	asked, err := s.Accounts.IsAskedForCodes(b.UserID)
	if err != nil {
		return p, err
	}

	hasFactor, err := s.hasSecondFactor(b)
	if err != nil {
		return p, err
	}

	p.PasswordSuffices = !hasFactor && (!iam.Unusable(user.PasswordHash) || user.OwningDirectory != "")
	p.MayHaveCodes = asked && len(all) > 0
	p.OnlyPasskeys = !asked && len(p.Apps)+len(p.Sent) == 0
	if len(all) == 0 {
		p.StoppedByFactor = s.stoppedByFactor(b.UserID)
	}

	known, err := s.SignIn.KnownDevices(b.UserID)
	if err != nil {
		return p, err
	}

	for _, d := range known {
		p.Devices = append(p.Devices, pages.KnownDevice{
			Browser: pages.Browser{ID: d.ID.String(), UserAgent: d.UserAgent, Address: d.IP},
			Until:   d.ExpiresAt.Std(),
		})
	}

	err = s.Accounts.MayChangeFactors(ctx, q.owner(b))
	if needsSignInAgain(err) {
		p.SignIn, err = signInAgainFor(PathAccount+"#factors"), nil
	}
	return p, err
}

// App sets up an authenticator app for somebody who is signed in.
func (s *Site) App(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	if !q.isPost() {
		return s.showApp(ctx, q, b, nil)
	}
	if faults := missing(q.Form, "code"); faults != nil {
		return s.showApp(ctx, q, b, faults)
	}

	id, err := iam.ParseID(q.Form.Get(fieldNewApp))
	if err != nil {
		return redirect(PathApp), nil
	}

	finished, err := s.hasFactor(ctx, b.UserID, id)
	if err != nil {
		return nil, err
	}
	if finished {
		return s.factorSentTwice(ctx, q, b)
	}

	added, err := s.Accounts.AddApp(ctx, q.owner(b), id, "", q.Form.Get("code"))
	if err != nil {
		if faults := codeFaults(err, s.Now()); faults != nil {
			return s.showApp(ctx, q, b, faults)
		}
		return s.refusedFactor(ctx, q, b, err)
	}

	s.dropCookies(q, cookieNewApp) // or the secret would come back after the app is removed
	return s.factorAdded(ctx, q, b, added, pages.FactorAdded)
}

// factorSentTwice answers a form whose first answer was lost. The new factor's recovery codes can't be shown again.
func (s *Site) factorSentTwice(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	q.Path = PathAccount
	return s.account(ctx, q, b, []pages.Fault{{Code: pages.FormSentTwice}})
}

// factorAdded answers the form that has set up a factor. A browser that signed in without a second factor has now proven one, just as
// if the person had set it up while signing in. The person's other browsers gain nothing.
func (s *Site) factorAdded(ctx context.Context, q *Request, b *iam.Browser, added accounts.AddedFactor, what pages.Change) (*Reply, error) {
	if added.Proof != nil {
		if proven, cookie, err := s.SignIn.ProveNewFactor(ctx, q.From, b, *added.Proof); err == nil {
			b = proven
			s.setBrowserCookie(&q.issued, b, cookie)
		} else { // this error must not cost the user the recovery codes
			s.Log.Warn("can't add a new second factor to the user's current sign-in, so the user is asked for the factor once more", "error", err)
		}
	}

	if added.Codes == nil {
		return changed(what, added.Index), nil
	}
	if b.ACR == iam.ACRPassword { // a code by email or SMS is spent on setting up, so the sign-in needs another one
		return s.showCodes(q, added, with(PathFactor, fieldNext, PathAccount))
	}
	return s.showCodes(q, added, PathAccount)
}

func (s *Site) showApp(ctx context.Context, q *Request, b *iam.Browser, faults []pages.Fault) (*Reply, error) {
	id, err := s.newAppID(ctx, q, b.UserID, b.ID.String())
	if err != nil {
		return nil, err
	}

	app, err := s.Accounts.App(ctx, q.owner(b), id)
	if iam.CodeOf(err) == iam.Conflict && err != nil { // the form was sent twice, and the account page shows the app
		return redirect(PathAccount), nil
	}
	if err != nil {
		return s.refusedFactor(ctx, q, b, err)
	}

	form := pages.Form{Action: PathApp, Hidden: []pages.Field{{Name: fieldNewApp, Value: id.String()}}}
	return s.show(q, new(Reply), statusOf(faults), pages.SetUpFactor{
		Form:   form,
		URI:    app.URI,
		Secret: app.Secret,
		QR:     pages.QR(app.QR),
		Cancel: PathAccount,
		Faults: faults,
	})
}

func (s *Site) showCodes(q *Request, added accounts.AddedFactor, next string) (*Reply, error) {
	return s.show(q, &Reply{Index: added.Index}, http.StatusOK, pages.RecoveryCodes{
		Codes:           added.Codes,
		Next:            next,
		StoppedByFactor: s.stoppedByFactor(added.Factor.User),
	})
}

// newCodes replaces the recovery codes.
func (s *Site) newCodes(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	id, err := q.formRequestID(b.UserID, s.Now())
	if err != nil {
		return s.refusedFactor(ctx, q, b, err)
	}

	owner := q.owner(b)
	owner.RequestID = id
	added, err := s.Accounts.NewRecoveryCodes(ctx, owner)
	if err != nil {
		return s.refusedFactor(ctx, q, b, err)
	}
	return s.showCodes(q, added, PathAccount)
}

func (s *Site) removeFactor(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	id, err := iam.ParseID(q.Form.Get(fieldRemoveFactor))
	if err != nil {
		return redirect(PathAccount), nil
	}

	index, err := s.Accounts.RemoveFactor(ctx, q.owner(b), id)
	if err != nil {
		return s.refusedFactor(ctx, q, b, err)
	}
	return changed(pages.FactorRemoved, index), nil
}

// forgetDevice removes a known device, so that the user is asked for the second factor there again.
func (s *Site) forgetDevice(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	id, err := iam.ParseID(q.Form.Get(fieldForgetDevice))
	if err != nil || id.IsZero() {
		return redirect(PathAccount), nil
	}
	index, err := s.SignIn.ForgetDevice(ctx, q.From, b, id)
	return changed(pages.DeviceForgotten, index), err
}

// refusedFactor says why a factor was not changed.
func (s *Site) refusedFactor(ctx context.Context, q *Request, b *iam.Browser, err error) (*Reply, error) {
	if faults := stampFaults(err); faults != nil {
		return s.account(ctx, q, b, faults)
	}

	switch iam.CodeOf(err) {
	case iam.NotFound:
		return redirect(PathAccount), nil
	case iam.Conflict:
		return s.account(ctx, q, b, []pages.Fault{{Code: pages.FactorNeeded}})
	}
	return nil, err
}
