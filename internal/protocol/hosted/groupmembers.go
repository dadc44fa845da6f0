package hosted

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// The fields of the page of one managed group.
const (
	fieldPerson = "person" // the username or email address of somebody to add
	fieldRemove = "remove" // the id of a member
	fieldPeople = "people" // how many an invitation is for
	fieldAfter  = "after"  // in the address: the id of the last member on the page before
)

// maxShownMembers is how many members one page has.
const maxShownMembers = 200

// managedGroup shows a manager one group, and does what its forms ask for.
func (s *Site) managedGroup(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	id, _ := iam.ParseID(q.value(fieldGroup))
	page := pages.ManagedGroup{
		Form:       q.form(PathGroups),
		Back:       PathGroups,
		Changed:    pages.GroupChange(q.Query.Get(fieldChanged)),
		People:     "1",
		InviteTerm: pages.Term{For: "1d"},
	}
	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error { return s.describeManagedGroup(r, q, b, id, &page) }); err != nil {
		return nil, err
	}

	if q.Form.Has(fieldGroupName) {
		reply, err := s.nameGroup(ctx, q, b, id)
		if page.Faults = s.groupNameFaults(q, err); page.Faults == nil {
			return reply, err
		}
		page.NewName = q.Form.Get(fieldGroupName)
	} else if q.isPost() {
		reply, err := s.changeManagedGroup(ctx, q, b, id, &page)
		if page.Faults = s.managerFaults(err); page.Faults == nil {
			return reply, err
		}
	}

	page.Form = stampForm(page.Form, s.Now())
	return s.show(q, new(Reply), statusOf(page.Faults), page)
}

// changeManagedGroup makes the change that a form asks for. It copies the input to the page, in case the change is
// refused.
func (s *Site) changeManagedGroup(ctx context.Context, q *Request, b *iam.Browser, group iam.ID, page *pages.ManagedGroup) (_ *Reply, err error) {
	members := accounts.MemberChange{Group: group, By: asManager(b), Origin: q.by(b)}
	reply := &Reply{Status: http.StatusSeeOther}
	var change pages.GroupChange
	switch {
	case q.Form.Has(fieldPeople):
		page.Note, page.People, page.InviteTerm = q.Form.Get("note"), q.Form.Get(fieldPeople), q.term()
		return s.printSlip(ctx, q, b, group, page)
	case q.Form.Has(fieldWithdraw):
		change = pages.InvitationWithdrawn
		if reply.Index, err = s.Accounts.RevokeInvitation(ctx, q.by(b), asManager(b), q.formID(fieldWithdraw)); iam.CodeOf(err) == iam.NotFound {
			change, err = "", nil // it may have been used a moment ago, so the page must not say that it was withdrawn
		}
	case q.Form.Has(fieldRemove):
		change, members.Remove = pages.MemberRemoved, []iam.ID{q.formID(fieldRemove)}
		_, reply.Index, err = s.Accounts.ChangeMembers(ctx, members)
	default:
		page.Person, page.AddTerm = q.Form.Get(fieldPerson), q.term()
		change, reply.Index, err = s.addMember(ctx, members, page.Person, page.AddTerm, page.Limit)
	}

	reply.Location = addressOf(page.Form, fieldChanged, string(change))
	return reply, err
}

// addMember adds a person to the group, or gives their membership the chosen end. The form preselects no term, because
// any default would replace the end of an existing membership unnoticed.
func (s *Site) addMember(
	ctx context.Context, members accounts.MemberChange, person string, term pages.Term, limit pages.TermLimit,
) (_ pages.GroupChange, index uint64, err error) {
	members.ReplacesEnd = true
	if members.Until, err = endOfTerm(term, limit, s.Now()); err != nil {
		return "", 0, err
	}
	if members.Add, err = s.Accounts.People(ctx, members.By, fieldPerson, []string{person}); err != nil {
		return "", 0, err
	}

	done, index, err := s.Accounts.ChangeMembers(ctx, members)
	if err != nil {
		return "", 0, err
	}

	expiring, err := s.Accounts.CountExpiringBefore(members.Add, members.Until)
	switch {
	case expiring > 0:
		return pages.MemberExpiresSooner, index, err
	case done.Added > 0:
		return pages.MemberAdded, index, err
	case done.Updated > 0:
		return pages.MemberEndChanged, index, err
	}
	return pages.MemberUnchanged, index, err
}

// printSlip creates an invitation to the group, and shows its secrets.
func (s *Site) printSlip(ctx context.Context, q *Request, b *iam.Browser, group iam.ID, page *pages.ManagedGroup) (*Reply, error) {
	people, err := strconv.Atoi(strings.TrimSpace(page.People))
	if err != nil || people < 1 {
		return nil, iam.Invalid("max_uses", "must be a number")
	}

	until, err := endOfTerm(page.InviteTerm, page.Limit, s.Now())
	if err != nil {
		return nil, err
	}

	id, err := q.formRequestID(b.UserID, s.Now())
	if err != nil {
		return nil, err
	}

	g, _, err := state.Get(s.State, func(r *store.Reader) (iam.Group, bool) { return r.Group(group) })
	if err != nil {
		return nil, err
	}

	i, err := s.Accounts.CreateInvitation(ctx, accounts.NewInvitation{
		Groups:    []string{g.Name},
		Note:      page.Note,
		MaxUses:   people,
		Until:     until,
		By:        asManager(b),
		Origin:    q.by(b),
		RequestID: id,
	})
	if err != nil {
		return nil, err
	}

	slip := pages.Slip{
		Group:   strings.Join(i.Titles, ", "),
		Note:    i.Note,
		URL:     i.URL,
		Code:    i.Code,
		CodeURL: i.CodeURL,
		QRSize:  i.QR.Size,
		QRPath:  i.QR.Path,
		People:  i.MaxUses,
		Expires: i.ExpiresAt.Std(),
		Back:    addressOf(page.Form),
	}
	if until != 0 {
		slip.Until = until.Std()
	}
	if slip.WiFi, err = s.groupOpensWiFi(i.Groups); err != nil {
		return nil, err
	}
	if slip.Applications, err = s.applicationsOfNewcomer(i.Invitation); err != nil {
		return nil, err
	}
	return s.show(q, &Reply{Index: i.Index}, http.StatusOK, slip)
}

func (s *Site) applicationsOfNewcomer(i iam.Invitation) (names []string, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		for _, app := range access.ApplicationsOfNewcomer(r, i) {
			names = append(names, app.Client.Name)
		}
		return nil
	})
	return names, err
}

func (s *Site) describeManagedGroup(r *store.Reader, q *Request, b *iam.Browser, id iam.ID, page *pages.ManagedGroup) error {
	g, _ := r.Group(id)
	m := s.moment(r).ForManyDecisions()
	actor := access.NewActor(m, asManager(b).Permissions)
	if !access.MayListMembers(actor, g) {
		return iam.Errorf(iam.NotFound, "This group does not exist, or you don't manage it.")
	}

	page.Name, page.Limit = groupTitle(r, id), s.termLimit(r, id)
	page.MayAdd = access.MayActFor(actor, access.AddMembers, access.OfGroup(g)) == nil
	page.MayInvite = access.MayInvite(actor, iam.Invitation{Groups: []iam.ID{id}}) == nil
	if !g.Organization.IsZero() { // the invited people become colleagues, not visitors
		page.InviteTerm.For = pages.NoEnd
	}

	page.OnlyColleagues = !actor.Sees(iam.ID{})
	page.MayRename = access.MayActFor(actor, access.UpdateGroup, access.OfGroup(g)) == nil
	_, page.NewName, _ = iam.SplitOrganizationGroup(g.Name)
	if access.MayActFor(actor, access.DeleteGroup, access.OfGroup(g)) == nil {
		page.Delete = with(PathGroups, fieldGroup, id.String(), fieldDelete, "1")
	}

	for _, i := range r.InvitationsTo(id) {
		if actor.SeesInvitation(i) && access.InvitationWorks(m, i) {
			page.Invitations = append(page.Invitations, pages.OpenInvitation{
				ID:      i.ID.String(),
				Note:    i.Note,
				Uses:    i.Uses,
				MaxUses: i.MaxUses,
				Expires: i.ExpiresAt.Std(),
			})
		}
	}

	after, _ := iam.ParseID(q.Query.Get(fieldAfter))
	ids := actor.VisibleMembers(g, after, maxShownMembers+1)
	if len(ids) > maxShownMembers {
		ids = ids[:maxShownMembers]
		page.Next = addressOf(page.Form, fieldAfter, ids[len(ids)-1].String())
	}

	for _, member := range ids {
		u, _ := r.User(member)
		terms := access.TermsOf(r, u, id)
		if access.StateOfMembership(r, u.ID, terms) == access.MembershipEnded {
			continue
		}

		shown := pages.GroupMember{ID: u.ID.String(), Person: personOf(u)}
		shown.Removable = terms.Source != iam.SourceCenter && access.MayActFor(actor, access.ChangeMembers, access.OfMember(g, u)) == nil
		if terms.Until != 0 {
			shown.Until = terms.Until.Std()
		}
		if u.ExpiresBefore(terms.Until) {
			shown.AccountExpires = u.ExpiresAt.Std()
		}

		page.Members = append(page.Members, shown)
	}

	name := func(m pages.GroupMember) string { return iam.Fold(cmp.Or(m.Person.Name, m.Person.Username)) }
	slices.SortFunc(page.Members, func(a, b pages.GroupMember) int { return cmp.Compare(name(a), name(b)) })
	return nil
}
