package hosted

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// Profile lets people change their name, phone number, language and e-mail address.
func (s *Site) Profile(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	user, err := s.Accounts.Person(ctx, b.UserID.String())
	if err != nil {
		return nil, err
	}

	p := pages.Profile{
		Form:           profileForm(user),
		Back:           PathAccount,
		Data:           PathData,
		MayChangeEmail: s.Login.Mailer.Configured() && !user.OwnedByProvider(),
		HasDisplayName: user.DisplayName != "",
		DisplayName:    user.DisplayName,
		FirstName:      user.FirstName,
		LastName:       user.LastName,
		Phone:          user.Phone,
		Email:          user.Email,
		Fed:            user.Fed,
		Locale:         user.Locale,
		Languages:      s.Languages.Choices(),
	}

	if p.NewAddress, err = s.newAddress(user.ID); err != nil {
		return nil, err
	}

	p.NoPassword = !s.Accounts.HasOwnPassword(user)
	if p.NoPassword && !s.Accounts.LoginReplacesPassword(q.owner(b)) {
		p.SignIn = signInAgainFor(PathProfile)
	}
	if !q.isPost() || user.Fed {
		return s.show(q, new(Reply), statusOf(nil), p)
	}

	wanted := q.readProfile(&p)
	done := pages.ProfileChanged
	if wanted.Email != nil && !login.SameAddress(*wanted.Email, user.Email) {
		done = pages.EmailAsked
	}
	if done == pages.EmailAsked && p.SignIn != "" {
		return q.signInAndResume(), nil
	}

	index, err := s.changeProfile(ctx, q, b, user, wanted)
	if err == nil {
		return changed(done, index), nil
	}
	if p.Faults = profileFaults(err, q, s.Now()); p.Faults == nil {
		return nil, err
	}
	return s.show(q, new(Reply), statusOf(p.Faults), p)
}

// shownPrefix begins the name of a hidden field that holds the value with which another field was shown.
const shownPrefix = "shown-"

// profileForm sends back the values that it shows. Saving then changes only the edited fields, and keeps what another
// tab or an administrator has changed meanwhile.
func profileForm(u iam.User) pages.Form {
	return pages.Form{Action: PathProfile, Hidden: []pages.Field{
		{Name: shownPrefix + fieldDisplayName, Value: u.DisplayName},
		{Name: shownPrefix + "first_name", Value: u.FirstName},
		{Name: shownPrefix + "last_name", Value: u.LastName},
		{Name: shownPrefix + "phone", Value: u.Phone},
		{Name: shownPrefix + "locale", Value: u.Locale},
		{Name: shownPrefix + "email", Value: u.Email},
	}}
}

// readProfile returns the fields that the person has edited. It also puts them on the page, in case they are refused.
func (q *Request) readProfile(p *pages.Profile) (wanted accounts.UserChange) {
	edited := func(name, entered string, onPage *string) *string {
		isAsShown := q.Form.Has(shownPrefix+name) && q.Form.Get(shownPrefix+name) == q.Form.Get(name)
		if !q.Form.Has(name) || isAsShown || entered == *onPage {
			return nil
		}

		*onPage = entered
		return &entered
	}

	wanted.DisplayName = edited(fieldDisplayName, q.Form.Get(fieldDisplayName), &p.DisplayName)
	wanted.FirstName = edited("first_name", q.Form.Get("first_name"), &p.FirstName)
	wanted.LastName = edited("last_name", q.Form.Get("last_name"), &p.LastName)
	wanted.Phone = edited("phone", typed.Phone(q.Form.Get("phone")), &p.Phone)
	wanted.Locale = edited("locale", q.Form.Get("locale"), &p.Locale)
	if p.MayChangeEmail {
		wanted.Email = edited("email", typed.Email(q.Form.Get("email")), &p.Email)
	}
	return wanted
}

// changeProfile saves the profile. A wrong password counts under the same limits as at a sign-in.
func (s *Site) changeProfile(ctx context.Context, q *Request, b *iam.Browser, user iam.User, wanted accounts.UserChange) (uint64, error) {
	settle, proven := func(err error) error { return err }, accounts.Proven{Owner: q.owner(b)}
	if wanted.Email != nil && q.Form.Get("current_password") != "" {
		var err error
		if settle, _, err = q.Guess(user.Username); err != nil {
			return 0, err
		}
		proven.Password = q.Form.Get("current_password")
	}

	_, index, err := s.Accounts.UpdateProfile(ctx, accounts.Target{Ref: user.ID.String(), Origin: q.by(b)}, wanted, proven)
	return index, settle(err)
}

func profileFaults(err error, q *Request, now iam.Time) []pages.Fault {
	faults := passwordFaults(err, now)
	for i, f := range faults {
		if f.Field == "current_password" && q.Form.Get(f.Field) == "" {
			faults[i].Code = pages.Required
		}
		if f.Code == pages.Taken && q.Form.Has("email") {
			faults[i].Field = "email"
		}
	}
	return q.explainLengths(faults)
}

// newAddress returns the email address that waits for the user's confirmation, if there is one.
func (s *Site) newAddress(user iam.ID) (waiting pages.NewAddress, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		if link, sent := r.EmailToken(iam.ChangeEmail, user); sent && link.ExpiresAt > s.Now() {
			waiting = pages.NewAddress{Email: link.Email, Until: link.ExpiresAt.Std(), Cancel: pages.Form{Action: PathAccount}}
		}
		return nil
	})
	return waiting, err
}

// maxActivity bounds the events on the activity page.
const maxActivity = 50

// Activity shows people what was done with their account.
func (s *Site) Activity(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	found, err := s.events(ctx, b.UserID, audit.Query{Types: pages.EventTypes(), View: audit.Brief, Most: maxActivity})
	if err != nil {
		return nil, err
	}

	asked, err := s.Accounts.IsAskedForCodes(b.UserID)
	if err != nil {
		return nil, err
	}

	user, err := s.Accounts.Person(ctx, b.UserID.String())
	if err != nil {
		return nil, err
	}

	p := pages.Activity{Now: s.Now().Std(), Back: PathAccount, OnlyPasskeys: !asked, Owned: user.OwnedByProvider()}
	p.Partial = found.Partial && len(found.Entries) < maxActivity
	for _, e := range found.Entries {
		if e.Result == iam.AuditRefused {
			if !audit.IsSignIn(e) { // the page would describe the event as if it had succeeded
				continue
			}
			e.Type = fsm.LoginFailed
		}

		event := pages.Event{
			Type:      e.Type,
			At:        e.At.Std(),
			Address:   e.IP,
			UserAgent: e.UserAgent,
			ByOther:   e.ByOther(b.UserID.String()),
		}
		if err := s.explainSignIn(e, &event); err != nil {
			return nil, err
		}

		p.Events = append(p.Events, event)
	}
	return s.show(q, new(Reply), statusOf(nil), p)
}

// events searches the audit log for what was done with somebody's account.
func (s *Site) events(ctx context.Context, user iam.ID, of audit.Query) (audit.Found, error) {
	if err := s.Accounts.MaySearch(user); err != nil {
		return audit.Found{}, err
	}
	if err := s.State.CatchUp(ctx); err != nil {
		return audit.Found{}, err
	}

	of.Target, of.Uncounted = user.String(), true
	found, err := audit.Find(s.State.Store, of)
	for i := range found.Entries {
		if e := &found.Entries[i]; e.ByOther(of.Target) { // don't reveal where an administrator works from
			e.IP, e.UserAgent = "", ""
		}
	}
	return found, err
}
