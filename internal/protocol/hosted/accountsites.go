package hosted

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// PathSites is the page on which people see whether they could sign in at their sites, and choose a password for them.
const PathSites = "/account/sites"

// siteSteps says what a person can do about each reason of the readiness report. For all others they need an administrator.
var siteSteps = map[string]pages.SiteStep{
	"":                               pages.SiteReady,
	api.NotReadyNeedsChosenPassword:  pages.SiteChoosePassword,
	api.NotReadyNeedsDirectorySignIn: pages.SiteSignInAgain,
	api.NotReadyWeakHash:             pages.SiteSignInAgain,
	api.NotReadyNoPassword:           pages.SiteAskForLink,
	api.NotReadyPasswordNotCached:    pages.SiteAskForLink,
	api.NotReadyNeedsSetupCode:       pages.SiteAskForCode,
	api.NotReadyNeedsFeed:            pages.SiteAwaitFeed,
	api.NotReadyFeedExpired:          pages.SiteAwaitFeed,
	api.NotReadyBlocked:              pages.SiteBlocked,
	api.NotReadyAdministrator:        pages.SiteNotForAdministrators,
}

// sitesPathFor is PathSites for somebody whom a site selects, and "" for everybody else.
func (s *Site) sitesPathFor(u iam.User) (path string) {
	_ = s.State.Read(func(r *store.Reader) error { // a state that cannot be read stops the node
		if len(access.SitesSelecting(r, u, 1)) > 0 {
			path = PathSites
		}
		return nil
	})
	return path
}

// Sites lists a user's sites, and lets the user choose a password for them.
func (s *Site) Sites(ctx context.Context, q *Request, b *iam.Browser) (_ *Reply, err error) {
	reply := new(Reply)
	page := pages.Sites{
		Form:  pages.Form{Action: PathSites},
		Rules: s.passwordRules(),
		Back:  PathAccount,
	}

	switch page.SignIn, err = s.signInLink(ctx, q, b, q.isPost()); {
	case err != nil:
		return nil, err
	case q.isPost():
		if page.Faults = missing(q.Form, "password"); page.Faults != nil {
			break
		}
		reply.Index, err = s.Accounts.ChoosePasswordForSites(ctx, q.owner(b), q.Form.Get("password"))
		page.Saved = err == nil
		if !page.Saved && iam.CodeOf(err) != iam.Conflict { // after a conflict, the page has no form
			if page.Faults = faultsOf(err, s.Now()); page.Faults == nil {
				return nil, err
			}
		}
	}

	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		u, _ := r.User(b.UserID)
		own := site.OfPerson(r, u, s.Now())
		page.Username, page.MayChoose, page.HasPassword = u.Username, own.MayChoosePassword, own.PasswordSetAt != nil
		for _, one := range own.Sites {
			page.All = append(page.All, pages.OwnSite{Name: one.Name, Step: siteSteps[one.Reason]})
		}
		return nil
	}); err != nil {
		return nil, err
	}
	return s.show(q, reply, statusOf(page.Faults), page)
}
