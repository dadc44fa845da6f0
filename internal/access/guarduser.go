package access

import (
	"bytes"
	"cmp"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has the checks of MayActFor for people.

func (a *Actor) is(u iam.User) bool { return !u.ID.IsZero() && u.ID == a.holds.Person }

func notOwnAccount(a *Actor, t Target) *obstacle {
	if !a.is(t.user) {
		return nil
	}
	return &obstacle{
		code:       iam.Forbidden,
		ownAccount: "You can't %s this way.",
		remedy:     "Use your account page, or the self-service API under /api/v1/users.",
	}
}

// notOwnTerms keeps administrators from lifting the limits that others have put on their account.
func notOwnTerms(a *Actor, t Target) *obstacle {
	if !a.is(t.user) {
		return nil
	}
	return &obstacle{code: iam.Forbidden, ownAccount: "You can't %s.", remedy: "Ask another administrator."}
}

// isSuperuser admits the operator, and superusers whose token was not narrowed.
func isSuperuser(a *Actor, _ Target) *obstacle {
	if a.holds.All || (a.self.Superuser && a.self.Active && a.holds.Everything()) {
		return nil
	}
	return &obstacle{
		code:    iam.Forbidden,
		because: "only superusers may manage superuser accounts",
		remedy:  "Ask a superuser, or make the change with the keystone command line on one of the cluster's nodes.",
	}
}

// userNotAbove refuses an actor who lacks one of the person's administrative scopes.
func userNotAbove(a *Actor, t Target) *obstacle { return a.outrankedByUser("this person", t) }

// namedInSCIMOrNotAbove lets a directory shut out everybody whom it can find by name. Otherwise the leavers with the
// most permissions would be those who keep their access.
func namedInSCIMOrNotAbove(a *Actor, t Target) *obstacle {
	if a.holds.Directory && IsNamedInSCIM(t.user) {
		return nil
	}
	return userNotAbove(a, t)
}

func (a *Actor) outrankedByUser(who string, t Target) *obstacle {
	if t.user.Superuser {
		return isSuperuser(a, t)
	}
	if a.holds.All {
		return nil
	}
	subject := ResolveGiven(a.at.State, t.user)
	return a.outrankedBy(who, subject.Scopes())
}

// holdsAllOfUser refuses an actor who would gain a role, a group or an attribute by signing in as the person, or by being taken
// for them.
func holdsAllOfUser(a *Actor, t Target) *obstacle {
	return cmp.Or(holdsAllOfUserNow(a, t), a.cannotOutlastProtectionOf(t.user))
}

// holdsAllOfUserNow is like holdsAllOfUser, but allows the person's protected access to last longer than the actor's
// permissions.
func holdsAllOfUserNow(a *Actor, t Target) *obstacle {
	return cmp.Or(couldGiveAllOfUser(a, t), a.cannotOverrideProtectionOf(t.user))
}

// couldGiveAllOfUser is the part of holdsAllOfUser that also holds for a deletion, after which nobody can sign in as the person.
func couldGiveAllOfUser(a *Actor, t Target) *obstacle {
	if t.user.Superuser {
		return cmp.Or(isSuperuser(a, t), a.cannotOutlastAs(t.user))
	}
	const risk = "that could let you gain this person's access. "
	return cmp.Or(
		a.cannotGiveRoles(risk+"This person has", t.user.Roles), a.cannotGiveGroups(risk+"This person is in", t.user.Groups),
		a.lacksAttributesOf(t.user), a.cannotOutlastAs(t.user), a.cannotActAsAdministrator(t.user),
	)
}

// mayRename is holdsAllOfUser with a refusal that speaks only of the username, if that is what changes.
func mayRename(a *Actor, t Target) *obstacle {
	o := holdsAllOfUser(a, t)
	if o != nil && iam.Fold(t.nextUser.Username) != iam.Fold(t.user.Username) {
		o.verb = "change the username of %s"
	}
	return o
}

// holdsAllOfDirectory refuses an actor who could tie an account of their own to the directory entry of an administrator.
// It also refuses them the choice of a provider whose word opens an account, which may get any rights later.
func holdsAllOfDirectory(a *Actor, t Target) *obstacle {
	if t.directory.MayOwnAccounts() {
		rule := actionRule{verb: "hand the account of %s to the provider " + quotedInVerb(t.directory.Name)}
		return cmp.Or(a.lacksAny("that provider could then open the account"), holdsScopesForGood(a, t)).within(rule)
	}

	d := t.directory.Directory
	if d == nil && !t.directory.SyncGroups {
		return nil
	}

	rule := actionRule{verb: "move the account of %s to the directory " + quotedInVerb(t.directory.Name)}
	if t.directory.SyncGroups {
		return cmp.Or(a.lacksAny("that directory could then give this person any role"), holdsScopesForGood(a, t)).within(rule)
	}

	var roles []iam.ID
	for _, g := range d.Groups {
		roles = append(roles, g.Role)
	}
	return cmp.Or(a.cannotGiveRoles("that directory could then give this person", roles), a.checkGainsOfUser(iam.User{}, iam.User{Roles: roles}, a.cannotGiveUntil)).within(rule)
}

// userEffects classifies the changes of a user by their effect. What a change gives is checked by givenToUser.
var userEffects = []struct {
	action Action
	has    func(old, next *iam.User) bool
}{
	{AdministerUser, changesMoreThanTexts},
	// Whoever reads the mail of an address can reset the password.
	{ChangeEmail, func(old, next *iam.User) bool { return !SameMailbox(old.Email, next.Email) }},
	{RenameUser, changesIdentifier},
	{ChangeSuperuser, func(old, next *iam.User) bool { return old.Superuser != next.Superuser }},
	{EnableUser, func(old, next *iam.User) bool { return next.Active && !old.Active }},
	{DisableUser, func(old, next *iam.User) bool { return old.Active && !next.Active }},
	{ExtendUser, extendsAccountOrMembership},
	{LiftOutsiderMark, func(old, next *iam.User) bool { return old.Outsider && !next.Outsider }},
	{MoveUser, func(old, next *iam.User) bool { return old.Organization != next.Organization }},
}

func extendsAccountOrMembership(old, next *iam.User) bool {
	c := iam.UserFields.Compare(old, next)
	return c.Of(iam.GoName.ExpiresAt).Gained || c.Of(iam.GoName.Memberships).Gained
}

// changesMoreThanTexts compares the whole row, so a new field needs admin:users unless it is named here.
func changesMoreThanTexts(old, next *iam.User) bool {
	rest := *next
	rest.FirstName, rest.LastName, rest.DisplayName, rest.Bio, rest.Locale = old.FirstName, old.LastName, old.DisplayName, old.Bio, old.Locale
	return !bytes.Equal(store.Encode(old), store.Encode(&rest))
}

// changesIdentifier tells whether a change frees the old username for another account, or lets a provider open this
// account under another name. Providers link an account without a password by its external ID or its directory name.
func changesIdentifier(old, next *iam.User) bool {
	byDirectoryName := old.Email == "" && next.DirectoryName != old.DirectoryName
	linksElsewhere := old.PasswordHash == iam.UnusableHash && (byDirectoryName || next.ExternalID != old.ExternalID)
	return linksElsewhere || iam.Fold(next.Username) != iam.Fold(old.Username)
}

func changedUserFields(a *Actor, t Target) *obstacle {
	for _, effect := range userEffects {
		if effect.has(&t.user, &t.nextUser) {
			if o := a.alsoNeeds(effect.action, t); o != nil {
				return o
			}
		}
	}
	return nil
}

// newUserFields refuses the fields of a new user for which write:users is not enough. SCIM and applications assume that
// an account with a verified address belongs to the owner of that address.
func newUserFields(a *Actor, t Target) *obstacle {
	u := t.nextUser
	if u.Superuser {
		return isSuperuser(a, t)
	}
	if a.holds.Grants(iam.ScopeAdminUsers) || (!u.Verified && !u.PhoneVerified && len(u.Attributes) == 0) {
		return nil
	}

	o := forbidden(iam.ScopeAdminUsers, missingScope+"You are setting the field \"is_verified\", \"phone_verified\" or \"attributes\", and applications treat these as confirmed facts")
	o.remedy += " Or leave these fields out."
	o.code = iam.InsufficientScope
	return o
}

// givenToUser refuses the roles, groups and attributes that a change adds and the actor could not give.
func givenToUser(a *Actor, t Target) *obstacle {
	old, next := t.user, t.nextUser.InOrganization(t.nextUser.Organization)
	return cmp.Or(
		a.cannotAddRoles(iam.Without(next.Roles, old.Roles)),
		a.cannotAddToGroups(iam.Without(next.Groups, old.Groups)),
		a.cannotSetAttributes(old, next),
		a.cannotAllowLoginName(old, next),
	)
}

// cannotAddRoles is cannotGiveRoles with a refusal that begins with the role.
func (a *Actor) cannotAddRoles(roles []iam.ID) *obstacle {
	for _, id := range roles {
		if o := a.cannotGiveRoles(alreadyNamed, []iam.ID{id}); o != nil {
			role, _ := a.at.State.Role(id)
			o.verb = "give %s the role " + quotedInVerb(role.Name)
			return o
		}
	}
	return nil
}

// cannotAddToGroups is cannotGiveGroups with a refusal that begins with the group.
func (a *Actor) cannotAddToGroups(groups []iam.ID) *obstacle {
	if a.holds.All {
		return nil
	}

	all := Memberships(a.at.State, groups)
	for _, m := range all {
		how := alreadyNamed
		if m.Via >= 0 {
			how = "new members would also inherit access from"
		}

		if o := a.cannotGiveGroup(how, m.Group); o != nil {
			for m.Via >= 0 {
				m = all[m.Via]
			}
			o.verb = "add %s to the group " + quotedInVerb(m.Group.Name)
			return o
		}
	}
	return nil
}

// MakerCouldGive tells whether the maker of a credential, a user or a client, has the permissions to give what a change adds to the
// credential's owner. A disabled maker is judged by the permissions that they still have, and a deleted one has none.
func MakerCouldGive(m Moment, maker iam.ID, old, next iam.User) bool {
	if maker.IsZero() { // the operator
		return true
	}

	var by iam.Permissions
	if client, exists := m.State.Client(maker); exists {
		by.Scopes = m.State.ScopeNames(client.Scopes)
	} else if u, exists := m.State.User(maker); exists {
		held := Resolve(m.State, u)
		by = iam.Permissions{Scopes: held.Scopes(), Roles: held.RoleNames(), Person: u.ID}
	}

	a := NewActor(m, by)
	if next.Superuser && !old.Superuser && !a.self.Superuser {
		return false
	}
	return givenToUser(a, OfUserChange(old, next)) == nil
}

// removedFromUser is cannotRemoveProvided for the roles and groups that a change removes.
func removedFromUser(a *Actor, t Target) *obstacle {
	old, next := t.user, t.nextUser
	return a.cannotRemoveProvided(old, iam.Without(old.Roles, next.Roles), iam.Without(old.Groups, next.Groups))
}

// cannotRemoveProvided refuses to remove a role or group that came from a provider, unless the actor could give it. The
// provider gives it back at the next sign-in, so the actor could otherwise remove it, reset the password, and wait.
func (a *Actor) cannotRemoveProvided(u iam.User, roles, groups []iam.ID) *obstacle {
	isLocal := func(id iam.ID) bool { return !u.IsMember(id) || TermsOf(a.at.State, u, id).Provider.IsZero() }
	const how = "that would remove access that the person got from an identity provider. This access includes"
	return cmp.Or(
		a.cannotGiveRoles(how, slices.DeleteFunc(slices.Clone(roles), isLocal)),
		a.cannotGiveGroups(how, slices.DeleteFunc(slices.Clone(groups), isLocal)),
	)
}

// Attributes that an application gets as claims are rights: MinIO, for example, takes its policy from one. They follow the rule for
// groups. An administrator passes on only the values that their own account has, unless they may give any role, or may change the
// claims themselves.

const setsAttributes = iam.ScopeAdminRoles + " or " + iam.ScopeAdminClients

func (a *Actor) setsAnyAttribute() bool {
	return a.holds.Grants(iam.ScopeAdminRoles) || a.holds.Grants(iam.ScopeAdminClients)
}

func (a *Actor) lacksAttributesOf(u iam.User) *obstacle {
	if a.setsAnyAttribute() || len(u.Attributes) == 0 {
		return nil
	}

	for _, m := range a.mappedAttributes() {
		if value := u.Attributes[m.name]; value != "" && value != a.self.Attributes[m.name] {
			return forbidden(setsAttributes, "that could let you gain this person's access to the application %q. "+
				"Access there depends on the user attribute %q, and this person's value differs from yours", m.client, m.name)
		}
	}
	return nil
}

// cannotSetAttributes allows removing an attribute from others, like a group. The claim may have a default value that gives more,
// so administrators do not remove their own.
func (a *Actor) cannotSetAttributes(old, next iam.User) *obstacle {
	if a.setsAnyAttribute() || reflect.DeepEqual(old.Attributes, next.Attributes) {
		return nil
	}

	for _, m := range a.mappedAttributes() {
		value := next.Attributes[m.name]
		removedFromOther := value == "" && !a.is(old)
		if value != old.Attributes[m.name] && value != a.self.Attributes[m.name] && !removedFromOther {
			o := forbidden(setsAttributes, "this attribute controls access to the application %q. You may only set it to the value that your own account has", m.client)
			o.verb = "set the attribute " + quotedInVerb(m.name) + " of %s"
			return o
		}
	}
	return nil
}

// mappedAttribute is a user attribute, with the client_id of an application that receives it.
type mappedAttribute struct{ name, client string }

// mappedAttributes returns the attributes that applications map. Disabled applications count, because they may be enabled again.
// It reads all clients, so the checks ask it last.
func (a *Actor) mappedAttributes() []mappedAttribute {
	if a.mapped != nil {
		return a.mapped
	}

	a.mapped = []mappedAttribute{}
	for _, c := range a.at.State.Clients(iam.ID{}, math.MaxInt32) {
		for _, claim := range c.Claims {
			if name, isAttribute := strings.CutPrefix(claim.From, iam.AttributeSource); isAttribute {
				a.mapped = append(a.mapped, mappedAttribute{name, c.ClientID})
			}
		}

		if c.SAML == nil {
			continue
		}

		for _, attribute := range c.SAML.Attributes {
			if slices.Contains(AttributeClaims, attribute.Claim) {
				a.mapped = append(a.mapped, mappedAttribute{attribute.Claim, c.ClientID})
			}
		}
	}
	return a.mapped
}

// AttributeClaims are the standard claims whose value is the user's attribute of the same name.
var AttributeClaims = []string{"middle_name", "nickname", "profile", "picture", "website", "gender", "birthdate", "zoneinfo"}
