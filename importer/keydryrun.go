package importer

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// A dry run stores nothing, but the checks of an API key need its owner, with roles and scopes. So a dry run keeps
// these rows, and sends them again beside the keys.

// keyContext holds the rows of a dry run on which its API keys depend.
type keyContext struct {
	isOwner map[string]bool // by the users' IDs
	rows    api.ImportRequest
	users   map[string]api.ImportUser
}

// newKeyContext returns nil unless the run is a dry run with API keys.
func newKeyContext(ctx context.Context, read *source.Reader) (*keyContext, error) {
	if !read.DryRun || read.Source.Tables[schema.APIKeys] == nil {
		return nil, nil
	}

	isOwner, err := read.KeyOwners(ctx)
	return &keyContext{isOwner: isOwner, users: map[string]api.ImportUser{}}, err
}

func (c *keyContext) keep(r *api.ImportRequest) {
	c.rows.Scopes = append(c.rows.Scopes, r.Scopes...)
	c.rows.Roles = append(c.rows.Roles, r.Roles...)
	c.rows.Groups = append(c.rows.Groups, r.Groups...)
	c.rows.Clients = append(c.rows.Clients, r.Clients...)

	for i := range r.Users {
		if c.isOwner[r.Users[i].ID] {
			c.users[r.Users[i].ID] = r.Users[i]
		}
	}
}

// addTo gives a request the rows that its keys need.
func (c *keyContext) addTo(r *api.ImportRequest) {
	needed := map[string]bool{} // names and IDs of all kinds; a needless row does no harm
	need := func(names ...string) {
		for _, name := range names {
			needed[name] = true
		}
	}

	for _, k := range r.APIKeys {
		if u, isKept := c.users[k.UserID]; isKept && !needed[k.UserID] {
			r.Users = append(r.Users, u)
			need(slices.Concat(u.Roles, u.Groups)...)
		}
		need(k.UserID, k.ClientID, k.Application)
		need(k.Roles...)
	}

	for _, g := range slices.Backward(c.rows.Groups) { // parents come first
		if needed[g.Name] {
			need(slices.Concat(g.Parents, g.Roles)...)
		}
	}

	r.Scopes = c.rows.Scopes
	r.Roles = rowsWhere(c.rows.Roles, func(role *api.ImportRole) bool {
		return needed[role.Name] || len(role.Scopes) > 0 // it may be the default role, which no row names
	})
	r.Groups = rowsWhere(c.rows.Groups, func(g *api.ImportGroup) bool { return needed[g.Name] })
	r.Clients = rowsWhere(c.rows.Clients, func(client *api.ImportClient) bool { return needed[client.ClientID] })
}

func rowsWhere[R any](all []R, wanted func(*R) bool) (rows []R) {
	for i := range all {
		if wanted(&all[i]) {
			rows = append(rows, all[i])
		}
	}
	return rows
}

// tryKeys makes a dry run of a request with API keys, and adds the outcome of only its own rows to sum.
func (s *Sender) tryKeys(ctx context.Context, keys api.ImportRequest, sum *api.ImportResponse) error {
	whole := keys
	s.keyContext.addTo(&whole)
	text, err := json.Marshal(whole)
	if err != nil {
		return err
	}

	isTooLarge := len(text) > source.MaxBatch || source.RowsIn(&whole) > iam.MaxImportRows // a node would try it in parts
	if half := len(keys.APIKeys) / 2; isTooLarge && half > 0 {
		rest := api.ImportRequest{Cursor: keys.Cursor, APIKeys: keys.APIKeys[half:]}
		keys.APIKeys = keys.APIKeys[:half]
		if err := s.tryKeys(ctx, keys, sum); err != nil {
			return err
		}
		return s.tryKeys(ctx, rest, sum)
	}

	with, err := s.Send(ctx, whole)
	if err != nil {
		return err
	}

	whole.APIKeys, whole.Deleted = nil, nil
	without, err := s.Send(ctx, whole)

	sum.Created += with.Created - without.Created
	sum.Updated += with.Updated - without.Updated
	sum.Unchanged += with.Unchanged - without.Unchanged
	sum.Deleted += with.Deleted - without.Deleted
	sum.Refused += with.Refused - without.Refused

	isAboutKey := func(n *api.ImportNote) bool { return n.Kind == schema.APIKeys.Kind }
	sum.Notes = append(sum.Notes, rowsWhere(with.Notes, isAboutKey)...)
	return err
}

// sendOrTry is Send for the batches of a run.
func (s *Sender) sendOrTry(ctx context.Context, r api.ImportRequest) (answer api.ImportResponse, err error) {
	if s.keyContext == nil {
		return s.Send(ctx, r)
	}
	if len(r.APIKeys) == 0 {
		s.keyContext.keep(&r)
		return s.Send(ctx, r)
	}

	err = s.tryKeys(ctx, r, &answer)
	return answer, err
}
