package access

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Actor is an administrator, a service or the operator at one moment. It remembers what it has read of the state, so it must not
// outlive the Moment's reader or be shared between goroutines.
type Actor struct {
	at     Moment
	holds  iam.Permissions
	self   iam.User          // zero for services and the operator
	own    *ownMemberships   // nil until it is needed
	mapped []mappedAttribute // nil until it is needed
	above  []iam.User        // nil until it is needed

	protection *Protection
	agent      iam.Agent // zero unless the actor can act for an organization
}

// NewActor returns the actor who has these permissions.
func NewActor(m Moment, by iam.Permissions) *Actor {
	by.NoHelpDesk = m.State.IsNamesakeScope(iam.ScopeSupportUsers)
	a := &Actor{at: m, holds: by, protection: m.ForManyDecisions().protection}
	if by.Person.IsZero() {
		a.agent = DirectoryAgent(m.State, by.Client)
	} else {
		a.self, _ = m.State.User(by.Person)
		a.agent = administratorAgent(m, a.self, by)
	}
	return a
}

type targetKind uint8

const (
	newRow targetKind = iota // nothing that exists yet
	aUser
	aClient
	aGroup
)

// Target is the person, client or group that an action is about. For a change it has the row before and after; a row that is to be
// created is zero before.
type Target struct {
	kind               targetKind
	name               string
	user, nextUser     iam.User
	client, nextClient iam.Client
	group, nextGroup   iam.Group
	nextScopes         []string     // the names of nextClient's scopes, if they change
	directory          iam.Provider // the directory that is to own the user's account
	until              iam.Time     // when the membership of a new member ends
}

// Everybody is the target of actions on any number of rows, such as Import.
var Everybody = Target{name: "users and clients"}

// OfUser returns a person as a target.
func OfUser(u iam.User) Target { return OfUserChange(u, u) }

// OfUserChange returns the target of CreateUser or UpdateUser.
func OfUserChange(old, next iam.User) Target {
	if old.ID.IsZero() {
		return Target{name: "this user", nextUser: next}
	}
	return Target{kind: aUser, name: nameOf(old), user: old, nextUser: next}
}

// OfTransfer returns the target of ChangeOwner. The zero provider stands for Keystone.
func OfTransfer(u iam.User, directory iam.Provider) Target {
	t := OfUser(u)
	t.directory = directory
	return t
}

// OfClient returns a client as a target.
func OfClient(c iam.Client) Target { return OfClientChange(c, c, nil) }

// OfClientChange returns the target of CreateClient or UpdateClient. scopes are the names of next's scopes, because built-in ones
// are stored only when they are first given. Nil means that they are all stored.
func OfClientChange(old, next iam.Client, scopes []string) Target {
	if old.ID.IsZero() {
		return Target{name: "this client", nextClient: next, nextScopes: scopes}
	}

	return Target{
		kind:       aClient,
		name:       "the client " + quoted(old.ClientID),
		client:     old,
		nextClient: next,
		nextScopes: scopes,
	}
}

// OfGroup returns a group as a target.
func OfGroup(g iam.Group) Target { return OfGroupChange(g, g) }

// OfGroupChange returns the target of CreateGroup or UpdateGroup.
func OfGroupChange(old, next iam.Group) Target {
	if old.ID.IsZero() {
		return Target{name: "this group", nextGroup: next}
	}
	return Target{kind: aGroup, name: "the group " + quoted(old.Name), group: old, nextGroup: next}
}

// OfMember returns the target of AddMembers or ChangeMembers for one person who joins or leaves the group.
func OfMember(g iam.Group, member iam.User) Target {
	t := OfGroup(g)
	t.user = member
	return t
}

// Until returns the target of AddMembers for a membership that ends at that time.
func (t Target) Until(end iam.Time) Target {
	t.until = end
	return t
}

// quoted keeps a name from reading as a word of the sentence around it.
func quoted(name string) string { return `"` + name + `"` }

// MayActFor decides whether the actor may take an administrative action on the target. It returns nil, or an *iam.Error that names
// the action, the reason and whom to ask. Routes, apply, imports and SCIM have no rules of their own about this.
//
// The state machine calls it to check that the maker of a credential still has the permission to make it. So a new rule
// for such an action must depend on Moment.Version.
func MayActFor(actor *Actor, action Action, target Target) error {
	rule, known := action.rule()
	if !known || rule.on != target.kind {
		return iam.Errorf(iam.InternalError, "Keystone has no permission rule for the action %q on this kind of object. This is a bug in Keystone.", action)
	}
	return actor.obstacleTo(rule, target).refusal(target.name)
}

// MayAttempt is the first step of MayActFor, for callers who must refuse before they have a target.
func MayAttempt(by iam.Permissions, action Action) error {
	rule, known := action.rule()
	if !known {
		return iam.Errorf(iam.InternalError, "Keystone has no permission rule for the action %q. This is a bug in Keystone.", action)
	}

	if action.OpenToHelpDesk() && by.ActsAsHelpDesk() {
		return nil
	}

	_, noun, _ := strings.Cut(rule.scope, ":")
	if rule.on == aGroup || action == CreateGroup {
		noun = "groups"
	}
	return lacksScope(by, rule.scope).within(rule).refusal(noun)
}

// AllowedActions returns the actions that the actor may take on an existing person, client or group. It is never nil.
func AllowedActions(actor *Actor, target Target) []string {
	allowed := []string{}
	for _, rule := range actionRules {
		if rule.action == LiftOutsiderMark && (!target.user.Outsider || !target.user.Organization.IsZero()) {
			continue
		}
		if rule.action == MoveUser && !actor.at.State.HasOrganizations() {
			continue
		}
		if rule.on == target.kind && actor.obstacleTo(rule, target) == nil {
			allowed = append(allowed, string(rule.action))
		}
	}
	return allowed
}

func (a *Actor) obstacleTo(rule actionRule, t Target) *obstacle {
	if a.agent.Kind == iam.AgentDirectory {
		return a.obstacleToAgent(rule.action, t).within(rule)
	}

	o := lacksScope(a.holds, rule.scope)
	for i := 0; o == nil && i < len(rule.checks); i++ {
		o = rule.checks[i](a, t)
	}

	if o != nil {
		if ofManager, manages := a.asManager(rule.action, t); manages {
			o = ofManager
		}
	}

	if o != nil && a.isHelpDeskFor(rule.action) {
		// The other refusal says more to an actor who also has the action's own scope.
		if asHelpDesk := a.obstacleToHelpDesk(rule.action, t); asHelpDesk == nil || !a.holds.Grants(rule.scope) {
			o = asHelpDesk
		}
	}

	if o == nil {
		o = a.linkOutlastsMaker(rule, t)
	}

	if o != nil && a.agent.Kind == iam.AgentAdministrator {
		o = a.orAsOrganization(o, rule.action, t)
	}

	if o == nil {
		o = cmp.Or(isOnlyForPeople(rule.action, t), a.needsSecondPerson(rule.action, t))
	}
	return o.within(rule)
}

// alsoNeeds checks an action that is a part of another one.
func (a *Actor) alsoNeeds(action Action, t Target) *obstacle {
	rule, _ := action.rule()
	return a.obstacleTo(rule, t)
}

// obstacle is why an action is refused.
type obstacle struct {
	code    iam.Code
	verb    string // of the innermost action that was refused
	because string
	remedy  string
	cause   error // for callers that write their own message
	// ownAccount replaces the sentence with because if the target is the actor's own account. %s is the verb.
	ownAccount string
	// whole is the refusal as it is, if the other fields can't word it.
	whole *iam.Error
}

const askAdministrator = "Ask an administrator who has "

// forbidden returns an obstacle whose remedy is to ask an administrator with the named permissions.
func forbidden(permissions, because string, args ...any) *obstacle {
	return &obstacle{
		code:    iam.Forbidden,
		because: fmt.Sprintf(because, args...),
		remedy:  askAdministrator + permissions + ".",
	}
}

func lacksScope(by iam.Permissions, scope string) *obstacle {
	if by.Grants(scope) {
		return nil
	}
	return &obstacle{
		code:    iam.InsufficientScope,
		because: "your token does not have the scope " + scope,
		remedy:  askAdministrator + "it.",
	}
}

// lacksEither refuses an actor who does not hold both scopes.
func (a *Actor) lacksEither(first, second, because string) *obstacle {
	if a.holds.Grants(first) && a.holds.Grants(second) {
		return nil
	}
	return forbidden("both "+first+" and "+second, "%s", because)
}

// lacksAny refuses an actor who does not hold all administrative scopes.
func (a *Actor) lacksAny(because string) *obstacle {
	if a.holds.Everything() {
		return nil
	}
	return forbidden("all administrative scopes", "%s", because)
}

// outrankedBy refuses an actor who lacks one of the administrative scopes among these. who is the subject of "has".
func (a *Actor) outrankedBy(who string, scopes []string) *obstacle {
	if scope := a.holds.Outranking(scopes); scope != "" {
		return forbidden(scope, "%s has the administrative scope %s and you do not", who, scope)
	}
	return nil
}

// cannotGive refuses an actor who could not give one of the scopes. how completes "because … the scope".
func (a *Actor) cannotGive(how string, scopes []string) *obstacle {
	if scope := a.holds.Ungivable(scopes); scope != "" {
		return forbidden(scope, "%s the scope %s, which you do not have", how, scope)
	}
	return a.cannotOutlast(scopes, noEnd)
}

// unmetNeed turns a need from the field tables of package iam into an obstacle.
func unmetNeed(field string, need iam.Need) *obstacle {
	if field == "" {
		return nil
	}
	o := forbidden(need.Scope, missingScope+"Changing this field %s", need.Why)
	o.code = cmp.Or(need.Code, iam.Forbidden)
	o.verb = "change the field " + quotedInVerb(field) + " of %s"
	return o
}

// quotedInVerb quotes a name for an obstacle's verb, which is a format string.
func quotedInVerb(name string) string { return strings.ReplaceAll(quoted(name), "%", "%%") }

func (o *obstacle) within(rule actionRule) *obstacle {
	if o != nil && o.verb == "" {
		o.verb = rule.verb
	}
	return o
}

// aboutSelf rewrites a verb for a target who is the actor.
var aboutSelf = strings.NewReplacer(
	"%s's password", "the password of your own account", "%s's", "your own", "the account of %s", "your own account", "%s", "your own account",
)

func (o *obstacle) refusal(target string) error {
	if o == nil {
		return nil
	}
	if o.whole != nil {
		return o.whole
	}
	if o.ownAccount != "" {
		return iam.Errorf(o.code, "%s %s", fmt.Sprintf(o.ownAccount, aboutSelf.Replace(o.verb)), o.remedy)
	}

	refusal := iam.Errorf(o.code, "You can't %s, because %s. %s", fmt.Sprintf(o.verb, target), o.because, o.remedy)
	refusal.Message, refusal.WithoutNames = withAndWithoutNames(refusal.Message)
	refusal.Cause = o.cause
	return refusal
}

func holdsEverything(a *Actor, _ Target) *obstacle {
	return a.lacksAny("you do not have all administrative scopes. This action is restricted because it could let you act as any user")
}
