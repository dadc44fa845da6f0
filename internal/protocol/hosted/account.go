package hosted

import (
	"context"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/web/pages"
)

// The fields of the forms on the account page.
const (
	fieldBrowser    = "browser" // the id of the browser to sign out
	fieldApp        = "app"     // the client_id of an application that loses its access
	fieldEverywhere = "everywhere"
	fieldVerify     = "verify"  // asks for a link that verifies the address
	fieldChanged    = "changed" // in the address: what was just done

	fieldCancelAddress = "cancel-address" // cancels the change of the email address
)

// Account shows people where they are signed in and which applications have access, and lets them end either.
func (s *Site) Account(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	if q.isPost() {
		return s.changeAccount(ctx, q, b)
	}
	return s.account(ctx, q, b, nil)
}

func (s *Site) account(ctx context.Context, q *Request, b *iam.Browser, faults []pages.Fault) (*Reply, error) {
	if q.isPost() { // a refused form shows the page again
		ctx = state.WithOneCatchUp(ctx, false)
	}
	if err := s.State.CatchUp(ctx); err != nil {
		return nil, err
	}

	user, err := s.Accounts.Person(ctx, b.UserID.String())
	if err != nil {
		return nil, err
	}

	person := personOf(user)
	form := pages.Form{Action: PathAccount}
	page := pages.Account{
		Faults:     faults,
		Person:     person,
		Now:        s.Now().Std(),
		Changed:    pages.Change(q.Query.Get(fieldChanged)),
		EndBrowser: form,
		RemoveApp:  form,
		EndAll:     pages.Form{Action: PathAccount, Hidden: []pages.Field{{Name: fieldEverywhere, Value: "1"}}},
		Activity:   PathActivity,
		Owned:      user.OwnedByProvider(),
	}
	if page.Unverified = user.Email != "" && !user.Verified && !user.Fed; s.Login.Mailer.Configured() {
		page.Verify = form
	} else if !user.Organization.IsZero() { // its administrators can't confirm an address, so there is nobody to ask
		page.Unverified = false
	}
	if !s.SignIn.OAuth.View.Settings().NoPersonalKeys {
		page.APIKeys = PathAPIKeys
	}
	if s.Accounts.HasOwnPassword(user) {
		page.Password = PathPassword
	}

	if page.Organization, err = s.organizationTitle(user); err != nil {
		return nil, err
	}

	if page.NewAddress, err = s.newAddress(user.ID); err != nil {
		return nil, err
	}

	page.Sites = s.sitesPathFor(user)
	if page.SSH, err = s.sshPathFor(user.ID); err != nil {
		return nil, err
	}
	if page.DevicePasswords, _, err = s.devicePages(user.ID); err != nil {
		return nil, err
	}
	if s.SignIn.OAuth.Administers(b.UserID) {
		page.Console = PathConsole
		page.NeedsAttention = s.NeedsAttention != nil && s.NeedsAttention()
	}

	open, err := s.SignIn.Browsers(b.UserID)
	if err != nil {
		return nil, err
	}

	for _, other := range open {
		page.Browsers = append(page.Browsers, pages.Browser{
			ID:        other.ID.String(),
			UserAgent: other.UserAgent,
			Address:   other.IP,
			Seen:      other.LastActivity.Std(),
			Current:   other.ID == b.ID,
		})
	}

	apps, err := s.SignIn.Apps(b.UserID)
	if err != nil {
		return nil, err
	}

	for _, app := range apps {
		page.Apps = append(page.Apps, pages.AllowedApp{
			ID:     app.Client.ClientID,
			Name:   app.Client.Name,
			Site:   siteOf(app.Client),
			Scopes: s.describeScopes(app.Consent.Scopes),
			Since:  app.Consent.GivenAt.Std(),
		})
	}

	if page.Passkeys, err = s.passkeys(ctx, q, b); err != nil {
		return nil, err
	}
	if page.Factors, err = s.factors(ctx, q, b, user); err != nil {
		return nil, err
	}
	if page.Notices, err = s.notices(b); err != nil {
		return nil, err
	}

	if page.Fed, page.SitePassword = user.Fed, user.SitePassword; !user.Fed {
		if page.Identities, err = s.identities(ctx, user); err != nil {
			return nil, err
		}
	}
	return s.show(q, new(Reply), statusOf(faults), page)
}

// changeAccount handles the buttons of the account page. Ending a session or an access that has already ended is no
// error: the page then shows the current state.
func (s *Site) changeAccount(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	switch id := q.Form.Get(fieldBrowser); {
	case q.askedPasskey():
		return s.addPasskey(ctx, q, b)
	case q.Form.Has(fieldRemovePasskey):
		return s.removePasskey(ctx, q, b)
	case q.Form.Has(fieldRenamePasskey):
		return s.renameFactor(ctx, q, b, fieldRenamePasskey, pages.PasskeyRenamed)
	case q.Form.Has(fieldRenameFactor):
		return s.renameFactor(ctx, q, b, fieldRenameFactor, pages.FactorRenamed)
	case q.Form.Has(fieldCancelAddress):
		index, err := s.Accounts.CancelNewAddress(ctx, q.owner(b))
		return changed(pages.EmailCanceled, index), err
	case q.Form.Has(fieldRemoveFactor):
		return s.removeFactor(ctx, q, b)
	case q.Form.Has(fieldNewCodes):
		return s.newCodes(ctx, q, b)
	case q.Form.Has(fieldForgetDevice):
		return s.forgetDevice(ctx, q, b)
	case q.Form.Has(fieldVerify) && s.Login.Mailer.Configured():
		return s.sendVerification(ctx, q, b)
	case q.Form.Has(fieldUnlink):
		return s.unlink(ctx, q, b)
	case q.Form.Has(fieldEverywhere):
		return s.signOutEverywhere(ctx, q, b)
	case id == b.ID.String():
		return s.signOut(ctx, q, signin.Logout{}, b)
	case id != "":
		other, err := iam.ParseID(id)
		if err != nil || other.IsZero() {
			return redirect(PathAccount), nil
		}
		_, index, err := s.SignIn.SignOut(ctx, q.From, b.UserID, other)
		return changed(pages.BrowserEnded, index), err
	}

	_, index, err := s.SignIn.Withdraw(ctx, q.From, b.UserID, q.Form.Get(fieldApp))
	if iam.CodeOf(err) == iam.NotFound {
		return redirect(PathAccount), nil
	}
	return changed(pages.AppRemoved, index), err
}

func (s *Site) signOutEverywhere(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	index, err := s.SignIn.SignOutEverywhere(ctx, q.From, b.UserID)
	if err != nil {
		return nil, err
	}
	if b.Shared { // the computer must still forget the person
		return s.signOut(ctx, q, signin.Logout{}, b)
	}
	return s.signedOut(q, &Reply{Index: index})
}

// sendVerification mails the link that verifies the address of somebody who is signed in.
func (s *Site) sendVerification(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	person, err := s.person(b.UserID)
	if err != nil || person.Email == "" {
		return redirect(PathAccount), err
	}

	settle, err := q.Count(Messages)
	if err == nil {
		err = s.Accounts.RequestVerification(q.by(b), person.Email)
		settle(err)
	}
	if faults := faultsOf(err, s.Now()); faults != nil {
		return s.account(ctx, q, b, faults)
	}
	return changed(pages.VerificationSent, 0), err
}

func changed(what pages.Change, index uint64) *Reply {
	reply := redirect(with(PathAccount, fieldChanged, string(what)))
	reply.Index = index
	return reply
}
