package hosted

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// This file has the forms with which an organization's administrators create, rename and delete its groups.

const (
	fieldGroupName = "name"   // without the organization's prefix
	fieldDelete    = "delete" // asks to delete the group in fieldGroup
)

func (a administrator) edit() resource.Edit {
	return resource.Edit{
		Origin: a.caller.Origin,
		By:     a.caller.By.Permissions,
		Match:  func(iam.ID) (uint64, error) { return 0, nil },
	}
}

// nameGroup renames a group, or creates one if group is zero. It leads to the group's page.
func (s *Site) nameGroup(ctx context.Context, q *Request, b *iam.Browser, group iam.ID) (*Reply, error) {
	a, err := s.administratorOf(ctx, q, b)
	if err != nil {
		return nil, err
	}

	short := typed.Line(q.Form.Get(fieldGroupName))
	if short == "" {
		return nil, iam.Invalid(fieldGroupName, "is required")
	}

	edit, spec := a.edit(), api.GroupSpec{Name: api.To(a.organization.NameOfGroup(short))}
	change := pages.GroupRenamed
	var done *resource.Plan[iam.Group]
	if group.IsZero() {
		change = pages.GroupCreated
		if edit.Origin.RequestID, err = q.formRequestID(b.UserID, s.Now()); err != nil {
			return nil, err
		}
		done, err = s.Resources.Groups().Create(ctx, edit, spec)
	} else {
		done, err = s.Resources.Groups().Update(ctx, edit, group.String(), spec)
	}
	if err != nil {
		return nil, err
	}

	next := with(PathGroups, fieldGroup, done.Row.ID.String(), fieldChanged, string(change))
	return &Reply{Status: http.StatusSeeOther, Location: next, Index: done.Index}, nil
}

// groupNameFaults is managerFaults for a form with the name of a group.
func (s *Site) groupNameFaults(q *Request, err error) []pages.Fault {
	switch {
	case iam.CodeOf(err) == iam.Conflict:
		return []pages.Fault{{Code: pages.Taken, Field: fieldGroupName}}
	case fieldOfRefusal(err) != fieldGroupName:
		return s.managerFaults(err)
	case typed.Line(q.Form.Get(fieldGroupName)) == "":
		return []pages.Fault{{Code: pages.Required, Field: fieldGroupName}}
	}
	return []pages.Fault{{Code: pages.BadText, Field: fieldGroupName}}
}

// deleteGroup asks whether to delete a group, and deletes it. A second click and the Back button find the group gone,
// and lead to the list.
func (s *Site) deleteGroup(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	a, err := s.administratorOf(ctx, q, b)
	if err != nil {
		return nil, err
	}

	g, err := s.Resources.GroupOfOrganization(ctx, a.caller.Origin.Agent, q.value(fieldGroup))
	if iam.CodeOf(err) == iam.NotFound {
		return redirect(PathGroups), nil
	}
	if err != nil {
		return nil, err
	}

	page := pages.ConfirmGroupDeletion{
		Form: q.form(PathGroups),
		Back: with(PathGroups, fieldGroup, g.ID.String()),
	}
	if err := s.State.Read(func(r *store.Reader) error {
		page.Name = groupTitle(r, g.ID)
		return nil
	}); err != nil {
		return nil, err
	}
	if !q.isPost() {
		return s.show(q, new(Reply), http.StatusOK, page)
	}

	reply := redirect(with(PathGroups, fieldChanged, string(pages.GroupDeleted)))
	reply.Index, err = s.Resources.DeleteGroup(ctx, a.edit(), g.ID.String())
	switch code := iam.CodeOf(err); {
	case err == nil, code == iam.NotFound:
		return reply, nil
	case code == iam.Conflict:
		page.Faults = []pages.Fault{{Code: pages.GroupInUse}}
	default:
		page.Faults = s.managerFaults(err)
	}

	if page.Faults == nil {
		return nil, err
	}
	return s.show(q, new(Reply), statusOf(page.Faults), page)
}
