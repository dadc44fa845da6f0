package hosted

import (
	"context"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// correctionOf returns the form for a colleague's names, and for the address if the administrator may change that.
func (s *Site) correctionOf(a administrator, u iam.User) (pages.CorrectPerson, error) {
	form := profileForm(u)
	form.Action = PathPerson
	form.Hidden = append(form.Hidden,
		pages.Field{Name: fieldColleague, Value: u.ID.String()},
		pages.Field{Name: fieldTask, Value: string(pages.Correct)},
	)

	page := pages.CorrectPerson{
		Form:   form,
		Person: personOf(u),
		Names:  pages.Names{FirstName: u.FirstName, LastName: u.LastName, DisplayName: u.DisplayName},
		Email:  u.Email,
		Back:   addressOfPerson(u.ID),
	}

	err := s.State.Read(func(r *store.Reader) error {
		actor := access.NewActor(s.moment(r), a.caller.By.Permissions)
		page.MayChangeEmail = access.MayActFor(actor, access.ChangeEmail, access.OfUser(u)) == nil
		return nil
	})
	return page, err
}

// correct saves the edited fields of correctionOf, or shows the form again with what is wrong.
func (s *Site) correct(ctx context.Context, q *Request, a administrator, u iam.User) (*Reply, error) {
	page, err := s.correctionOf(a, u)
	if err != nil {
		return nil, err
	}

	// The address is always read, so that it is refused and not dropped if the invitation has been used meanwhile.
	entered := pages.Profile{
		FirstName:      u.FirstName,
		LastName:       u.LastName,
		DisplayName:    u.DisplayName,
		Email:          u.Email,
		MayChangeEmail: true,
	}
	wanted := q.readProfile(&entered)
	page.Names = pages.Names{FirstName: entered.FirstName, LastName: entered.LastName, DisplayName: entered.DisplayName}
	page.Email = entered.Email

	// A display name that only repeats the other two would hide this correction, or the next one.
	repeats := entered.DisplayName == fullName(page.Names) || (wanted.DisplayName == nil && u.DisplayName == u.FullName())
	if repeats && (wanted.FirstName != nil || wanted.LastName != nil) {
		wanted.DisplayName = new("")
	}

	_, index, err := s.Accounts.UpdateUser(ctx, a.about(u.ID), wanted)
	switch code := iam.CodeOf(err); {
	case code == iam.Conflict && wanted.Email != nil:
		page.Faults = []pages.Fault{{Code: pages.Taken, Field: "email"}}
	case code == iam.ValidationError:
		page.Faults = explainNames(faultsOf(err, s.Now()))
	default:
		reply := redirect(addressOfPerson(u.ID, fieldChanged, string(pages.Correct)))
		reply.Index = index
		return reply, err
	}
	return s.show(q, new(Reply), statusOf(page.Faults), page)
}
