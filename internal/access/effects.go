package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file has one rule: a change that gives access must be allowed by the actor's lasting permissions alone. The exceptions are listed,
// so a new field or action is refused to temporary administrators until somebody has thought about it.

// givingNeedsLastingRights is the command version since which this holds for the makers of links, codes and invitations.
const givingNeedsLastingRights = 7

// actionEffect classifies an action.
type actionEffect struct {
	effect iam.Effect
	// unless tells whether temporary permissions are enough for an action that gives. Nil: they never are.
	unless func(*Actor, Target) bool
}

var actionEffects = map[Action]actionEffect{
	DisableUser:     {effect: iam.Takes},
	DeleteUser:      {effect: iam.Takes},
	LockUser:        {effect: iam.Takes},
	LockDownUser:    {effect: iam.Takes},
	BlockUser:       {effect: iam.Takes},
	OffboardUser:    {effect: iam.Takes},
	EndSessions:     {effect: iam.Takes},
	WithdrawConsent: {effect: iam.Takes},
	RevokeSetupLink: {effect: iam.Takes},
	RevokeUserKey:   {effect: iam.Takes},
	LockDownClient:  {effect: iam.Takes},
	RevokeClientKey: {effect: iam.Takes},
	DeleteGroup:     {effect: iam.Takes},
	ChangeMembers:   {effect: iam.Takes},

	SetClientLook:    {effect: iam.Neutral},
	UpdateUser:       {effect: iam.ByParts},
	AdministerClient: {effect: iam.ByParts},
	AdministerGroup:  {effect: iam.ByParts},

	RenameUser:          {effect: iam.Gives},
	ChangeEmail:         {effect: iam.Gives},
	ChangeOwner:         {effect: iam.Gives},
	SetPassword:         {effect: iam.Gives},
	CreateUserKey:       {effect: iam.Gives},
	ChangeUserPosix:     {effect: iam.Gives},
	CreateClient:        {effect: iam.Gives},
	OpenClient:          {effect: iam.Gives},
	EnableClient:        {effect: iam.Gives},
	RotateSecret:        {effect: iam.Gives},
	CreateClientKey:     {effect: iam.Gives},
	ChangeGroupPosix:    {effect: iam.Gives},
	Import:              {effect: iam.Gives},
	ImportSuperusers:    {effect: iam.Gives},
	SettleSuspendedKeys: {effect: iam.Gives},

	CreateSetupLink:   {iam.Gives, accountEndsWithAppointment},
	CreateSetupCode:   {iam.Gives, endsWithAppointment},
	CreateOneTimeCode: {iam.Gives, endsWithAppointment},
	InviteMembers:     {iam.Gives, endsWithAppointment},
	AddMembers:        {iam.Gives, endsWithAppointment},
	ChangeSuperuser:   {iam.Gives, endsWithAppointment},
	EnableUser:        {iam.Gives, restoresAccessOfOther},
	ExtendUser:        {iam.Gives, extendsNoAccountForGood},
	UnlockUser:        {iam.Gives, restoresAccessOfOther},
	UnblockUser:       {iam.Gives, restoresAccessOfOther},
	RemoveFactors:     {iam.Gives, restoresAccessOfOther},
	CreateUser:        {iam.Gives, leavesNoWayIn},
	AdministerUser:    {iam.Gives, givesNothingToUser},
	UpdateClient:      {iam.Gives, givesNothingToClient},
	DeleteClient:      {iam.Gives, staysDeleted},
	CreateGroup:       {iam.Gives, staysEmpty},
	UpdateGroup:       {iam.Gives, givesNothingToGroup},
}

// Effect returns what the action can do to people's access, and 0 if it is not classified.
func (a Action) Effect() iam.Effect { return actionEffects[a].effect }

// endsWithAppointment is for actions with a limit of their own. Codes open no account alone, and end with their maker's rights.
// guardtemporary.go limits the memberships by which the actor could gain anything.
func endsWithAppointment(*Actor, Target) bool { return true }

func restoresAccessOfOther(a *Actor, t Target) bool { return !a.is(t.user) }

// accountEndsWithAppointment is for actions by which the actor could take the account over, as by using its link themselves.
func accountEndsWithAppointment(a *Actor, t Target) bool {
	return a.cannotOutlast(a.holds.Scopes, t.nextUser.ExpiresAt) == nil
}

// extendsNoAccountForGood keeps the actor from first taking over an account that ends, and then extending it.
func extendsNoAccountForGood(a *Actor, t Target) bool {
	extendsAccount := iam.EndsLater(t.nextUser.ExpiresAt, t.user.ExpiresAt)
	return !a.is(t.user) && (!extendsAccount || accountEndsWithAppointment(a, t))
}

// leavesNoWayIn is for a new account. Its mailbox, or its identity at a provider, could be the actor's own.
func leavesNoWayIn(a *Actor, t Target) bool {
	u := t.nextUser
	canBeClaimed := u.Email != "" || u.Phone != "" || u.ExternalID != "" || u.DirectoryName != ""
	return u.PasswordHash == iam.UnusableHash && (!canBeClaimed || accountEndsWithAppointment(a, t))
}

// userFieldsWithOwnRule give access, and are judged by userEffects, givenToUserEnds or changesNoOwnClaim.
var userFieldsWithOwnRule = []string{"username", "email", "is_active", "expires_at", "is_superuser", "roles", "groups", "memberships", "attributes"}

func givesNothingToUser(a *Actor, t Target) bool {
	changed := iam.Without(iam.UserFields.Differences(&t.user, &t.nextUser), userFieldsWithOwnRule)
	return len(iam.UserFields.Giving(&t.user, &t.nextUser, changed)) == 0 && changesNoOwnClaim(a, t)
}

// changesNoOwnClaim compares the whole row, because applications may grant access by any attribute. The fields that it leaves out have
// their own checks.
func changesNoOwnClaim(a *Actor, t Target) bool {
	old, rest := t.user, t.nextUser
	rest.Roles, rest.Groups, rest.Memberships = old.Roles, old.Groups, old.Memberships
	rest.Active, rest.Hold, rest.ExpiresAt = old.Active, old.Hold, old.ExpiresAt
	return !a.is(old) || !changesMoreThanTexts(&old, &rest)
}

func givesNothingToClient(_ *Actor, t Target) bool {
	return givesNothing(iam.ClientFields, &t.client, &t.nextClient)
}

func givesNothingToGroup(_ *Actor, t Target) bool {
	return givesNothing(iam.GroupFields, &t.group, &t.nextGroup)
}

func givesNothing[R any](fields iam.Fields[R], old, next *R) bool {
	return len(fields.Giving(old, next, fields.Differences(old, next))) == 0
}

// staysDeleted is false for the client of keystone login, which the next sign-in creates again without its limits.
func staysDeleted(_ *Actor, t Target) bool { return t.client.ClientID != iam.CommandLineClient }

// staysEmpty tells whether only administrators can add members to a new group.
func staysEmpty(_ *Actor, t Target) bool {
	return t.nextGroup.Provider.IsZero() && len(t.nextGroup.ManagedBy) == 0
}

// IsTemporary tells whether one of the actor's administrative scopes will end.
func (a *Actor) IsTemporary() bool { return holdsScopesForGood(a, Everybody) != nil }

// lastingPermissions returns those of a temporary actor's permissions that have no end time.
func (a *Actor) lastingPermissions() iam.Permissions {
	left := a.permissionsUntil(noEnd)
	lasting := a.holds
	lasting.Scopes = slices.Concat(Filter(a.holds.Scopes, left.Grants), Filter(left.Scopes, a.holds.Grants))
	return lasting
}

// cannotGiveForGood is the last check of every action.
func (a *Actor) cannotGiveForGood(rule actionRule, t Target) *obstacle {
	class := actionEffects[rule.action]
	if !class.effect.MayGive() || !a.at.applies(givingNeedsLastingRights) || !a.IsTemporary() {
		return nil
	}
	if class.unless != nil && class.unless(a, t) {
		return nil
	}
	afterwards := *a
	afterwards.holds = a.lastingPermissions()
	if afterwards.obstacleTo(rule, t) == nil {
		return nil
	}
	o := outlastsAppointment()
	if rule.action == CreateUser {
		o.remedy += " Or create the account without a password, and let it expire no later than your permission."
	}
	if rule.action == AdministerUser {
		o.verb = "make this change to %s"
	}
	return o
}

func outlastsAppointment() *obstacle {
	return forbidden("the permission without an end time", "you have the permission only for a limited time, and this change could give access after that time")
}

// MayGiveBy is the rule for changes without an Action. It refuses a temporary actor unless their lasting permissions suffice.
// change completes "You can't".
func MayGiveBy(a *Actor, change string, suffice func(lasting iam.Permissions) bool) error {
	if !a.IsTemporary() || suffice(a.lastingPermissions()) {
		return nil
	}
	return outlastsAppointment().within(actionRule{verb: "%s"}).refusal(change)
}
