package hosted

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// PathGroups is the page on which managers answer access requests, and change the members of the group in fieldGroup.
const PathGroups = "/account/groups"

const fieldGroup = "group" // its id

// maxShownRequests bounds the page. Further requests appear as these are answered.
const maxShownRequests = 50

func asManager(b *iam.Browser) accounts.By {
	return accounts.By{Permissions: access.OnAccountPage(b.UserID), User: b.UserID}
}

func (s *Site) moment(r *store.Reader) access.Moment {
	return access.Moment{State: r, Now: s.Now()}
}

// groupTitle names a group as its invitations do.
func groupTitle(r *store.Reader, id iam.ID) string {
	return strings.Join(access.GroupTitles(r, []iam.ID{id}), "")
}

// formID returns the id in a field of the form. A text that is no id gives the zero id, which no row has.
func (q *Request) formID(name string) iam.ID {
	id, _ := iam.ParseID(q.Form.Get(name))
	return id
}

// fieldOfRefusal returns the first field that a validation error names, and "" for other errors.
func fieldOfRefusal(err error) string {
	var refusal *iam.Error
	if errors.As(err, &refusal) && len(refusal.Fields) > 0 {
		return refusal.Fields[0].Field
	}
	return ""
}

// Groups shows managers their groups and the access requests for them, or one of the groups.
func (s *Site) Groups(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	if q.value(fieldDelete) != "" {
		return s.deleteGroup(ctx, q, b)
	}
	if q.value(fieldGroup) != "" {
		return s.managedGroup(ctx, q, b)
	}

	page := pages.ManagedGroups{
		Form:    stampForm(pages.Form{Action: PathGroups}, s.Now()),
		Now:     s.Now().Std(),
		Changed: pages.GroupChange(q.Query.Get(fieldChanged)),
		NewName: q.Form.Get(fieldGroupName),
	}
	if q.Form.Has(fieldGroupName) {
		reply, err := s.nameGroup(ctx, q, b, iam.ID{})
		if page.Faults = s.groupNameFaults(q, err); page.Faults == nil {
			return reply, err
		}
	} else if q.isPost() {
		change, index, err := s.answerRequest(ctx, q, b)
		if err == nil {
			return &Reply{
				Status:   http.StatusSeeOther,
				Location: with(PathGroups, fieldChanged, string(change)),
				Index:    index,
			}, nil
		}

		page.Answered, page.Term = q.Form.Get("request"), q.term()
		page.Faults = s.managerFaults(err)
		if iam.CodeOf(err) == iam.NotFound {
			page.Faults = []pages.Fault{{Code: pages.RequestGone}}
		}
		if page.Faults == nil {
			return nil, err
		}
	}

	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		s.describeManagedGroups(r, b, &page)
		return nil
	}); err != nil {
		return nil, err
	}
	return s.show(q, new(Reply), statusOf(page.Faults), page)
}

func (s *Site) answerRequest(ctx context.Context, q *Request, b *iam.Browser) (pages.GroupChange, uint64, error) {
	id := q.formID("request")
	if q.Form.Get(pages.Answer) != pages.Allow {
		index, err := s.Accounts.DeclineRequest(ctx, q.by(b), asManager(b), id)
		return pages.RequestDeclined, index, err
	}

	var limit pages.TermLimit
	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		a, _ := r.AccessRequest(id)
		limit = s.termLimit(r, a.Group)
		return nil
	}); err != nil {
		return "", 0, err
	}

	until, err := endOfTerm(q.term(), limit, s.Now())
	if err != nil {
		return "", 0, err
	}

	index, err := s.Accounts.ApproveRequest(ctx, q.by(b), asManager(b), id, until)
	return pages.RequestApproved, index, err
}

func (q *Request) term() pages.Term {
	return pages.Term{For: q.Form.Get("for"), LastDay: q.Form.Get("last_day")}
}

// endOfTerm returns when access ends, and 0 for never. A last day ends at midnight in UTC, as on the command line.
// The day on which the limit is reached ends with the limit, because the form names that day.
func endOfTerm(term pages.Term, limit pages.TermLimit, now iam.Time) (iam.Time, error) {
	const field = "until"
	if term.LastDay != "" {
		day, err := time.Parse(time.DateOnly, term.LastDay)
		if err != nil {
			return 0, iam.Invalid(field, "must be a date")
		}

		end := day.AddDate(0, 0, 1)
		if !limit.End.Before(day) && limit.End.Before(end) {
			end = limit.End
		}
		return iam.MembershipEnd(field, end, now)
	}

	switch term.For {
	case "":
		return 0, iam.Invalid("for", "is required")
	case pages.NoEnd:
		return 0, nil
	}

	length, isListed := pages.TermLengths[term.For]
	if !isListed {
		length, _ = time.ParseDuration(term.For) // a text that is no length gives 0, which is not in the future
	}
	return iam.MembershipEnd(field, now.Std().Add(length), now)
}

func (s *Site) termLimit(r *store.Reader, group iam.ID) pages.TermLimit {
	limit := access.LimitOfMemberships(r, group)
	if limit.Seconds == 0 {
		return pages.TermLimit{}
	}
	return pages.TermLimit{Length: time.Duration(limit.Seconds) * time.Second, End: limit.Shorten(0, s.Now()).Std()}
}

// managerFaults says on the page why a manager's form was refused. It returns nil for other errors.
func (s *Site) managerFaults(err error) []pages.Fault {
	if faults := stampFaults(err); faults != nil {
		return faults
	}

	switch {
	case iam.RuleOf(err) == iam.RuleMaxMembership:
		return []pages.Fault{{Code: pages.OutlastsLimit}}
	case errors.Is(err, access.ErrNeedsSecondPerson):
		return []pages.Fault{{Code: pages.NeedsSecondPerson}}
	case errors.Is(err, accounts.ErrExtendsNothing):
		return []pages.Fault{{Code: pages.ExtendsNothing}}
	}

	byField := map[string]pages.Fault{
		"until":     {Code: pages.BadLastDay},
		"for":       {Code: pages.NoTerm},
		"note":      {Code: pages.BadText, Field: "note"},
		"max_uses":  {Code: pages.BadPeopleCount, Field: "people"},
		fieldPerson: {Code: pages.UnknownPerson, Field: fieldPerson},
	}
	if fault, known := byField[fieldOfRefusal(err)]; known {
		return []pages.Fault{fault}
	}

	if errors.Is(err, access.ErrOutlastsManager) {
		return []pages.Fault{{Code: pages.OutlastsManager}}
	}

	switch iam.CodeOf(err) {
	case iam.Forbidden, iam.InsufficientScope:
		return []pages.Fault{{Code: pages.NotAllowedInGroup}}
	case iam.Conflict, iam.ValidationError:
		return []pages.Fault{{Code: pages.GroupConflict}}
	}
	return faultsOf(err, s.Now())
}

// waitingRequests returns the access requests for these groups that the actor sees, oldest first.
func (s *Site) waitingRequests(r *store.Reader, actor *access.Actor, groups []iam.Group) (all []iam.AccessRequest) {
	for _, g := range groups {
		all = append(all, r.AccessRequestsFor(g.ID)...)
	}
	m := s.moment(r).ForManyDecisions()
	all = slices.DeleteFunc(all, func(a iam.AccessRequest) bool {
		return !access.RequestIsCurrent(m, a) || !actor.SeesUser(a.User)
	})
	slices.SortStableFunc(all, func(a, b iam.AccessRequest) int { return cmp.Compare(a.CreatedAt, b.CreatedAt) })
	return all
}

func (s *Site) describeManagedGroups(r *store.Reader, b *iam.Browser, page *pages.ManagedGroups) {
	actor := access.NewActor(s.moment(r), asManager(b).Permissions)
	groups := access.ManagedGroups(actor)
	page.MayCreate = actor.Agent().Kind == iam.AgentAdministrator
	for _, g := range groups {
		page.Groups = append(page.Groups, pages.GroupLink{
			Name:        groupTitle(r, g.ID),
			Description: g.Description,
			URL:         with(PathGroups, fieldGroup, g.ID.String()),
		})
	}

	waiting := s.waitingRequests(r, actor, groups)
	page.More = len(waiting) > maxShownRequests
	for _, a := range waiting[:min(len(waiting), maxShownRequests)] {
		u, _ := r.User(a.User)
		g, _ := r.Group(a.Group)
		c, _ := r.Client(a.Client)
		page.Requests = append(page.Requests, pages.WaitingRequest{
			ID:         a.ID.String(),
			Group:      groupTitle(r, g.ID),
			App:        c.Name,
			Reason:     a.Reason,
			Person:     personOf(u),
			Asked:      a.CreatedAt.Std(),
			MayApprove: access.MayActFor(actor, access.AddMembers, access.OfMember(g, u).Until(r.Now())) == nil,
			Limit:      s.termLimit(r, g.ID),

			NeedsSecondPerson: u.ID == b.UserID && access.NeedsSecondPerson(r, g.ID),
		})
	}
}

// offerGroups adds the page of managers to the menu of somebody who manages a group, with the number of requests that wait for them.
// An organization's administrators also get the page of its people, and people who may ask for a group the page for that.
func (s *Site) offerGroups(user iam.ID, n *pages.Navigation) error {
	if n == nil {
		return nil
	}

	return s.State.Read(func(r *store.Reader) error {
		actor := access.NewActor(s.moment(r), access.OnAccountPage(user))
		if groups := access.ManagedGroups(actor); len(groups) > 0 {
			n.Groups, n.Waiting = PathGroups, len(s.waitingRequests(r, actor, groups))
		}
		if actor.Agent().Kind == iam.AgentAdministrator {
			n.Groups, n.People = PathGroups, PathPeople
		}
		if u, _ := r.User(user); len(access.GroupsTakingRequests(s.moment(r), u, 1)) > 0 {
			n.Request = PathRequest
		}
		return nil
	})
}
