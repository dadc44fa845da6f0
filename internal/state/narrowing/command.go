// Package narrowing tells whether a command takes access away and changes nothing else. The default rate limits spare
// such commands. It grants no permission, and in doubt its answer is no.
package narrowing

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// OnlyEndsAccess tries a command on a fork of the state and judges its effect. If the command would be refused, the
// error is that refusal.
func OnlyEndsAccess(ctx context.Context, s *store.Store, now iam.Time, o fsm.Origin, cmd fsm.Command) (bool, error) {
	var ends bool
	err := s.Fork(func(before *store.Store) error {
		return before.Fork(func(after *store.Store) error {
			var changes []store.Change
			rehearsal := fsm.Rehearsal{Fork: after, Now: now, Committed: func(c []store.Change) { changes = c }}
			if _, err := rehearsal.Propose(ctx, o, cmd); err != nil {
				return err
			}

			return before.View(func(old *store.Reader) error {
				return after.View(func(next *store.Reader) error {
					ends = effect{before: old, after: next, changes: changes}.onlyEndsAccess(cmd)
					return nil
				})
			})
		})
	})
	return ends, err
}

// effect is what a command did to the state.
type effect struct {
	before, after *store.Reader
	changes       []store.Change
}

func (e effect) onlyEndsAccess(cmd fsm.Command) bool {
	switch c := cmd.(type) {
	case *fsm.UpdateUser:
		return c.Owner == nil && narrowsRow(e, c.User.ID, (*store.Reader).User, compareUsers)
	case *fsm.UpdateClient:
		return e.narrowsClient(c.Client.ID)
	case *fsm.PutGroup:
		return c.Posix == iam.PosixChoice{} && narrowsRow(e, c.Group.ID, (*store.Reader).Group, compareGroups)
	case *fsm.PutOrganization:
		return e.narrowsOrganization(c.Organization.ID)
	case *fsm.ContinueOrganizationSignOut:
		return true
	case *fsm.PutRole:
		return narrowsRow(e, c.Role.ID, (*store.Reader).Role, compareRoles)
	case *fsm.PutProvider:
		return narrowsRow(e, c.Provider.ID, (*store.Reader).Provider, compareProviders)

	case *fsm.ChangeMembers:
		return updatesAny[iam.User](e) && (len(c.Add) == 0 || e.narrowsEachChangedUser())
	case *fsm.DeleteGroup: // an empty group gives nobody access
		return len(e.before.MembersOf(c.ID, iam.ID{}, 1)) > 0
	case *fsm.DisableSiteAccount:
		return !c.Lift && updatesAny[iam.Site](e)
	case *fsm.ExcludeGuest:
		return updatesAny[iam.Link](e)
	case *fsm.RetireSite:
		return updatesAny[iam.Site](e)
	case *fsm.EndSiteCredentials: // only the sites know whether there are any
		return true

	case *fsm.EndSessions, *fsm.EndBrowsers, *fsm.EndConsent, *fsm.RevokeAPIKey, *fsm.RemoveSSHKey, *fsm.RemoveFactor,
		*fsm.RevokeSetupLink, *fsm.RevokeInvitation, *fsm.DeleteProvider:
		return slices.ContainsFunc(e.changes, func(change store.Change) bool { return change.Deleted })
	}
	return false
}

func (e effect) narrowsEachChangedUser() bool {
	return !slices.ContainsFunc(e.changes, func(change store.Change) bool {
		u, isUser := change.Row.(iam.User)
		return isUser && !narrowsRow(e, u.ID, (*store.Reader).User, compareUsers)
	})
}

// narrowsOrganization judges an organization together with its group, which has its roles.
func (e effect) narrowsOrganization(id iam.ID) bool {
	return narrowsRow(e, id, (*store.Reader).Organization, func(d *difference, old, next *iam.Organization) {
		oldGroup, _ := e.before.Group(id)
		nextGroup, _ := e.after.Group(id)
		compareGrants(d, &oldGroup.Roles, &nextGroup.Roles)
		compareOrganizations(d, old, next)
	})
}

// updatesAny tells whether the command wrote a row of that type.
func updatesAny[Row any](e effect) bool {
	return slices.ContainsFunc(e.changes, func(change store.Change) bool {
		_, isRow := change.Row.(Row)
		return isRow && !change.Deleted
	})
}
