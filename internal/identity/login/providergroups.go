package login

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	"golang.org/x/text/unicode/norm"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// TakeGroups makes a user a member of the groups that the provider has named, and removes the user from the provider's
// other groups. A provider never fills a local group that merely has the same name: whoever can name groups at the
// provider must not get that group's permissions.
func (s *Service) TakeGroups(ctx context.Context, o fsm.Origin, id iam.ID, p iam.Provider, named []federation.Group) error {
	answer := &membershipAnswer{provider: p, askedAfter: math.MaxUint64}
	answer.inferred = len(named) == 0 // the claim may be misspelled, or left out for its size
	return s.takeGroups(ctx, o, id, answer, named)
}

// takeGroups is TakeGroups for a caller who knows more about the answer.
func (s *Service) takeGroups(
	ctx context.Context, o fsm.Origin, id iam.ID, a *membershipAnswer, named []federation.Group,
) error {
	p := a.provider
	if !p.SyncGroups {
		return nil
	}

	o = s.onWordOf(p.ID, o)
	theirs, err := s.providerGroups(ctx, o, p, named)
	if err != nil {
		return err
	}

	return s.takeMemberships(ctx, o, id, a, func(r *store.Reader, u *iam.User) {
		others := slices.DeleteFunc(slices.Clone(u.Groups), func(id iam.ID) bool {
			g, _ := r.Group(id)
			return g.Provider == p.ID
		})
		u.Groups = iam.SortedIDs(append(others, fillableGroups(r, p, *u, theirs)...))
	})
}

// fillableGroups returns those of a provider's groups in which it may have the user. An organization's provider fills
// only that organization's groups and adds nobody to a protected one. No other provider fills them.
func fillableGroups(r *store.Reader, p iam.Provider, u iam.User, groups []iam.ID) []iam.ID {
	if !r.HasOrganizations() {
		return groups
	}

	o, _ := r.OrganizationOfProvider(p.ID)
	protection := access.NewProtection(r)
	return slices.DeleteFunc(slices.Clone(groups), func(id iam.ID) bool {
		g, _ := r.Group(id)
		givesProtection := !o.ID.IsZero() && !slices.Contains(u.Groups, id) && protection.Protects(id)
		return g.Organization != o.ID || givesProtection
	})
}

// createdAtOnce is how many groups are created in parallel, so that their commands share writes to the log.
const createdAtOnce = 32

// providerGroups returns the ids of a provider's groups, and creates those that are new.
func (s *Service) providerGroups(ctx context.Context, o fsm.Origin, p iam.Provider, named []federation.Group) ([]iam.ID, error) {
	o.Actor, o.RequestID = iam.ActorSystem, iam.ID{}
	ids := make([]iam.ID, len(named))
	if err := s.State.Read(func(r *store.Reader) error {
		for i, one := range named {
			g, _ := r.GroupOfProvider(p.ID, one.Key)
			ids[i] = g.ID
		}
		return nil
	}); err != nil {
		return nil, err
	}

	var all errgroup.Group
	all.SetLimit(createdAtOnce)

	for i, one := range named {
		if ids[i].IsZero() {
			all.Go(func() (err error) {
				ids[i], err = s.createProviderGroup(ctx, o, p, one)
				return err
			})
		}
	}

	err := all.Wait()
	for i := 0; i < len(named) && err == nil; i++ {
		s.takePosix(ctx, o, p, ids[i], true, iam.PosixChoice{Number: named[i].Number})
	}
	return slices.DeleteFunc(ids, iam.ID.IsZero), err
}

// createProviderGroup returns the zero id for a group that cannot be kept, which must not keep its members from signing in.
func (s *Service) createProviderGroup(ctx context.Context, o fsm.Origin, p iam.Provider, named federation.Group) (iam.ID, error) {
	name := norm.NFC.String(strings.TrimSpace(iam.WithoutControls(cmp.Or(named.Name, named.Key))))
	organization := s.organizationOf(p.ID)
	g := iam.Group{ID: iam.NewID(), Provider: p.ID, ExternalID: named.Key, Organization: organization.ID}

	var refusal error
	for _, g.Name = range []string{name, p.Name + "/" + name, p.Name + "/" + name + "-" + g.ID.String()[28:]} {
		if !organization.ID.IsZero() {
			g.Name = organization.NameOfGroup(g.Name)
		}

		belongs := func(r *store.Reader) error { return access.CheckGroupBelongs(r, iam.Group{}, g) }
		if refusal = cmp.Or(g.Check(), s.State.Read(belongs)); refusal != nil {
			continue
		}
		if _, refusal = s.State.Propose(ctx, o, &fsm.PutGroup{Group: g}); iam.CodeOf(refusal) != iam.Conflict {
			return g.ID, refusal
		}

		// Another member may have signed in at the same time.
		same, exists, err := state.Find(ctx, s.State, func(r *store.Reader) (iam.Group, bool) { return r.GroupOfProvider(p.ID, named.Key) })
		if exists || err != nil {
			return same.ID, err
		}
	}

	s.Federation.Log.Warn("a group of an identity provider cannot be created", "provider", p.Name, "error", refusal,
		"detail", fmt.Sprintf("The identity provider lists a user in the group %.100q, but Keystone can't store a group with that name or ID. Keystone ignores this group.", name))
	return iam.ID{}, nil
}
