package access

import (
	"cmp"
	"errors"
	"reflect"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has the limits of an organization's agents. For its administrators they are a further way to be allowed an
// action, like those of group managers. For its directory they are the only way.

// agentRule says which agents may take an action on a target in their organization, and with which checks.
type agentRule struct {
	only   iam.AgentKind // 0 = administrators and directories
	checks []check
}

// agentActions is set in init because some checks look up the rules of other actions.
var agentActions map[Action]agentRule

func init() {
	const administrators, directories = iam.AgentAdministrator, iam.AgentDirectory
	changesUser := func(a *Actor, t Target) *obstacle { return agentChangesUser(a.at.State)(a, t) }
	opensAccount := []check{notOwnAccount, agentOpens}

	agentActions = map[Action]agentRule{
		CreateUser:      {checks: []check{changesUser}},
		UpdateUser:      {checks: []check{changesUser, changedUserFields}},
		AdministerUser:  {checks: []check{changesUser}},
		EnableUser:      {checks: []check{agentOpens, agentLiftsNoHold}},
		DisableUser:     {checks: []check{notOwnTerms, agentShutsOut}},
		EndSessions:     {checks: []check{agentShutsOut}},
		OffboardUser:    {checks: []check{notOwnTerms, agentShutsOut}},
		RenameUser:      {directories, opensAccount},
		ChangeEmail:     {checks: []check{notOwnAccount, agentOpens, administratorLeavesUsed}},
		SetPassword:     {directories, opensAccount},
		DeleteUser:      {checks: []check{agentDeletesUser}},
		UnlockUser:      {administrators, opensAccount},
		CreateSetupLink: {administrators, opensAccount},
		RevokeSetupLink: {administrators, []check{agentShutsOut}},
		CreateSetupCode: {administrators, opensAccount},
		RemoveFactors:   {administrators, opensAccount},
		CreateUserKey:   {administrators, []check{agentManagesRobot, agentOpens}},
		RevokeUserKey:   {administrators, []check{agentManagesRobot}},

		CreateGroup:     {checks: []check{agentChangesGroup}},
		UpdateGroup:     {checks: []check{agentChangesGroup}},
		AdministerGroup: {checks: []check{agentChangesGroup}},
		DeleteGroup:     {checks: []check{agentManagesGroup}},
		ChangeMembers:   {checks: []check{agentChangesMember}},
		AddMembers:      {checks: []check{agentManagesGroup, agentChangesMember}},
		InviteMembers:   {administrators, []check{agentInvites}},
	}
}

// Agent returns as which agent the actor can act, or the zero Agent.
func (a *Actor) Agent() iam.Agent { return a.agent }

// obstacleToAgent decides an action by the agent's rules alone.
func (a *Actor) obstacleToAgent(action Action, t Target) *obstacle {
	rule, open := agentActions[action]
	if !open || (rule.only != 0 && rule.only != a.agent.Kind) {
		return cmp.Or(a.agentChecks(t), beyondAgent("organizations can't do this"))
	}
	return cmp.Or(a.organizationIsDisabled(), a.agentChecks(t, rule.checks...))
}

// orAsOrganization is called when the usual rules have refused an organization's administrator.
func (a *Actor) orAsOrganization(usual *obstacle, action Action, t Target) *obstacle {
	if !a.holds.Grants(iam.ScopeWriteProfile) {
		return usual
	}

	o := a.obstacleToAgent(action, t)
	knowsOthers := a.holds.Grants(iam.ScopeReadUsers) || a.isManagerOf(t.group)
	if o != nil && knowsOthers {
		return usual
	}
	return o
}

// agentChecks runs the checks if all rows of the target are in the agent's organization.
func (a *Actor) agentChecks(t Target, checks ...check) (o *obstacle) {
	isForeign := func(id, organization iam.ID) bool { return !id.IsZero() && !Sees(a.agent, organization) }

	switch {
	case isForeign(t.group.ID, t.group.Organization):
		return unseen("group")
	case isForeign(t.user.ID, t.user.Organization):
		return unseen("user")
	case t.kind == aClient:
		return unseen("client")
	}

	for i := 0; o == nil && i < len(checks); i++ {
		o = checks[i](a, t)
	}
	return o
}

// unseen is the refusal for a row of another organization, which is the same as for one that does not exist.
func unseen(kind string) *obstacle { return &obstacle{whole: iam.NoSuch(kind)} }

func beyondAgent(because string) *obstacle {
	return &obstacle{code: iam.Forbidden, because: because, remedy: "Ask an administrator of this service."}
}

func beyondAgentIf(isBeyond bool, because string) *obstacle {
	if !isBeyond {
		return nil
	}
	return beyondAgent(because)
}

// obstacleOf turns a refusal that has its own wording into an obstacle.
func obstacleOf(err error) *obstacle {
	var refusal *iam.Error
	if !errors.As(err, &refusal) {
		return nil
	}
	return &obstacle{whole: refusal}
}

func (a *Actor) organizationIsDisabled() *obstacle {
	return beyondAgentIf(OrganizationIsDisabled(a.at.State, a.agent.Organization), "your organization is disabled")
}

// agentLeavesProtected does not say why an account is protected, because that may name what is not the organization's.
func agentLeavesProtected(a *Actor, t Target) *obstacle {
	return beyondAgentIf(a.protection.OfUser(t.user) != "", "the account is protected")
}

// agentShutsOut lets a directory shut out a protected account too. Otherwise the leavers with the most permissions
// would be those who keep their access.
func agentShutsOut(a *Actor, t Target) *obstacle {
	if a.agent.Kind == iam.AgentDirectory {
		return nil
	}
	return agentLeavesProtected(a, t)
}

func agentManagesRobot(_ *Actor, t Target) *obstacle {
	return beyondAgentIf(!t.user.Robot, "organizations manage only the keys of their robots")
}

// agentOpens is for actions after which the agent could sign in as the person, or which give the account's access back.
func agentOpens(a *Actor, t Target) *obstacle {
	u := t.user
	isShutOut := u.Hold == iam.HoldLockedDown || u.LockedUntil == iam.LockedByAdministrator

	return cmp.Or(
		agentLeavesProtected(a, t),
		a.obstacleOfForeignAccess(u),
		beyondAgentIf(isShutOut, "an administrator of this service has locked the account"),
	)
}

// obstacleOfForeignAccess refuses a person who has access that is not the organization's. Whatever a robot was given is
// meant for its organization.
func (a *Actor) obstacleOfForeignAccess(u iam.User) *obstacle {
	if u.Robot {
		return nil
	}

	hasOtherAccess := slices.ContainsFunc(slices.Concat(u.Roles, u.Groups), a.isForeignMembership)
	return cmp.Or(
		beyondAgentIf(hasOtherAccess, "the account has a role or a group that is not your organization's"),
		a.obstacleOfForeignClaim(u),
	)
}

// obstacleOfForeignClaim refuses an account that was given a mapped attribute which the actor does not have. An imported
// value does not count: it describes the person, like their key in the former database, and everybody there has one.
func (a *Actor) obstacleOfForeignClaim(u iam.User) *obstacle {
	if len(u.Attributes) == 0 {
		return nil
	}

	imported, _ := a.at.State.Imported(iam.ImportUser, u.ID)
	for _, name := range u.AttributeNames() {
		value := u.Attributes[name]
		isGiven := value != a.self.Attributes[name] && !imported.Brought(iam.AttributePrefix+name, value)
		if isGiven && slices.ContainsFunc(a.mappedAttributes(), func(m mappedAttribute) bool { return m.name == name }) {
			return beyondAgent("applications decide by the account's attribute " + quoted(name))
		}
	}
	return nil
}

// isForeignMembership is false for the default role, and for the organization's roles and groups. A deleted group gives
// nothing.
func (a *Actor) isForeignMembership(id iam.ID) bool {
	r := a.at.State
	if g, isGroup := r.Group(id); isGroup {
		return !Sees(a.agent, g.Organization)
	}

	_, isRole := r.Role(id)
	whole, _ := r.Group(a.agent.Organization)
	return isRole && !a.isDefaultRole(id) && !slices.Contains(whole.Roles, id)
}

func (a *Actor) isDefaultRole(id iam.ID) bool {
	settings, _ := a.at.State.Settings()
	role, exists := a.at.State.Role(id)
	return exists && role.Name == settings.DefaultRole
}

func isHeldByCluster(u iam.User) bool { return u.Hold != "" && u.Hold != iam.HoldOrganization }

func isShutOutByCluster(u iam.User) bool {
	return isHeldByCluster(u) || u.LockedUntil == iam.LockedByAdministrator
}

// keepsIdentifiers tells whether an account's names are beyond its organization, which could give them to a new account.
func keepsIdentifiers(u iam.User, now iam.Time) bool {
	return isShutOutByCluster(u) || u.ExpiredAt(now)
}

// KeepsAddress tells whether an account's address stays, whatever this provider reports. After a lock-down, the thief
// may hold the account at the provider too.
func KeepsAddress(m Moment, u iam.User, provider iam.ID) bool {
	isAgent := !u.Organization.IsZero() && ProviderServes(m.State, provider, u.Organization)
	return u.Hold == iam.HoldLockedDown || (isAgent && keepsIdentifiers(u, m.Now))
}

// freesIdentifier tells whether a change makes room for another account of the same person.
func freesIdentifier(old, next iam.User) bool {
	frees := func(was, is string) bool { return was != "" && iam.Fold(was) != iam.Fold(is) }
	return frees(old.Username, next.Username) || frees(old.Email, next.Email) ||
		frees(old.DirectoryName, next.DirectoryName) || frees(old.ExternalID, next.ExternalID)
}

func agentLiftsNoHold(a *Actor, t Target) *obstacle {
	isHeldByColleague := t.user.Hold == iam.HoldOrganization && a.agent.Kind != iam.AgentAdministrator
	return cmp.Or(
		beyondAgentIf(isHeldByCluster(t.user), "an administrator of this service has disabled the account"),
		beyondAgentIf(isHeldByColleague, "an administrator of your organization has disabled the account"),
	)
}

// administratorLeavesUsed keeps an administrator from silently taking over or destroying an account that has a holder.
func administratorLeavesUsed(a *Actor, t Target) *obstacle {
	isRefused := a.agent.Kind == iam.AgentAdministrator && !IsUnused(a.at.State, t.user)
	return beyondAgentIf(isRefused, "the account is more than an unused invitation")
}

// correctsInvitations tells whether the actor is an administrator to whom iam.InvitationsCanBeCorrected applies.
func (a *Actor) correctsInvitations() bool {
	return a.agent.Kind == iam.AgentAdministrator && !a.at.State.CommandVersion().Predates(iam.InvitationsCanBeCorrected)
}

// agentDeletesUser keeps an agent from getting around a hold or an end date by creating the account again.
func agentDeletesUser(a *Actor, t Target) *obstacle {
	var ofKind *obstacle
	switch {
	case a.correctsInvitations():
		ofKind = cmp.Or(administratorLeavesUsed(a, t), agentOpens(a, t))
	case a.agent.Kind != iam.AgentDirectory:
		ofKind = beyondAgent("organizations can't do this")
	}

	return cmp.Or(
		ofKind,
		agentLeavesProtected(a, t),
		beyondAgentIf(isShutOutByCluster(t.user), "an administrator of this service has shut the account out"),
		beyondAgentIf(t.user.ExpiresAt != 0, "the account has an end date"),
	)
}

// agentChangesUser returns the check of a new or changed account. after has the groups that the change may name.
func agentChangesUser(after *store.Reader) check {
	return func(a *Actor, t Target) *obstacle {
		old, next := t.user, t.nextUser
		if !Sees(a.agent, next.Organization) {
			return beyondAgent("the account must belong to your organization")
		}

		return cmp.Or(
			a.agentGivesAccess(after, old, next),
			a.agentKeepsTerms(t),
			a.agentNamesUser(old, next),
			a.agentEditsUser(t),
		)
	}
}

// agentGivesAccess checks the roles and groups that an account gains, or keeps for longer.
func (a *Actor) agentGivesAccess(after *store.Reader, old, next iam.User) *obstacle {
	if next.Superuser && !old.Superuser {
		return beyondAgent("organizations give no roles")
	}

	for _, id := range longerMemberships(next.InOrganization(next.Organization), old) {
		g, _ := after.Group(id)
		switch {
		case next.Has(id) && !a.isDefaultRole(id):
			return beyondAgent("organizations give no roles")
		case !next.Has(id) && !Sees(a.agent, g.Organization):
			return obstacleOf(iam.UnknownReference("groups", "group"))
		case a.protection.Protects(id):
			return beyondAgent("the account would get protected access")
		}
	}
	return nil
}

// agentKeepsTerms checks the limits that the cluster's administrators have put on an account.
func (a *Actor) agentKeepsTerms(t Target) *obstacle {
	old, next := t.user, t.nextUser
	if old.ID.IsZero() {
		return nil
	}

	tightensHold := old.Hold == iam.HoldHelpDesk && next.Hold == iam.HoldDisabled // see HoldAfterDisabling
	liftsHold := (next.Active && !old.Active) || (isHeldByCluster(old) && next.Hold != old.Hold && !tightensHold)
	if liftsHold {
		if o := agentLiftsNoHold(a, t); o != nil {
			return o
		}
	}

	hasOwnProvider := ProviderServes(a.at.State, next.Ownership.Provider, next.Organization)
	isHandedOver := next.Ownership.Provider != old.Ownership.Provider && a.agent.Kind != iam.AgentProvider
	if isHandedOver || (next.Ownership != old.Ownership && !hasOwnProvider) {
		return beyondAgent("organizations can neither choose an account's owner, nor speak for another provider")
	}

	unlocks := old.LockedUntil == iam.LockedByAdministrator && next.LockedUntil != old.LockedUntil
	resumes := old.Suspension.By&^next.Suspension.By&^iam.DoubtOfProvider != 0
	makesRoom := keepsIdentifiers(old, a.at.Now) && freesIdentifier(old, next)
	return cmp.Or(
		beyondAgentIf(unlocks || resumes || makesRoom, "an administrator of this service has shut the account out"),
		beyondAgentIf(iam.EndsLater(next.ExpiresAt, old.ExpiresAt), "organizations can't extend an account"),
	)
}

func (a *Actor) agentNamesUser(old, next iam.User) *obstacle {
	r := a.at.State
	confirms := next.Email != "" && next.Verified && (!old.Verified || !SameMailbox(old.Email, next.Email))
	return cmp.Or(
		obstacleOf(CheckNamesFor(r, old, next)),
		beyondAgentIf(confirms && !MayConfirmAddress(r, next.Organization, next.Email),
			"your organization can confirm only the addresses in its own domains"),
	)
}

// agentEditsUser has the limits that don't apply to a provider, because that only follows the person's own sign-in.
func (a *Actor) agentEditsUser(t Target) *obstacle {
	old, next := t.user, t.nextUser
	if a.agent.Kind == iam.AgentProvider {
		return nil
	}
	if o := a.agentSetsAttributes(old, next); o != nil || old.ID.IsZero() {
		return o
	}
	if onlyShutsOut(old, next) {
		return cmp.Or(agentShutsOut(a, t), a.agentRemovesAccess(old, next))
	}

	if old.Email != next.Email && a.correctsInvitations() {
		if o := administratorLeavesUsed(a, t); o != nil {
			return o
		}
	}

	changesPassword := next.PasswordHash != old.PasswordHash && next.PasswordHash != iam.UnusableHash
	opens := (next.Active && !old.Active) || changesPassword || changesIdentifier(&old, &next) ||
		MovesSignIn(old, next) || next.LockedUntil < old.LockedUntil
	if opens {
		return cmp.Or(agentOpens(a, t), a.agentRemovesAccess(old, next))
	}
	return cmp.Or(agentLeavesProtected(a, t), a.agentRemovesAccess(old, next))
}

// onlyShutsOut tells whether a change does no more than disable an account, and take its roles and groups.
func onlyShutsOut(old, next iam.User) bool {
	if (next.Active && !old.Active) || GainsMembership(old, next) {
		return false
	}

	old.Active, old.Hold, old.UpdatedAt, old.Version = next.Active, next.Hold, next.UpdatedAt, next.Version
	old.Roles, old.Groups, old.Memberships = next.Roles, next.Groups, next.Memberships
	old.Provisioner, old.DisabledUntil = next.Provisioner, next.DisabledUntil
	return sameRow(old, next)
}

// agentRemovesAccess leaves other roles and groups alone, unless the person leaves.
func (a *Actor) agentRemovesAccess(old, next iam.User) *obstacle {
	removesOther := slices.ContainsFunc(longerMemberships(old, next), a.isForeignMembership)
	return beyondAgentIf(removesOther && next.Active, "the account would lose access that is not your organization's")
}

// agentSetsAttributes refuses the attributes that are rights; see cannotSetAttributes.
func (a *Actor) agentSetsAttributes(old, next iam.User) *obstacle {
	if reflect.DeepEqual(old.Attributes, next.Attributes) {
		return nil
	}

	for _, m := range append(a.mappedAttributes(), mappedAttribute{name: AllowedLoginName}) {
		if old.Attributes[m.name] != next.Attributes[m.name] {
			return beyondAgent("applications decide by the attribute " + quoted(m.name))
		}
	}
	return nil
}

func agentManagesGroup(a *Actor, t Target) *obstacle {
	return cmp.Or(
		beyondAgentIf(t.group.IsWholeOrganization(), "the group follows the accounts of your organization"),
		beyondAgentIf(a.protection.protectsGroup(t.group.ID), "the group is protected"),
	)
}

// agentChangesGroup allows a new or changed name, description and external ID, and nesting among the organization's
// groups.
func agentChangesGroup(a *Actor, t Target) *obstacle {
	old, next := t.group, t.nextGroup
	if !Sees(a.agent, next.Organization) {
		return beyondAgent("the group must belong to your organization")
	}
	if o := agentManagesGroup(a, t); o != nil {
		return o
	}

	for _, id := range slices.Concat(iam.Without(next.Parents, old.Parents), iam.Without(old.Parents, next.Parents)) {
		if parent, _ := a.at.State.Group(id); !Sees(a.agent, parent.Organization) || a.protection.protectsGroup(id) {
			return obstacleOf(iam.UnknownReference("parents", "group"))
		}
	}

	changesProvider := old.Provider != next.Provider && a.agent.Kind != iam.AgentProvider
	changesTerms := len(iam.GroupOptions.Compare(&old, &next)) > 0
	return cmp.Or(
		beyondAgentIf(!slices.Equal(old.Roles, next.Roles), "organizations give no roles"),
		beyondAgentIf(changesProvider || changesTerms, "you may change only the group's name, description and members"),
	)
}

// agentChangesMember passes for a target without a member.
func agentChangesMember(a *Actor, t Target) *obstacle {
	switch isMember := t.user.IsMember(t.group.ID); {
	case t.group.IsWholeOrganization():
		return agentManagesGroup(a, t)
	case isMember:
		return agentShutsOut(a, t)
	}
	return agentLeavesProtected(a, t)
}

func agentInvites(a *Actor, t Target) *obstacle {
	newcomer := Newcomer(a.at.State, iam.Invitation{Groups: []iam.ID{t.group.ID}})
	return beyondAgentIf(a.protection.OfUser(newcomer) != "", "the new account would get protected access")
}
