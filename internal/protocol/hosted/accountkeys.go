package hosted

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// PathAPIKeys is the page on which people manage their API keys.
const PathAPIKeys = "/account/api-keys"

// The fields that name a key, by its id.
const (
	fieldRevokeKey = "revoke-key"
	fieldRotateKey = "rotate-key"
)

// keyHolder says whose keys a page manages.
type keyHolder struct {
	owner  iam.ID
	caller iam.ID // see fsm.CreateAPIKey
	origin fsm.Origin
}

// APIKeys lists somebody's API keys, and makes, rotates or revokes one.
func (s *Site) APIKeys(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	return s.manageKeys(ctx, q, b, keyHolder{owner: b.UserID, caller: b.ID, origin: q.by(b)}, pages.APIKeys{
		Form:   pages.Form{Action: PathAPIKeys},
		Back:   PathAccount,
		Closed: s.SignIn.OAuth.View.Settings().NoPersonalKeys,
	})
}

func (s *Site) manageKeys(ctx context.Context, q *Request, b *iam.Browser, h keyHolder, page pages.APIKeys) (_ *Reply, err error) {
	reply := new(Reply)
	page.Form = stampForm(page.Form, s.Now())
	page.Now = s.Now().Std()

	revokes := q.isPost() && q.Form.Has(fieldRevokeKey)
	creates := q.isPost() && !revokes
	if page.SignIn, err = s.signInLink(ctx, q, b, creates); err != nil {
		return nil, err
	}

	switch {
	case revokes:
		reply.Index, err = s.revokeAPIKey(ctx, q, h, &page)
	case creates:
		reply.Index, err = s.createAPIKey(ctx, q, h, &page)
	}
	if err != nil {
		return nil, err
	}

	if err := s.describeAPIKeys(ctx, b, h.owner, &page); err != nil {
		return nil, err
	}
	return s.show(q, reply, statusOf(page.Faults), page)
}

func (s *Site) revokeAPIKey(ctx context.Context, q *Request, h keyHolder, page *pages.APIKeys) (uint64, error) {
	index, err := s.SignIn.OAuth.RevokeAPIKey(ctx, h.origin, h.owner, q.Form.Get(fieldRevokeKey))
	switch code := iam.CodeOf(err); {
	case err == nil, code == iam.NotFound: // the form may have been sent twice
		page.Revoked = true
	case code == iam.Forbidden:
		page.Faults = []pages.Fault{{Code: pages.NotAllowedForPerson}}
	default:
		return 0, err
	}
	return index, nil
}

// createAPIKey creates a key, which may be the successor of another, and puts its secret on the page. If the form is
// refused, it sets page.Faults instead.
func (s *Site) createAPIKey(ctx context.Context, q *Request, h keyHolder, page *pages.APIKeys) (index uint64, err error) {
	page.Entered = q.enteredKey()
	id, err := q.formRequestID(h.owner, s.Now())
	if page.Faults = stampFaults(err); page.Faults != nil {
		return 0, nil
	}

	var k iam.APIKey
	refused := pages.APIKeyRefused
	if q.Form.Has(fieldRotateKey) {
		grace, wrong := strconv.ParseInt(page.Entered.Grace, 10, 64)
		if wrong != nil { // it must not be taken for 0, which ends the old key
			return 0, iam.Errorf(iam.InvalidRequest, "The form does not say how long the old key should keep working.")
		}

		refused = pages.APIKeyNotRotated
		k, page.Secret, err = s.SignIn.OAuth.RotateAPIKey(ctx, h.origin, oauth.KeyRotation{
			Owner:        h.owner,
			Caller:       h.caller,
			RequestID:    id,
			KeyID:        page.Entered.OldKey,
			GraceSeconds: grace,
		})
	} else {
		if page.Faults = missing(q.Form, "name"); page.Faults != nil {
			return 0, nil
		}

		days, _ := strconv.ParseInt(page.Entered.Days, 10, 64)
		k, page.Secret, err = s.SignIn.OAuth.CreateAPIKey(ctx, h.origin, oauth.KeyRequest{
			Owner:       h.owner,
			Caller:      h.caller,
			Name:        page.Entered.Name,
			Application: page.Entered.Application,
			Scope:       page.Entered.Scopes,
			Days:        days,
			RequestID:   id,
		})
	}
	if page.Faults = stampFaults(err); page.Faults != nil {
		return 0, nil
	}

	switch iam.CodeOf(err) {
	case iam.ValidationError, iam.Conflict, iam.Forbidden, iam.NotFound:
		page.Faults = []pages.Fault{{Code: refused}}
		return 0, nil
	}

	page.Entered = pages.NewAPIKey{}
	return k.Index, err
}

func (q *Request) enteredKey() pages.NewAPIKey {
	return pages.NewAPIKey{
		Name:        q.Form.Get("name"),
		Days:        q.Form.Get("days"),
		Application: q.Form.Get("application"),
		Scopes:      q.Form["scope"],
		OldKey:      q.Form.Get(fieldRotateKey),
		Grace:       q.Form.Get("grace"),
	}
}

func (s *Site) describeAPIKeys(ctx context.Context, b *iam.Browser, owner iam.ID, page *pages.APIKeys) error {
	if err := s.State.CatchUp(ctx); err != nil {
		return err
	}

	choices, err := s.SignIn.OAuth.KeyChoicesOf(*b, owner)
	if err != nil {
		return err
	}

	page.Scopes = s.describeScopes(choices.Scopes)
	for _, api := range choices.APIs {
		page.APIs = append(page.APIs, pages.Field{Name: api.Name, Value: api.ClientID})
	}
	for _, app := range choices.Applications {
		page.Applications = append(page.Applications, pages.Field{Name: app.Name, Value: app.ClientID})
	}

	all, err := s.SignIn.OAuth.APIKeys(owner)
	if err != nil {
		return err
	}

	var isFull bool
	err = s.State.Read(func(r *store.Reader) error {
		u, _ := r.User(owner)
		isFull = len(access.UnpausedAPIKeysOf(s.moment(r), owner)) >= iam.MaxAPIKeys
		for _, k := range all {
			shown := s.describeAPIKey(r, u, k, choices.APIs)
			shown.MayRotate = shown.MayRotate && !page.Closed
			page.All = append(page.All, shown)
		}
		return nil
	})

	page.Closed = page.Closed || isFull
	return err
}

// describeAPIKey needs the APIs for which the viewer may create the owner's keys.
func (s *Site) describeAPIKey(r *store.Reader, owner iam.User, k iam.APIKey, offered []iam.Client) pages.APIKey {
	shown := pages.APIKey{
		ID:          k.ID.String(),
		Name:        k.Name,
		LastFour:    k.LastFour,
		Application: k.ClientID,
		Scopes:      k.Scope,
		Rotated:     k.Rotated,
		Suspended:   access.APIKeySuspended(r, k),
		Paused:      s.SignIn.OAuth.IsPaused(r, k),
	}

	shown.Expires, shown.Provider = endOfKey(r, k, &access.Subject{User: owner}, nil)
	if k.LastUsed != 0 {
		shown.Used = k.LastUsed.Std()
	}

	shown.MayRotate = !shown.Rotated && !shown.Suspended && !shown.Paused
	if api, _ := r.ClientByClientID(k.ClientID); api.IsAPI() {
		shown.Application = api.Name
		shown.MayRotate = shown.MayRotate && slices.ContainsFunc(offered, func(c iam.Client) bool { return c.ID == api.ID })
	}
	return shown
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
