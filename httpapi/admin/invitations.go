package admin

import (
	"cmp"
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/render"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

var groupQuery = engine.Parameter{
	Name:   "group",
	Text:   "Only those for the group with this ID or name.",
	Schema: isText,
}

func (a *API) invitationRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/invitations",
			Handle:     engine.Handle(a.groupInvitations),
			Permission: iam.ScopeReadUsers,
			Managers:   true,
			Doc: engine.Doc{
				Tag:     "Groups",
				Summary: "List invitations to groups",
				ID:      "listGroupInvitations",
				Success: "The invitations that can still be used, without their secrets.",
				Query:   []engine.Parameter{groupQuery},
				Fails:   []iam.Code{iam.ValidationError},
			},
		},
		{
			Method:   "POST",
			Path:     "/invitations",
			Handle:   engine.Handle(a.createGroupInvitation),
			Action:   access.InviteMembers,
			Managers: true,
			Body:     engine.BodyJSON,
			Created:  true,
			Doc: engine.Doc{
				Tag:     "Groups",
				Summary: "Invite people to groups",
				ID:      "createGroupInvitation",
				Success: "The invitation. Its link and its code are shown only once.",
				Text: "Anybody who has the link or the code can join the groups, with a new account or an existing one. " +
					"By default, a new account is an outsider: " +
					"it can use only the applications that name one of its roles or groups. " +
					"The invitation stops working if you later lose the permission that you needed to create it. You can't invite " +
					"people to a group that grants administrative or support rights.",
				Fails: []iam.Code{iam.Forbidden, iam.Conflict},
			},
		},
		{
			Method:       "DELETE",
			Path:         "/invitations/{id}",
			Handle:       engine.Handle(a.deleteGroupInvitation),
			Action:       access.ChangeMembers,
			Managers:     true,
			MayEndAccess: true,
			Doc: engine.Doc{
				Tag:     "Groups",
				Summary: "Withdraw a group invitation",
				ID:      "deleteGroupInvitation",
				Success: "The invitation is withdrawn.",
				InPath:  "The `id` of the invitation.",
				Text:    "People who have used the invitation keep their accounts and memberships.",
			},
		},
	}
}

// visibleGroups returns a filter for the groups that match the query, and whose requests and invitations the caller may
// see.
func (a *API) visibleGroups(r *store.Reader, x *engine.Exchange) (func(iam.ID) bool, error) {
	actor, key := a.actor(r, x), x.Query("group")
	wanted, exists := resource.GroupByKey(r, key)
	if key != "" && (!exists || !access.MayListMembers(actor, wanted)) {
		return nil, iam.Invalid("group", "must be an existing group, and you must have permission to list its members")
	}

	return func(id iam.ID) bool {
		g, _ := r.Group(id)
		return (key == "" || id == wanted.ID) && access.MayListMembers(actor, g)
	}, nil
}

func describeGroupInvitation(r *store.Reader, actor *access.Actor, i iam.Invitation) api.GroupInvitation {
	if !actor.SeesUser(i.Maker) { // to an organization, everybody who runs the cluster is the operator
		i.Maker = iam.ID{}
	}

	u, _ := r.User(i.Maker)
	c, _ := r.Client(i.Maker)
	return api.GroupInvitation{
		ID:         i.ID.String(),
		Groups:     access.GroupNames(r, i.Groups),
		Note:       i.Note,
		MadeBy:     cmp.Or(u.Username, c.ClientID, iam.ActorOperator),
		MaxUses:    i.MaxUses,
		Uses:       i.Uses,
		CreatedAt:  i.CreatedAt.Std(),
		ExpiresAt:  i.ExpiresAt.Std(),
		Until:      render.TimeOrNull(i.Until),
		IsOutsider: !i.ForStaff,
	}
}

func describeNewAccount(r *store.Reader, i iam.Invitation) *api.NewAccountAccess {
	out := &api.NewAccountAccess{IsOutsider: !i.ForStaff, Applications: []string{}}
	for _, app := range access.ApplicationsOfNewcomer(r, i) {
		out.Applications = append(out.Applications, app.Client.ClientID)
	}
	return out
}

func (a *API) groupInvitations(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.GroupInvitations, error) {
	out := api.GroupInvitations{Invitations: []api.GroupInvitation{}}
	err := a.State.ReadLatest(ctx, func(r *store.Reader) error {
		visible, err := a.visibleGroups(r, x)
		if err != nil {
			return err
		}

		m := access.Moment{State: r, Now: x.Now}.ForManyDecisions()
		actor := a.actor(r, x)
		for _, i := range r.Invitations() {
			if slices.ContainsFunc(i.Groups, visible) && actor.SeesInvitation(i) && access.InvitationWorks(m, i) {
				out.Invitations = append(out.Invitations, describeGroupInvitation(r, actor, i))
			}
		}
		return nil
	})
	return out, err
}

func (a *API) createGroupInvitation(ctx context.Context, x *engine.Exchange, in api.GroupInvitationRequest) (out api.GroupInvitation, err error) {
	until, err := membershipEnd("until", in.Until, x.Now)
	if err != nil {
		return out, err
	}

	issued, err := a.Accounts.CreateInvitation(ctx, accounts.NewInvitation{
		Groups:   in.Groups,
		Note:     in.Note,
		MaxUses:  in.MaxUses,
		Seconds:  in.ExpiresIn,
		Until:    until,
		ForStaff: in.IsOutsider != nil && !*in.IsOutsider,
		By:       by(x),
		Origin:   x.Origin(),
	})
	if err != nil {
		return out, err
	}

	x.Reflects(issued.Index)
	err = a.Store.View(func(r *store.Reader) error {
		out = describeGroupInvitation(r, a.actor(r, x), issued.Invitation)
		out.NewAccount = describeNewAccount(r, issued.Invitation)
		return nil
	})

	out.URL, out.QRCode, out.Code, out.CodeURL = issued.URL, issued.QR.SVG(), issued.Code, issued.CodeURL
	out.Sheet = a.Login.Letters().To(x.Origin(), iam.User{}).SheetOfInvitation(out)
	return out, err
}

func (a *API) deleteGroupInvitation(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	id, err := iam.ParseID(x.Key("id"))
	if err != nil {
		return api.Message{}, engine.NotFound()
	}
	index, err := a.Accounts.RevokeInvitation(ctx, x.Origin(), by(x), id)
	x.Reflects(index)
	return api.Message{Message: "Invitation withdrawn"}, err
}
