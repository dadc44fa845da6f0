package hosted

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/web/pages"
)

// navigationFor is the menu above the account pages, and nil for all others.
func navigationFor(p pages.Page) *pages.Navigation {
	n := pages.Navigation{Applications: PathApplications, Account: PathAccount, Profile: PathProfile, SignOut: PathSignOut}
	switch p := p.(type) {
	case pages.Applications, pages.WiFi:
		n.Current = PathApplications
	case pages.AskForAccess:
		n.Current = PathRequest
	case pages.Account, pages.Activity, pages.ChangePassword, pages.DevicePasswords, pages.SSH, pages.Sites, pages.SharedComputer:
		n.Current = PathAccount
	case pages.APIKeys:
		n.Current = PathAccount
		if p.Robot != "" {
			n.Current = PathPeople
		}
	case pages.ManagedGroups, pages.ManagedGroup, pages.ConfirmGroupDeletion:
		n.Current = PathGroups
	case pages.People, pages.InvitePerson, pages.ManagedPerson, pages.CorrectPerson, pages.ConfirmTask:
		n.Current = PathPeople
	case pages.Profile, pages.Data:
		n.Current = PathProfile
	default:
		return nil
	}
	return &n
}

// Applications shows people which applications they may use.
func (s *Site) Applications(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	all, err := s.SignIn.Applications(ctx, *b)
	if err != nil {
		return nil, err
	}

	var page pages.Applications
	if page.Notices, err = s.notices(b); err != nil {
		return nil, err
	}
	if _, page.WiFi, err = s.devicePages(b.UserID); err != nil {
		return nil, err
	}
	if page.WithPassword, err = s.ldapApplications(b.UserID); err != nil {
		return nil, err
	}

	for _, app := range all {
		page.All = append(page.All, pages.Application{Name: app.Client.Name, URL: app.URL, Site: hostOf(app.URL)})
	}
	return s.show(q, new(Reply), http.StatusOK, page)
}
