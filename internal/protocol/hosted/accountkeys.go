package hosted

import (
	"context"
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// PathAPIKeys is the page on which people manage their API keys.
const PathAPIKeys = "/account/api-keys"

const fieldRevokeKey = "revoke-key"

// APIKeys lists somebody's API keys, and makes or revokes one.
func (s *Site) APIKeys(ctx context.Context, q *Request, b *iam.Browser) (_ *Reply, err error) {
	reply := new(Reply)
	page := pages.APIKeys{
		Form: stampForm(pages.Form{Action: PathAPIKeys}, s.Now()),
		Back: PathAccount,
		Now:  s.Now().Std(),
	}
	if q.isPost() && q.Form.Has(fieldRevokeKey) {
		index, err := s.SignIn.OAuth.RevokeAPIKey(ctx, q.by(b), b.UserID, q.Form.Get(fieldRevokeKey))
		if err != nil && iam.CodeOf(err) != iam.NotFound {
			return nil, err
		}
		page.Revoked, reply.Index = true, index
	}

	creates := q.isPost() && !page.Revoked
	if page.SignIn, err = s.signInLink(ctx, q, b, creates); err != nil {
		return nil, err
	}
	if creates {
		if reply.Index, err = s.createAPIKey(ctx, q, b, &page); err != nil {
			return nil, err
		}
	}

	if err := s.describeAPIKeys(ctx, b, &page); err != nil {
		return nil, err
	}
	return s.show(q, reply, statusOf(page.Faults), page)
}

// createAPIKey creates a key and puts its secret on the page. If the form is refused, it sets page.Faults instead.
func (s *Site) createAPIKey(ctx context.Context, q *Request, b *iam.Browser, page *pages.APIKeys) (index uint64, err error) {
	page.Entered = pages.NewAPIKey{
		Name:        q.Form.Get("name"),
		Days:        q.Form.Get("days"),
		Application: q.Form.Get("application"),
		Scopes:      q.Form["scope"],
	}
	if page.Faults = missing(q.Form, "name"); page.Faults != nil {
		return 0, nil
	}

	id, err := q.formRequestID(b.UserID, s.Now())
	if page.Faults = stampFaults(err); page.Faults != nil {
		return 0, nil
	}

	days, _ := strconv.ParseInt(page.Entered.Days, 10, 64)
	k, secret, err := s.SignIn.OAuth.CreateAPIKey(ctx, q.by(b), oauth.KeyRequest{
		Owner:       b.UserID,
		Caller:      b.ID,
		Name:        page.Entered.Name,
		Application: page.Entered.Application,
		Scope:       page.Entered.Scopes,
		Days:        days,
		RequestID:   id,
	})
	if page.Faults = stampFaults(err); page.Faults != nil {
		return 0, nil
	}

	switch iam.CodeOf(err) {
	case iam.ValidationError, iam.Conflict, iam.Forbidden:
		page.Faults = []pages.Fault{{Code: pages.APIKeyRefused}}
		return 0, nil
	}

	page.Secret, page.Entered = secret, pages.NewAPIKey{}
	return k.Index, err
}

func (s *Site) describeAPIKeys(ctx context.Context, b *iam.Browser, page *pages.APIKeys) error {
	if err := s.State.CatchUp(ctx); err != nil {
		return err
	}

	all, err := s.SignIn.OAuth.APIKeys(b.UserID)
	if err != nil {
		return err
	}

	for _, k := range all {
		shown := pages.APIKey{
			ID:          k.ID.String(),
			Name:        k.Name,
			Application: k.ClientID,
			Scopes:      k.Scope,
		}

		if err := s.State.Read(func(r *store.Reader) error {
			u, _ := r.User(b.UserID)
			shown.Expires, shown.Provider = endOfKey(r, k, &access.Subject{User: u}, nil)
			return nil
		}); err != nil {
			return err
		}

		if api, known := s.SignIn.OAuth.View.Client(k.ClientID); known && api.IsAPI() {
			shown.Application = api.Name
		}

		shown.Suspended = s.SignIn.OAuth.IsSuspended(k)
		if k.LastUsed != 0 {
			shown.Used = k.LastUsed.Std()
		}

		page.All = append(page.All, shown)
	}

	page.Closed = len(all) >= iam.MaxAPIKeys || s.SignIn.OAuth.View.Settings().NoPersonalKeys
	choices, err := s.SignIn.OAuth.KeyChoicesOf(*b)
	page.Scopes = s.describeScopes(choices.Scopes)
	for _, api := range choices.APIs {
		page.APIs = append(page.APIs, pages.Field{Name: api.Name, Value: api.ClientID})
	}
	for _, app := range choices.Applications {
		page.Applications = append(page.Applications, pages.Field{Name: app.Name, Value: app.ClientID})
	}
	return err
}

// endOfKey returns when an API key or a device password stops working: a visitor's ends with the visit. If that is the
// limit of the provider that owns the account, it also returns the provider's title.
func endOfKey(r *store.Reader, k iam.APIKey, owner *access.Subject, client *iam.Client) (_ time.Time, provider string) {
	end := access.Deadline(r, access.Issued{
		Limit:     access.NoLimit,
		Subject:   owner,
		Client:    client,
		Expires:   k.ExpiresAt.Unix(),
		AfterFeed: true,
	})

	if limit := access.LapsesAt(r, owner.User, access.LimitOfKeys); limit.Unix() < end {
		return limit.Std(), access.OwnerOf(r, owner.User).Provider.Title
	}
	return time.Unix(end, 0), ""
}
