package view

import (
	"slices"
	"strings"
	"sync"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// apiSet is the APIs at one moment. A change of an API replaces it.
type apiSet struct {
	byAudience map[string]*iam.Client
	byClientID map[string]*iam.Client
	all        []*iam.Client
	catalog    func() *claims.Catalog // made when it is first needed, because loading adds the APIs one by one
}

func newAPISet(all []*iam.Client) *apiSet {
	set := &apiSet{all: all, byAudience: make(map[string]*iam.Client, len(all))}
	set.byClientID = make(map[string]*iam.Client, len(all))
	for _, api := range all {
		set.byClientID[api.ClientID] = api
		set.byAudience[api.APIAudience()] = api
	}

	set.catalog = sync.OnceValue(func() *claims.Catalog { return claims.NewCatalog(all) })
	return set
}

// takeAPI follows the change of a client that is an API, or was one.
func (m *memory) takeAPI(c *iam.Client, deleted bool) {
	isChanged := func(api *iam.Client) bool { return api.ClientID == c.ClientID }
	all := slices.DeleteFunc(slices.Clone(m.apis.Load().all), isChanged)
	if c.IsAPI() && !deleted {
		all = append(all, c)
	}

	// In a fixed order, the cached rows outlast a change that leaves the claims alone.
	slices.SortFunc(all, func(a, b *iam.Client) int { return strings.Compare(a.ClientID, b.ClientID) })
	m.apis.Store(newAPISet(all))
}

// APIWithClientID returns the API that has this client ID, or nil. Unlike Client, it needs no copy of the bytes.
func (v *View) APIWithClientID(clientID []byte) *iam.Client {
	return v.memory.Load().apis.Load().byClientID[string(clientID)]
}

// APIWithAudience returns the API that has this audience, or nil. It is shared and must not be changed.
func (v *View) APIWithAudience(audience string) *iam.Client {
	m := v.memory.Load()
	api := m.apis.Load().byAudience[audience]
	if api == nil || m.isOwn(audience) { // Keystone's name may have changed
		return nil
	}
	return api
}

// IsForAPI decides whether a valid token or key is for an API. It must name the audience, and its client must list that
// audience now. A person's key is only for the API that they chose.
func (v *View) IsForAPI(api *iam.Client, c *token.Claims) bool {
	audience := api.APIAudience()
	if !slices.Contains(c.Audience, audience) {
		return false
	}
	if c.APIKey && c.Type == token.TypeAccess {
		return c.ClientID == api.ClientID
	}

	client, known := v.Client(c.ClientID)
	return known && !client.IsAPI() && slices.Contains(client.Audiences, audience)
}

// restoreRefusedAudiences removes iam.RefusedAudience from the audiences that a token's client lists.
func restoreRefusedAudiences(client *iam.Client, audiences []string) {
	for i, signed := range audiences {
		audience, wasRefused := strings.CutPrefix(signed, iam.RefusedAudience)
		if wasRefused && slices.Contains(client.Audiences, audience) {
			audiences[i] = audience
		}
	}
}

// APIClaims returns how an API's claims are written, and the present values for a subject. The layout is nil if the API
// or the person is gone, or if the values are not cached and mayWait is false.
func (v *View) APIClaims(
	api *iam.Client, subject string, isService bool, now iam.Time, mayWait bool,
) (_ *claims.Layout, row string) {
	catalog := v.memory.Load().apis.Load().catalog()
	layout := catalog.Layout(api.ClientID)
	if layout == nil || layout.IsEmpty() || isService {
		return layout, catalog.ServiceRow
	}

	user, _ := iam.ParseID(subject) // the token was found good, so it names a user
	release := Release{User: user, Form: catalog.Form, likeToken: true}
	if row, known := v.KnownRelease(release, now); known {
		return layout, row
	}
	if !mayWait {
		return nil, ""
	}

	v.misses.Add(1)
	row, err := v.ReadRelease(release, now, func(r *store.Reader, s *access.Subject) ([]byte, bool) {
		return catalog.RowOf(r, s), true
	})
	if err != nil {
		return nil, ""
	}
	return layout, row
}

// finishAnswer completes the answer about t that begins at dst[start]. For an API, the API's claims replace those of
// the token's client. If that requires reading the store and mayWait is false, it removes the answer.
func (v *View) finishAnswer(
	dst []byte, start int, reader *iam.Client, t *remembered, now iam.Time, mayWait bool,
) (_ []byte, known bool) {
	if reader == nil || !reader.IsAPI() {
		return dst, true
	}

	layout, row := v.APIClaims(reader, t.subject(), t.service, now, mayWait)
	switch {
	case layout == nil && mayWait:
		return append(dst[:start], inactive...), true
	case layout == nil:
		return dst[:start], false
	}

	replaced := len("}")
	if mapped := t.mapped(); mapped != "" {
		replaced += len(",") + len(mapped)
	}
	return append(layout.AppendJSON(dst[:len(dst)-replaced], row), '}'), true
}
