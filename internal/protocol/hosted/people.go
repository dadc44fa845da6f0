package hosted

import (
	"context"
	"net/http"
	"strconv"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// The pages of an organization's administrators.
const (
	PathPeople = "/account/people"
	PathInvite = "/account/people/invite"
	PathPerson = "/account/people/person"
)

const (
	fieldSearch    = "search"
	fieldPage      = "page" // its number, from 1
	fieldSendEmail = "send_email"
)

const peoplePerPage = 50

// administrator is somebody who is signed in and administers an organization.
type administrator struct {
	organization iam.Organization
	caller       accounts.Target // without the account that it is about
}

// about returns the target for an account, which may be unknown or somebody else's.
func (a administrator) about(user iam.ID) accounts.Target {
	t := a.caller
	t.Ref = user.String()
	return t
}

// administratorOf refuses everybody who administers no organization at this moment.
func (s *Site) administratorOf(ctx context.Context, q *Request, b *iam.Browser) (a administrator, err error) {
	a.caller = accounts.Target{By: asManager(b), Origin: q.by(b)}
	err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
		agent := access.AgentOf(s.moment(r), a.caller.By.Permissions)
		if agent.Kind != iam.AgentAdministrator {
			return iam.Errorf(iam.NotFound, "This page is only for the administrators of an organization.")
		}

		a.organization, _ = r.Organization(agent.Organization)
		a.caller.Origin.Agent = agent
		return nil
	})
	return a, err
}

// organizationTitle returns the title of the user's organization, and "" if there is none.
func (s *Site) organizationTitle(u iam.User) (string, error) {
	o, _, err := state.Get(s.State, func(r *store.Reader) (iam.Organization, bool) {
		return r.Organization(u.Organization)
	})
	return o.Label(), err
}

// People lists and searches the accounts of an organization.
func (s *Site) People(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	a, err := s.administratorOf(ctx, q, b)
	if err != nil {
		return nil, err
	}

	search := typed.Line(q.Query.Get(fieldSearch))
	asked, _ := strconv.ParseInt(q.Query.Get(fieldPage), 10, 24) // anything else is the first page or the last
	number := max(int(asked), 1)

	found, err := s.Accounts.FindUsers(ctx, accounts.UserQuery{
		Order:        store.UsersByName,
		Search:       iam.Fold(search),
		Organization: a.organization.Name,
		Robot:        new(false),
		Skip:         (number - 1) * peoplePerPage,
		Most:         peoplePerPage,
	})
	if err != nil {
		return nil, err
	}

	page := pages.People{
		Form:         pages.Form{Action: PathPeople},
		Organization: a.organization.Label(),
		Search:       search,
		Total:        found.Total,
		Invite:       PathInvite,
		Deleted:      q.Query.Get(fieldChanged) == string(pages.Delete),
	}
	if number > 1 {
		page.Previous = with(PathPeople, fieldSearch, search, fieldPage, strconv.Itoa(number-1))
	}
	if found.Next != nil {
		page.Next = with(PathPeople, fieldSearch, search, fieldPage, strconv.Itoa(number+1))
	}

	if err := s.State.Read(func(r *store.Reader) error {
		m := s.moment(r).ForManyDecisions()
		for _, u := range found.Users {
			page.People = append(page.People, listedPerson(m, a.organization, u))
		}
		if number == 1 && search == "" {
			page.Robots = listedRobots(m, a.organization.ID)
		}
		return nil
	}); err != nil {
		return nil, err
	}
	return s.show(q, new(Reply), http.StatusOK, page)
}

// Invite creates an account in an organization, with a link for choosing its password.
func (s *Site) Invite(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	a, err := s.administratorOf(ctx, q, b)
	if err != nil {
		return nil, err
	}

	page := pages.InvitePerson{
		Form:         stampForm(pages.Form{Action: PathInvite}, s.Now()),
		Organization: a.organization.Label(),
		MayMail:      s.Login.Mailer.Configured(),
		Back:         PathPeople,
		Names:        q.newNames(),
		Username:     q.Form.Get("username"),
		Email:        q.Form.Get("email"),
		Mail:         q.Form.Has(fieldSendEmail),
	}
	if !q.isPost() {
		return s.show(q, new(Reply), http.StatusOK, page)
	}

	user, faults, err := s.createColleague(ctx, q, a, page)
	if err != nil {
		return nil, err
	}
	if page.Faults = faults; faults != nil {
		return s.show(q, new(Reply), statusOf(faults), page)
	}
	return s.carryOut(ctx, q, a, user, pages.CreateLink)
}

// createColleague creates the account, or says what is wrong with the form. A form that is sent again gets the same
// account.
func (s *Site) createColleague(
	ctx context.Context, q *Request, a administrator, page pages.InvitePerson,
) (iam.User, []pages.Fault, error) {
	required := []string{"username"}
	if page.Mail {
		required = append(required, "email")
	}
	if faults := append(missingName(page.Names, "first_name"), missing(q.Form, required...)...); faults != nil {
		return iam.User{}, faults, nil
	}

	form, err := q.formRequestID(a.caller.By.User, s.Now())
	if err != nil {
		return iam.User{}, stampFaults(err), nil
	}

	origin := a.caller.Origin
	if !form.IsZero() { // the link's command has the form's own id
		origin.RequestID = iam.DerivedID("invited account", form.String())
	}

	user, _, err := s.Accounts.CreateColleague(ctx, origin, accounts.NewUser{
		Username:      page.Username,
		Email:         page.Email,
		ProfileChange: iam.ProfileChange{FirstName: &page.FirstName, LastName: &page.LastName, DisplayName: &page.DisplayName},
	}, a.caller.By.Permissions)
	if err == nil {
		return user, nil, nil
	}

	if iam.CodeOf(err) == iam.Conflict {
		taken, err := s.Accounts.Taken(ctx, a.organization.ID, page.Username, page.Email)
		return user, fieldFaults(taken), err
	}

	faults := faultsOf(err, s.Now())
	if faults == nil {
		return user, nil, err
	}

	for i, f := range faults {
		if f.Field == "username" && f.Code == pages.Unacceptable { // a system name, which breaks no rule of spelling
			faults[i].Code = pages.Taken
		}
	}
	return user, explainNames(faults), nil
}
