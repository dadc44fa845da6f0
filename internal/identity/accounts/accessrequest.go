package accounts

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// AccessWish names what a user requests access to: an application, a group, or an application together with one of the
// groups that give access to it.
type AccessWish struct {
	Application string // a client_id
	Group       string // a name
	Reason      string
}

// RequestAccess asks the managers of a group to add the user, and returns the request with the log index.
func (s *Service) RequestAccess(ctx context.Context, o fsm.Origin, user iam.ID, w AccessWish) (a iam.AccessRequest, index uint64, err error) {
	a = iam.AccessRequest{ID: iam.NewID(), User: user, Reason: typed.Line(w.Reason)}
	if err := s.State.ReadLatest(ctx, func(r *store.Reader) (err error) {
		a.Group, a.Client, err = w.resolve(s.moment(r), user)
		return err
	}); err != nil {
		return a, 0, err
	}

	res, err := s.State.Propose(ctx, o, &fsm.RequestAccess{Request: a})
	if err == nil {
		err = res.Decode(&a)
	}
	return a, res.Index, err
}

func (w AccessWish) resolve(m access.Moment, user iam.ID) (group, client iam.ID, err error) {
	r := m.State
	u, _ := r.User(user)
	named, exists := r.GroupByName(norm.NFC.String(strings.TrimSpace(w.Group)))
	switch {
	case w.Application == "" && w.Group == "":
		return group, client, iam.Invalid("application", "is missing. Set the field \"application\" or the field \"group\"")
	case w.Group != "" && (!exists || !access.TakesRequestFrom(m, named, u)):
		return group, client, fsm.NoSuchRequestableGroup()
	case w.Application == "":
		return named.ID, client, nil
	}

	c, _ := r.ClientByClientID(w.Application)
	groups := access.GroupsToRequest(m, u, &c)
	switch {
	case len(groups) == 0:
		return group, client, iam.Invalid("application", "must be set to an application that you can request access to. You may already have access, or the application may not accept requests")
	case w.Group == "" && len(groups) == 1:
		return groups[0].ID, c.ID, nil
	case slices.ContainsFunc(groups, func(g iam.Group) bool { return g.ID == named.ID }):
		return named.ID, c.ID, nil
	}

	var names []string
	for _, g := range groups[:min(len(groups), 10)] {
		names = append(names, g.Name)
	}
	return group, client, iam.Invalid("group", "must be set to one of these groups, which give access to the application: %s", strings.Join(names, ", "))
}

// WithdrawRequest deletes a user's own request that is waiting for an answer, and returns the log index.
func (s *Service) WithdrawRequest(ctx context.Context, o fsm.Origin, user, id iam.ID) (uint64, error) {
	a, _, err := state.Find(ctx, s.State, func(r *store.Reader) (iam.AccessRequest, bool) { return r.AccessRequest(id) })
	if err != nil {
		return 0, err
	}
	if a.User != user {
		return 0, fsm.NoSuchAccessRequest()
	}

	res, err := s.State.Propose(ctx, o, &fsm.AnswerAccessRequest{ID: id, Answer: fsm.WithdrawRequest})
	return res.Index, err
}

// ApproveRequest adds the person who has asked to the group until that time, and returns the log index. It needs the same permission as
// adding them directly. Without a time, the membership lasts as long as the group allows.
func (s *Service) ApproveRequest(ctx context.Context, o fsm.Origin, by By, id iam.ID, until iam.Time) (uint64, error) {
	return s.answerRequest(ctx, o, by, access.AddMembers, &fsm.AnswerAccessRequest{
		ID:     id,
		Answer: fsm.ApproveRequest,
		Until:  until,
	})
}

// DeclineRequest declines an access request, and returns the log index.
func (s *Service) DeclineRequest(ctx context.Context, o fsm.Origin, by By, id iam.ID) (uint64, error) {
	return s.answerRequest(ctx, o, by, access.ChangeMembers, &fsm.AnswerAccessRequest{ID: id, Answer: fsm.DeclineRequest})
}

func (s *Service) answerRequest(ctx context.Context, o fsm.Origin, by By, action access.Action, cmd *fsm.AnswerAccessRequest) (uint64, error) {
	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		a, _ := r.AccessRequest(cmd.ID)
		g, exists := r.Group(a.Group)
		actor := s.actor(r, by)
		if !exists || !actor.SeesUser(a.User) {
			return fsm.NoSuchAccessRequest()
		}

		u, _ := r.User(a.User)
		cmd.IfVersion = g.Version
		o.Agent = actor.AgentForMembers(g)
		approves := cmd.Answer == fsm.ApproveRequest
		if approves && cmd.Until == 0 {
			cmd.Until = access.LimitOfMemberships(r, g.ID).Shorten(0, s.moment(r).Now)
		}

		err := access.MayActFor(actor, action, access.OfMember(g, u).Until(cmd.Until))
		if err == nil && approves && access.MayRenew(r, u, g.ID) && access.IsInGroup(r, u, g.ID) {
			return MemberChange{Until: cmd.Until, ReplacesEnd: true, By: by}.permitRenewal(r, actor, g, u)
		}
		return err
	}); err != nil {
		return 0, err
	}

	res, err := s.State.Propose(ctx, o, cmd)
	if iam.CodeOf(err) == iam.PreconditionFailed {
		return 0, iam.Errorf(iam.Conflict, "Somebody else is changing the group: try again.")
	}
	return res.Index, err
}

// ErrExtendsNothing is the cause of the refusal to approve a renewal until a time that the membership reaches anyway.
var ErrExtendsNothing = errors.New("the membership already lasts that long")

// permitRenewal checks the approval of a member's request like a direct extension.
func (c MemberChange) permitRenewal(r *store.Reader, actor *access.Actor, g iam.Group, u iam.User) error {
	if end := access.TermsOf(r, u, g.ID).Until; !iam.EndsLater(c.Until, end) {
		refusal := iam.Invalid("until", "must be later than %s, when the membership ends now", end.Std().Format(time.RFC3339))
		refusal.Cause = ErrExtendsNothing
		return refusal
	}
	return c.permitMember(r, actor, g, u, true)
}
