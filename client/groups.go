package client

import (
	"context"
	"io"
	"maps"
	"net/http"
	"net/url"

	"github.com/keystone-auth/keystone/api"
)

// Groups returns one page of the groups. Its filters are role, parent and provider.
func (c *Client) Groups(ctx context.Context, q ListQuery) (out api.Groups, err error) {
	err = c.call(ctx, http.MethodGet, base+"/admin/groups"+q.encode(), nil, &out)
	return out, err
}

// Group returns the group of that name or id.
func (c *Client) Group(ctx context.Context, name string) (out api.Group, err error) {
	err = c.call(ctx, http.MethodGet, inPath("/admin/groups", name), nil, &out)
	return out, err
}

// CreateGroup makes a group without members.
func (c *Client) CreateGroup(ctx context.Context, r api.GroupSpec) (out api.Group, err error) {
	err = c.call(ctx, http.MethodPost, base+"/admin/groups", r, &out)
	return out, err
}

// PatchGroup updates the fields of a group that are set in the request.
func (c *Client) PatchGroup(ctx context.Context, name string, r api.GroupSpec) (out api.Group, err error) {
	err = c.call(ctx, http.MethodPatch, inPath("/admin/groups", name), r, &out)
	return out, err
}

// DeleteGroup removes a group that no client names and that has no groups inside. Its members lose what it gave them.
func (c *Client) DeleteGroup(ctx context.Context, name string) error {
	return c.call(ctx, http.MethodDelete, inPath("/admin/groups", name), nil, nil)
}

// GroupMembers returns one page of a group's direct members. Only q.Cursor and q.PerPage are used.
func (c *Client) GroupMembers(ctx context.Context, name string, q ListQuery) (out api.GroupMembers, err error) {
	err = c.call(ctx, http.MethodGet, inPath("/admin/groups", name)+"/members"+q.encode(), nil, &out)
	return out, err
}

// ChangeMembers adds people to a group and removes others, at most [api.MaxMemberChanges] together.
func (c *Client) ChangeMembers(ctx context.Context, name string, r api.MembersRequest) (out api.MembersChanged, err error) {
	err = c.call(ctx, http.MethodPatch, inPath("/admin/groups", name)+"/members", r, &out)
	return out, err
}

// ExplainAccess says whether a user, named by id, username or email address, can use a client, and why. scope is what the client would
// ask for, separated by spaces; "" stands for openid, profile, email and groups.
func (c *Client) ExplainAccess(ctx context.Context, user, clientID, scope string) (out api.AccessExplanation, err error) {
	query := url.Values{"user": {user}}
	if scope != "" {
		query.Set("scope", scope)
	}
	err = c.call(ctx, http.MethodGet, inPath("/admin/clients", clientID)+"/access/explain?"+query.Encode(), nil, &out)
	return out, err
}

// AccessReport returns one page of the people who can use a client. Only q.Cursor and q.PerPage are used.
func (c *Client) AccessReport(ctx context.Context, clientID string, q ListQuery) (out api.AccessReport, err error) {
	err = c.call(ctx, http.MethodGet, inPath("/admin/clients", clientID)+"/access"+q.encode(), nil, &out)
	return out, err
}

// ExportAccessReport writes everybody who can use a client as CSV.
func (c *Client) ExportAccessReport(ctx context.Context, clientID string, w io.Writer) error {
	return c.copyOf(ctx, "/admin/clients/"+url.PathEscape(clientID)+"/access/export", w)
}

// Holders returns one page of those who have a scope, a role or a group. Only q.Cursor and q.PerPage are used.
func (c *Client) Holders(ctx context.Context, of api.HoldersQuery, q ListQuery) (out api.Holders, err error) {
	q.Filters = holderFilters(of)
	err = c.call(ctx, http.MethodGet, base+"/admin/access/report"+q.encode(), nil, &out)
	return out, err
}

// ExportHolders writes everybody who has a scope, a role or a group as CSV.
func (c *Client) ExportHolders(ctx context.Context, of api.HoldersQuery, w io.Writer) error {
	return c.copyOf(ctx, "/admin/access/report/export"+ListQuery{Filters: holderFilters(of)}.encode(), w)
}

func holderFilters(of api.HoldersQuery) map[string]string {
	filters := map[string]string{"scope": of.Scope, "role": of.Role, "group": of.Group}
	maps.DeleteFunc(filters, func(_, name string) bool { return name == "" })
	return filters
}

// PreviewAccess counts who would lose access by one change, without making it.
func (c *Client) PreviewAccess(ctx context.Context, r api.AccessPreviewRequest) (out api.AccessLoss, err error) {
	err = c.call(ctx, http.MethodPost, base+"/admin/access/preview", r, &out)
	return out, err
}
