package admin

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/render"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/manage/accessreport"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

const inPathGroup = "The group's id or name. Write a slash as %2F."

var isText = engine.Object{{"type", "string"}}

// cursorPageQuery has the query parameters of a list that has cursors but no page numbers.
var cursorPageQuery = []engine.Parameter{
	{
		Name:   "per_page",
		Text:   "Maximum number of results.",
		Schema: engine.Object{{"type", "integer"}, {"minimum", 1}, {"maximum", 100}, {"default", 20}},
	},
	{Name: "cursor", Text: "The `next_cursor` of the previous response.", Schema: isText},
}

func (a *API) groupRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/groups",
			Handle:     engine.Handle(a.groups),
			Permission: iam.ScopeReadRoles,
			Doc: engine.Doc{
				Tag:     "Groups",
				Summary: "List groups",
				ID:      "listGroups",
				Success: "One page of groups.",
				Sorts:   []string{"name", "created_at"},
				Rising:  true,
				Query: []engine.Parameter{
					{Name: "role", Text: "Only groups that have this role directly.", Schema: isText},
					{Name: "parent", Text: "Only groups that are nested directly in this group.", Schema: isText},
					{Name: "provider", Text: "Only groups whose members are managed by this identity provider.", Schema: isText},
				},
			},
		},
		{
			Method:     "POST",
			Path:       "/groups",
			Handle:     engine.Handle(a.createGroup),
			Action:     access.CreateGroup,
			Body:       engine.BodyJSON,
			Created:    true,
			Idempotent: true,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:       "Groups",
				Summary:   "Create a group",
				ID:        "createGroup",
				Success:   "The new group.",
				Versioned: true,
				Fails:     []iam.Code{iam.Forbidden},
			},
		},
		{
			Method:     "GET",
			Path:       "/groups/{id}",
			Handle:     engine.Handle(a.group),
			Permission: iam.ScopeReadRoles,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:       "Groups",
				Summary:   "Get a group",
				ID:        "readGroup",
				Success:   "The group.",
				InPath:    inPathGroup,
				Versioned: true,
			},
		},
		{
			Method:       "PATCH",
			Path:         "/groups/{id}",
			Handle:       engine.Handle(a.patchGroup),
			Action:       access.UpdateGroup,
			Body:         engine.BodyJSON,
			Revokes:      true,
			MayEndAccess: true,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:       "Groups",
				Summary:   "Update a group",
				ID:        "patchGroup",
				Success:   "The updated group.",
				InPath:    inPathGroup,
				Versioned: true,
				Text:      "To change any field other than the description, you need `admin:roles` and `admin:users`.",
				Fails:     []iam.Code{iam.Forbidden, iam.Conflict},
			},
		},
		{
			Method:       "DELETE",
			Path:         "/groups/{id}",
			Handle:       engine.Handle(a.deleteGroup),
			Action:       access.DeleteGroup,
			Revokes:      true,
			MayEndAccess: true,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:       "Groups",
				Summary:   "Delete a group",
				ID:        "deleteGroup",
				Success:   "The group is deleted.",
				InPath:    inPathGroup,
				Versioned: true,
				Text: "The response is 409 if a client uses the group, or if the group has nested " +
					"groups.",
				Fails: []iam.Code{iam.Forbidden, iam.Conflict},
			},
		},
		{
			Method:     "GET",
			Path:       "/groups/{id}/members",
			Handle:     engine.Handle(a.groupMembers),
			Permission: iam.ScopeReadUsers,
			Managers:   true,
			Doc: engine.Doc{
				Tag:     "Groups",
				Summary: "List the direct members of a group",
				ID:      "listGroupMembers",
				Success: "One page of members.",
				InPath:  inPathGroup,
				Text:    "To search the members, or to include members of nested groups, list users with the parameter `group`.",
				Query:   cursorPageQuery,
				Fails:   []iam.Code{iam.ValidationError},
			},
		},
		{
			Method:       "PATCH",
			Path:         "/groups/{id}/members",
			Handle:       engine.Handle(a.changeGroupMembers),
			Action:       access.ChangeMembers,
			Managers:     true,
			Body:         engine.BodyJSON,
			Revokes:      true,
			MayEndAccess: true,
			Doc: engine.Doc{
				Tag:     "Groups",
				Summary: "Add and remove members",
				ID:      "changeGroupMembers",
				Success: "How many people were added and removed.",
				InPath:  inPathGroup,
				Text: "If a person loses access to an application, the person's tokens for that application are revoked. Repeating the " +
					"request has no effect.",
				Fails: []iam.Code{iam.Forbidden, iam.Conflict},
			},
		},
	}
}

func describeGroup(r *store.Reader, g iam.Group) api.Group {
	spec := resource.GroupSpec(r, g)
	return api.Group{
		ID:                  g.ID.String(),
		Name:                g.Name,
		Description:         g.Description,
		Roles:               spec.Roles.Value,
		Parents:             spec.Parents.Value,
		Provider:            spec.Provider.Value,
		ExternalID:          g.ExternalID,
		MemberCount:         access.CountMembers(r, g, maxUserCount),
		CreatedAt:           g.CreatedAt.Std(),
		UpdatedAt:           g.UpdatedAt.Std(),
		Fed:                 g.Fed,
		Protected:           g.Protected,
		ManagedBy:           spec.ManagedBy.Value,
		AllowRequests:       g.AllowRequests,
		RequireSecondPerson: g.SecondPerson,
		MaxMembership:       g.MaxMembership,
		Organization:        access.OrganizationName(r, g.Organization),
		Posix:               describePosix(r, g.ID),
	}
}

// maxSortedName is how many bytes of a name are used for sorting. More would not fit into a cursor.
const maxSortedName = 600

// groups lists the groups, by name unless another order is asked for.
func (a *API) groups(_ context.Context, x *engine.Exchange, _ engine.Nothing) (api.Groups, error) {
	return a.listGroups(x, func(r *store.Reader) groupSource { return groupSource{r.Groups, groupFilter(r, x)} })
}

// groupSource has the groups of a list: those of rows that fit.
type groupSource struct {
	rows func(after iam.ID, most int) []iam.Group
	fits func(iam.Group) bool
}

func (a *API) listGroups(x *engine.Exchange, sourceIn func(*store.Reader) groupSource) (out api.Groups, err error) {
	query, err := x.ListUp("name", "created_at")
	if err != nil {
		return out, err
	}

	place := func(g iam.Group) engine.Position {
		name := iam.Fold(g.Name)
		return engine.PlaceOf(query, g.ID, map[string]string{
			"name":       name[:min(len(name), maxSortedName)],
			"created_at": engine.ByTime(g.CreatedAt),
		})
	}

	err = a.Store.View(func(r *store.Reader) error {
		r.ShareRows()
		var shown []iam.Group
		source := sourceIn(r)
		fits := func(g iam.Group) bool { return query.Finds(g.Name, g.Description) && source.fits(g) }
		shown, out.Page = engine.PaginateTable(query, source.rows, r.Group, place, fits)
		out.Groups = engine.Each(shown, func(g iam.Group) api.Group { return a.groupFor(x)(r, g, "") })
		return nil
	})
	return out, err
}

func groupFilter(r *store.Reader, x *engine.Exchange) func(iam.Group) bool {
	roleKey, parentKey, providerName := x.Query("role"), x.Query("parent"), x.Query("provider")
	role, _ := resource.RoleByKey(r, roleKey)
	parent, _ := resource.GroupByKey(r, parentKey)
	provider, known := r.ProviderByName(providerName)
	return func(g iam.Group) bool {
		return (roleKey == "" || slices.Contains(g.Roles, role.ID)) && (parentKey == "" || slices.Contains(g.Parents, parent.ID)) &&
			(providerName == "" || known && g.Provider == provider.ID)
	}
}

// groupInPath finds the group that the path names.
func (a *API) groupInPath(ctx context.Context, x *engine.Exchange) (iam.Group, error) {
	if x.ByOrganizationAdmin() {
		return a.Resources.GroupOfOrganization(ctx, x.Agent, x.Key("id"))
	}

	g, known, err := state.Find(ctx, a.State, func(r *store.Reader) (iam.Group, bool) { return resource.GroupByKey(r, x.Key("id")) })
	if err == nil && !known {
		err = engine.NotFound()
	}
	return g, err
}

// groupOfMembers is groupInPath for the routes that admit managers. A manager gets the same error for every group that
// they don't manage, whether or not it exists.
func (a *API) groupOfMembers(ctx context.Context, x *engine.Exchange) (g iam.Group, err error) {
	if x.Caller.Grants(x.Route.Permission) {
		return a.groupInPath(ctx, x)
	}
	err = a.State.ReadLatest(ctx, func(r *store.Reader) error {
		g, _ = resource.GroupByKey(r, x.Key("id"))
		return access.CheckManages(a.actor(r, x), g, x.Route.Permission)
	})
	return g, err
}

func (a *API) group(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (out api.Group, err error) {
	g, err := a.groupInPath(ctx, x)
	if err != nil {
		return out, err
	}

	x.Version(g.Revision())
	err = a.Store.View(func(r *store.Reader) error {
		out = a.groupFor(x)(r, g, "")
		return nil
	})
	return out, err
}

func (a *API) createGroup(ctx context.Context, x *engine.Exchange, r api.GroupSpec) (api.Group, error) {
	if err := a.keepInOrganization(ctx, x, r); err != nil {
		return api.Group{}, err
	}
	return applied(a, x, a.groupFor(x))(a.Resources.Groups().Create(ctx, editOf(x), r))
}

func (a *API) patchGroup(ctx context.Context, x *engine.Exchange, r api.GroupSpec) (api.Group, error) {
	if err := a.keepInOrganization(ctx, x, r); err != nil {
		return api.Group{}, err
	}
	return applied(a, x, a.groupFor(x))(a.Resources.Groups().Update(ctx, editOf(x), x.Key("id"), r))
}

func (a *API) deleteGroup(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	if err := a.keepInOrganization(ctx, x, api.GroupSpec{}); err != nil {
		return api.Message{}, err
	}

	index, err := a.Resources.DeleteGroup(ctx, editOf(x), x.Key("id"))
	x.Reflects(index)
	return api.Message{Message: "Group deleted successfully"}, err
}

// parseCursorPage parses cursorPageQuery. It returns the ID after which the list continues, and the page size.
func parseCursorPage(x *engine.Exchange) (after iam.ID, most int, err error) {
	q, err := x.List("id")
	if q.After != nil {
		after = q.After.ID
	}
	return after, q.PerPage, err
}

// cursorAfter returns the cursor that parseCursorPage reads. It returns nil for the zero ID, which ends the list.
func cursorAfter(id iam.ID) *string {
	if id.IsZero() {
		return nil
	}
	return new(engine.Position{ID: id}.Cursor("id"))
}

func (a *API) groupMembers(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (out api.GroupMembers, err error) {
	after, most, wrong := parseCursorPage(x)
	g, err := a.groupOfMembers(ctx, x)
	if err := cmp.Or(wrong, err); err != nil {
		return out, err
	}

	err = a.Store.View(func(r *store.Reader) error {
		ids := a.actor(r, x).VisibleMembers(g, after, most+1)
		if len(ids) > most {
			ids, out.NextCursor = ids[:most], cursorAfter(ids[most-1])
		}

		out.Members = engine.Each(ids, func(id iam.ID) api.GroupMember {
			u, _ := r.User(id)
			member := api.GroupMember{
				ID:              id.String(),
				Username:        u.Username,
				Email:           u.Email,
				FullName:        accessreport.ListedName(u),
				IsActive:        u.ShownAsActive(),
				NoAccess:        access.WhyNoAccess(r, u, x.Now),
				MembershipTerms: render.MembershipTerms(r, u, g.ID),
			}
			if u.ExpiresBefore(access.TermsOf(r, u, g.ID).Until) {
				member.AccountExpiresAt = new(u.ExpiresAt.Std())
			}
			return member
		})
		return nil
	})
	return out, err
}

func (a *API) changeGroupMembers(ctx context.Context, x *engine.Exchange, r api.MembersRequest) (out api.MembersChanged, err error) {
	if len(r.Add)+len(r.Remove) > api.MaxMemberChanges {
		return out, iam.Invalid("add", "must list fewer people. The fields \"add\" and \"remove\" can list at most %d people in total", api.MaxMemberChanges)
	}

	g, err := a.groupOfMembers(ctx, x)
	if err != nil {
		return out, err
	}

	add, badAdd := a.Accounts.People(ctx, by(x), "add", r.Add)
	remove, badRemove := a.Accounts.People(ctx, by(x), "remove", r.Remove)
	until, badUntil := endOfAdded(r, x.Now)
	if err := cmp.Or(badAdd, badRemove, badUntil); err != nil {
		return out, err
	}
	if len(iam.Without(add, remove)) < len(add) {
		return out, iam.Invalid("remove", "must not list somebody who is also listed in the field \"add\"")
	}

	done, index, err := a.Accounts.ChangeMembers(ctx, accounts.MemberChange{
		Group:       g.ID,
		Add:         add,
		Remove:      remove,
		Until:       until,
		OnlyShorten: r.OnlyShorten,
		ReplacesEnd: r.Permanent || (r.Until != nil && !r.KeepLonger),
		By:          by(x),
		Origin:      originWithReason(x, r.Reason),
	})

	x.Reflects(index)
	out = api.MembersChanged{Added: done.Added, Removed: done.Removed, Updated: done.Updated}
	if done.Until != 0 {
		out.Until = new(done.Until.Std())
	}
	if r.Until == nil && !r.Permanent {
		until = x.Now // an account that has expired already is always worth a note
	}
	if err == nil {
		out.ExpireSooner, err = a.Accounts.CountExpiringBefore(add, until)
	}
	return out, err
}

// originWithReason is the origin of a request that says why it changes a user.
func originWithReason(x *engine.Exchange, reason string) fsm.Origin {
	o := x.Origin()
	o.Reason = typed.Line(reason)
	return o
}

// endOfAdded reads the end of the memberships that a request adds.
func endOfAdded(r api.MembersRequest, now iam.Time) (iam.Time, error) {
	switch {
	case r.Until != nil && len(r.Add) == 0:
		return 0, iam.Invalid("until", "can't be set unless the field \"add\" lists at least one person")
	case r.OnlyShorten && (r.Permanent || r.KeepLonger):
		return 0, iam.Invalid("only_shorten", "can't be combined with the field \"permanent\" or \"keep_longer\"")
	case r.Until != nil && r.Permanent:
		return 0, iam.Invalid("until", "must be left out if the field \"permanent\" is true")
	}
	return membershipEnd("until", r.Until, now)
}

// membershipEnd reads the end of a membership from a request. It is 0 for none.
func membershipEnd(field string, until *time.Time, now iam.Time) (iam.Time, error) {
	if until == nil {
		return 0, nil
	}
	return iam.MembershipEnd(field, *until, now)
}

func roleEnds(asked *map[string]*time.Time, now iam.Time) (_ *map[string]iam.Time, err error) {
	if asked == nil {
		return nil, nil
	}

	ends := map[string]iam.Time{}
	for role, until := range *asked {
		if ends[role], err = membershipEnd("role_ends", until, now); err != nil {
			return nil, err
		}
	}
	return &ends, nil
}
