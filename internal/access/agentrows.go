package access

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// CheckAgent refuses a command by which an agent has changed something outside its organization, or beyond its limits.
// before is the moment at which the command began. person is the administrator, if the agent is one.
func CheckAgent(before Moment, after *store.Reader, agent iam.Agent, person iam.ID, changes []store.Change) error {
	a := NewActor(before, OnAccountPage(person))
	if agent.Kind == iam.AgentAdministrator && a.agent != agent {
		return iam.Errorf(iam.Forbidden, "You are not an administrator of this organization.")
	}

	a.agent = agent
	o := a.organizationIsDisabled()
	for i := 0; o == nil && i < len(changes); i++ {
		o = a.obstacleToRow(after, changes[i])
	}
	return o.within(actionRule{verb: "%s"}).refusal("make this change")
}

// obstacleToRow refuses every type of row that it does not know.
func (a *Actor) obstacleToRow(after *store.Reader, c store.Change) *obstacle {
	before := a.at.State

	switch row := c.Row.(type) {
	case iam.User:
		old, _ := before.User(row.ID)
		next, exists := after.User(row.ID)
		if !exists {
			return a.agentChecks(OfUser(old), agentDeletesUser)
		}
		return a.agentChecks(OfUserChange(old, next), agentChangesUser(after), agentTakesNoFreedUsername)
	case iam.Group:
		old, _ := before.Group(row.ID)
		next, exists := after.Group(row.ID)
		if !exists {
			return a.agentChecks(OfGroup(old), agentManagesGroup)
		}
		return a.agentChecks(OfGroupChange(old, next), agentChangesGroup)
	case iam.Organization:
		old, _ := before.Organization(row.ID)
		next, _ := after.Organization(row.ID)
		return a.obstacleToAppointing(old, next)
	case iam.Invitation:
		return a.obstacleToInvitation(row, c.Deleted)
	case iam.Client:
		old, _ := before.Client(row.ID)
		return beyondAgentIf(c.Deleted || !sameRow(old, row), "applications are common to all organizations")
	}

	if owner, isOwned := ownerOfRow(c.Row); isOwned {
		return a.obstacleToOwnedRow(after, owner, c)
	}

	isAllowed := onlyKeepsTrack(c.Row)
	if after.EntryVersion().Predates(iam.OneWayToChange) {
		isAllowed = !wasBeyondAgents(c.Row)
	}
	return beyondAgentIf(!isAllowed, "it concerns more than your organization")
}

// onlyKeepsTrack tells whether a row follows from the changes of other rows, which are checked.
func onlyKeepsTrack(row any) bool {
	switch row := row.(type) {
	case iam.AuditEntry, iam.Activity, iam.RuleMarks, iam.MadeCredential, iam.Imported,
		iam.Sweep, iam.Review, iam.PastAccess, iam.LogoutNotice, iam.LegacySession, iam.SpentCode,
		iam.PosixIdentity, iam.PosixState, iam.Withdrawal, iam.SitePerson, iam.BlockedNames, iam.DormantAccount:
		return true
	case iam.Revocation:
		return row.Kind != iam.RevokedClient
	}
	return false
}

// wasBeyondAgents lists the rows that agents can't write before iam.OneWayToChange.
func wasBeyondAgents(row any) bool {
	switch row.(type) {
	case iam.Role, iam.Scope, iam.Provider, iam.Settings, iam.Epoch, iam.Key, iam.Stream, iam.Look, iam.Site,
		iam.SiteProfile, iam.Import:
		return true
	}
	return false
}

// ownerOfRow returns the user or client whose credential or session a row is.
func ownerOfRow(row any) (owner iam.ID, isOwned bool) {
	switch row := row.(type) {
	case iam.Session:
		return row.UserID, true
	case iam.Browser:
		return row.UserID, true
	case iam.Link:
		return row.User, true
	case iam.ProviderToken:
		return row.User, true
	case iam.Factor:
		return row.User, true
	case iam.EmailToken:
		return row.User, true
	case iam.KnownDevice:
		return row.User, true
	case iam.Consent:
		return row.User, true
	case iam.AccessRequest:
		return row.User, true
	case iam.Block:
		return row.User, true
	case iam.SSHKey:
		return row.User, true
	case iam.APIKey:
		return row.Owner, true
	case iam.Revocation:
		user, notID := iam.ParseID(row.Subject)
		return user, notID == nil && (row.Kind == iam.RevokedUser || row.Kind == iam.RevokedSessions)
	}
	return iam.ID{}, false
}

func (a *Actor) obstacleToOwnedRow(after *store.Reader, owner iam.ID, c store.Change) *obstacle {
	u, existed := a.at.State.User(owner)
	next, _ := after.User(owner)
	if !existed {
		u = next
	}

	_, isRevocation := c.Row.(iam.Revocation)
	_, isFactor := c.Row.(iam.Factor)
	_, isKey := c.Row.(iam.APIKey)
	takesAway := isRevocation || (c.Deleted && (!isFactor || !next.Active))

	switch {
	case !Sees(a.agent, u.Organization):
		return unseen("user")
	case a.agent.Kind == iam.AgentProvider:
		return a.obstacleToProviderRow(c)
	case takesAway && isKey && u.Robot: // a leak can't wait, even if the robot is protected
		return nil
	case takesAway:
		return agentShutsOut(a, OfUser(u))
	}
	return agentOpens(a, OfUser(u))
}

func (a *Actor) obstacleToProviderRow(c store.Change) *obstacle {
	link, isLink := c.Row.(iam.Link)
	isForeign := isLink && !c.Deleted && !ProviderServes(a.at.State, link.Provider, a.agent.Organization)
	return beyondAgentIf(isForeign, "it concerns another identity provider")
}

func (a *Actor) obstacleToInvitation(i iam.Invitation, isDeleted bool) (o *obstacle) {
	for _, id := range i.Groups {
		g, _ := a.at.State.Group(id)
		if isDeleted {
			o = cmp.Or(o, a.agentChecks(OfGroup(g)))
		} else {
			o = cmp.Or(o, a.agentChecks(OfGroup(g), agentInvites))
		}
	}
	return o
}

// obstacleToAppointing allows one change of the agent's organization: that of its administrators.
func (a *Actor) obstacleToAppointing(old, next iam.Organization) *obstacle {
	if !Sees(a.agent, old.ID) {
		return unseen("organization")
	}

	appoints := slices.ContainsFunc(next.Admins, func(id iam.ID) bool { return !slices.Contains(old.Admins, id) })
	isProtectedColleague := func(id iam.ID) bool {
		u, _ := a.at.State.User(id)
		return a.agent.Kind == iam.AgentAdministrator && !a.is(u) && a.protection.OfUser(u) != ""
	}
	changed := slices.Concat(iam.Without(next.Admins, old.Admins), iam.Without(old.Admins, next.Admins))

	old.Admins, old.UpdatedAt, old.Version = next.Admins, next.UpdatedAt, next.Version
	return cmp.Or(
		beyondAgentIf(!sameRow(old, next), "you may only change who administers your organization"),
		beyondAgentIf(appoints && a.agent.Kind != iam.AgentAdministrator, "only administrators appoint others"),
		beyondAgentIf(slices.ContainsFunc(changed, isProtectedColleague), "the account is protected"),
	)
}

func sameRow[R any](a, b R) bool { return bytes.Equal(store.Encode(&a), store.Encode(&b)) }
