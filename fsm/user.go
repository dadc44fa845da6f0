package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// CreateUser adds a person. Invariant: a username and an e-mail name at most one user, without
// regard to letter case; every role exists. Its value is the iam.User.
type CreateUser struct {
	User iam.User `cbor:"1,keyasint"`
	// Link is the provider identity of a user who signed up without a password. Link.User is the new user's id.
	Link   *iam.Link            `cbor:"2,keyasint,omitempty"`
	Source iam.MembershipSource `cbor:"360,keyasint,omitempty"` // of the roles and groups; 0: an administrator
	// Reason is why the actor makes the change. Only the audit log keeps it.
	Reason string `cbor:"1760,keyasint,omitempty"`
}

func (c *CreateUser) event() Event { return Event{"user.created", c.User.ID.String()} }

// Validate implements Command.
func (c *CreateUser) Validate() error {
	if c.User.ID.IsZero() || c.User.PasswordHash == "" {
		return iam.Errorf(iam.InternalError, "A user needs an id and a password hash.")
	}
	if c.Link != nil {
		if err := (&LinkIdentity{Link: *c.Link}).Validate(); err != nil {
			return err
		}
	}
	return cmp.Or(checkUser(c.User), checkReason(c.Reason))
}

// settleUser sets the derived fields of a changed user, whoever makes the change. old is zero for a new user.
func settleUser(tx *store.Tx, m Meta, old iam.User, u *iam.User) {
	if u.Email == "" {
		u.Verified, u.MustConfirm = false, false
	}

	writers := iam.ByAdministrator | iam.BySource
	if old.ID.IsZero() {
		writers |= iam.AtCreation
	}
	iam.UserFields.Protect(&old, u, writers)
	u.Outsider = u.Outsider || u.Robot
	u.LoadTest = u.LoadTest && (old.ID.IsZero() || u.Username == old.Username)

	followOrganization(tx, old, u)
	if old.ID.IsZero() && tx.IsSite() { // a block outlasts its account
		u.Blocked = inheritBlock(tx, m, *u)
	}
	if u.ExpiresAt != old.ExpiresAt {
		u.SignedOutAtEnd = 0
	}
	if settings, _ := tx.Settings(); settings.Accounts.InactiveDays > 0 && u.Active && !old.Active {
		u.EnabledAt = m.At
	}
}

func checkUser(u iam.User) error {
	for _, err := range []error{
		iam.CheckOptionalEmail(u.Email),
		checkMoments(moment{"expires_at", u.ExpiresAt}),
		checkMoments(moment{"disabled_until", u.DisabledUntil}, moment{"password_expires_at", u.PasswordExpiresAt}),
		iam.CheckText("username", u.Username, 50),
		iam.CheckText("external_id", u.ExternalID, iam.MaxExternalID),
		iam.CheckText("userName", u.DirectoryName, iam.MaxExternalID),
		iam.CheckText("owning_directory", u.OwningDirectory, 50),
		u.Hold.Check(),
		checkMemberships(u),
		u.CheckProfile(),
		u.CheckRobot(),
	} {
		if err != nil {
			return err
		}
	}
	if u.Username == "" {
		return iam.Invalid("username", "must not be empty")
	}
	return nil
}

func (c *CreateUser) apply(tx *store.Tx, m Meta) (any, error) {
	u := c.User
	if _, exists := tx.User(u.ID); exists {
		return nil, iam.Errorf(iam.Conflict, "A user with this id already exists.")
	}
	if err := checkNames(tx, u); err != nil {
		return nil, err
	}
	if err := checkRoles(tx, u.Roles); err != nil {
		return nil, err
	}
	if err := settleGroups(tx, iam.User{}, &u); err != nil {
		return nil, err
	}
	if c.Link != nil {
		if err := linkable(tx, *c.Link); err != nil {
			return nil, err
		}
		putLink(tx, m, *c.Link)
		u.OwningDirectory = ownerOf(tx, m, u).Directory
	}
	settleUser(tx, m, iam.User{}, &u)
	if c.Link != nil && !m.Version.Predates(iam.ProvidersOwnAccounts) {
		if p, _ := tx.Provider(c.Link.Provider); p.MayOwnAccounts() {
			u.Ownership = newOwnership(p, m)
		}
	}
	u.Roles = distinct(u.Roles)
	settleMemberships(tx, m, iam.User{}, &u, c.Source)
	setProvisioner(tx, m, iam.User{}, &u, c.Source)
	u.CreatedAt, u.PasswordChangedAt = m.At, m.At
	m.givenReason = c.Reason
	return changeUser(tx, m, iam.User{}, u, cause{}), nil
}

// checkNames refuses a username or e-mail that another user has.
func checkNames(tx *store.Tx, u iam.User) error {
	if other, taken := tx.UserByUsername(u.Username); taken && other.ID != u.ID {
		return iam.Errorf(iam.Conflict, "The username is already taken.").Breaks(iam.RuleTaken)
	}
	if other, taken := access.UserByMailbox(&tx.Reader, u.Email); taken && other.ID != u.ID {
		return iam.Errorf(iam.Conflict, "The e-mail address is already taken.").Breaks(iam.RuleTaken)
	}
	if other, taken := tx.UserByDirectoryNameIn(u.Organization, u.DirectoryName); taken && other.ID != u.ID {
		return iam.Errorf(iam.Conflict, "The userName is already taken.").Breaks(iam.RuleTaken)
	}
	return nil
}

func checkRoles(tx *store.Tx, roles []iam.ID) error {
	for _, id := range roles {
		if _, ok := tx.Role(id); !ok {
			return iam.UnknownReference("roles", "role")
		}
	}
	return nil
}

// distinct returns the ids sorted and each once, so that the same set is the same bytes.
func distinct(all []iam.ID) []iam.ID {
	out := slices.Clone(all)
	slices.SortFunc(out, func(a, b iam.ID) int { return slices.Compare(a[:], b[:]) })
	return slices.Compact(out)
}

// UpdateUser replaces a user's row, except for the fields that iam.UserFields keeps from
// administrators. Invariant: as in CreateUser; one administrator who can
// log in remains; a disabled user has no session or token afterwards. Its value is the iam.User.
type UpdateUser struct {
	User      iam.User             `cbor:"1,keyasint"`
	IfVersion uint64               `cbor:"2,keyasint,omitempty"`   // the row's expected Version; 0 skips the check
	Owner     *NewOwner            `cbor:"60,keyasint,omitempty"`  // nil keeps the current owner
	Source    iam.MembershipSource `cbor:"360,keyasint,omitempty"` // as in CreateUser
	// Resume lifts the suspension by an import, which may never run again.
	Resume bool `cbor:"1180,keyasint,omitempty"`
	// Inferred says that the user loses roles or groups only because their provider no longer shows these groups.
	Inferred bool `cbor:"1190,keyasint,omitempty"`
	// Answer is set if the roles and groups follow a provider. It limits those that the user gains.
	Answer *MembershipAnswer `cbor:"1720,keyasint,omitempty"`
	// Reported is set if the email address follows another system.
	Reported *AddressReport `cbor:"185,keyasint,omitempty"`
	// EndsLockDown allows enabling a locked-down user, whose credentials were replaced or have not been stolen.
	EndsLockDown bool `cbor:"200,keyasint,omitempty"`
	// FalseAlarm tells the audit log that the lock-down ends without new credentials.
	FalseAlarm bool `cbor:"230,keyasint,omitempty"`
	// Confirms says that an administrator confirms the person in place of the provider that owns their account.
	Confirms bool `cbor:"270,keyasint,omitempty"`
	// Reason is why the actor makes the change. Only the audit log keeps it.
	Reason string `cbor:"1760,keyasint,omitempty"`
}

func (c *UpdateUser) event() Event { return Event{"user.updated", c.User.ID.String()} }

// Validate implements Command.
func (c *UpdateUser) Validate() error { return cmp.Or(checkUser(c.User), checkReason(c.Reason)) }

func (c *UpdateUser) apply(tx *store.Tx, m Meta) (any, error) {
	old, ok := tx.User(c.User.ID)
	if !ok {
		return nil, noUser()
	}
	if err := unchanged(c.IfVersion, old.Version); err != nil {
		return nil, err
	}
	isRecovered := c.EndsLockDown || old.Robot // the lock-down has ended all credentials of a robot
	if old.Hold == iam.HoldLockedDown && c.User.Active && !isRecovered && !m.Version.Predates(iam.LockDownStays) {
		return nil, iam.StillLockedDown()
	}
	u := c.User
	if c.Answer != nil {
		u = c.Answer.Limit(&tx.Reader, old, u)
	}
	iam.UserFields.Protect(&old, &u, iam.ByAdministrator)
	settleUser(tx, m, old, &u)
	if old.Verified != u.Verified || changesMailbox(old, u) { // only administrators change these here
		u.Holder = iam.HolderVouched
		if !u.Verified && (!changesMailbox(old, u) || !m.Agent.IsZero()) {
			u.Holder = iam.HolderEntered
		}
	}
	u.Roles, u.UpdatedAt, u.Version = distinct(u.Roles), m.At, m.Index
	if err := checkNamesFirst(tx, m, u); err != nil {
		return nil, err
	}
	if err := checkRoles(tx, u.Roles); err != nil {
		return nil, err
	}
	if err := settleGroups(tx, old, &u); err != nil {
		return nil, err
	}
	settleMemberships(tx, m, old, &u, c.Source)
	setProvisioner(tx, m, old, &u, c.Source)
	if err := checkChange(tx, m, old, u); err != nil {
		return nil, err
	}
	u.OwningDirectory, u.Hold = ownerOf(tx, m, old).Directory, nextHold(old.Hold, u.Hold, u.Active)
	if c.Owner != nil {
		if err := transferAccount(tx, m, &u, *c.Owner); err != nil {
			return nil, err
		}
		reloadMemberships(tx, &old) // what went with the link is in the audit log already
	}
	if c.Reported != nil {
		c.Reported.follow(tx, old, &u)
	}
	if c.Resume {
		liftSuspension(tx, m, &u, iam.DoubtOfImport)
	}
	if c.Confirms && u.OwnedByProvider() {
		confirmPerson(tx, m, &u)
		granted(tx, m, "user.confirmed", u.ID.String(), []string{u.Ownership.Name})
	}

	m.inferred, m.givenReason = c.Inferred, c.Reason
	why := cause{sparedBefore: dating}
	if c.FalseAlarm && u.Active {
		why.reason = falseAlarm
	}
	return changeUser(tx, m, old, u, why), nil
}

// dropTickets invalidates the links sent to a mailbox that is no longer the user's.
func dropTickets(tx *store.Tx, user iam.ID) {
	tx.DeleteTicket(iam.ResetPassword, user)
	tx.DeleteTicket(iam.VerifyEmail, user)
	tx.DeleteTicket(iam.ChangeEmail, user)
}

// keepAnAdmin refuses a change that leaves nobody who could undo it.
func keepAnAdmin(tx *store.Tx, m Meta, old, u iam.User) error {
	getsEnd := old.ExpiresAt == 0 && u.ExpiresAt != 0
	if !administersForGood(tx, old) || (administersForGood(tx, u) && !getsEnd && !leavesOrganization(old, u)) {
		return nil
	}

	mustSignIn := !m.Version.Predates(iam.LastAdminCanSignIn) && access.HasWayToSignIn(&tx.Reader, old)
	switch {
	case hasAdmin(tx, old.ID, mustSignIn):
		return nil
	case mustSignIn && hasAdmin(tx, old.ID, false):
		return iam.Errorf(iam.Conflict, "This is the last active administrator who can sign in: "+
			"first have another administrator set up their account.")
	}
	return iam.Errorf(iam.Conflict, "This is the last active administrator: first create another administrator whose account does not expire.")
}

// administers tells whether the user can undo what others did: as a superuser, or by the role.
func administers(tx *store.Tx, u iam.User) bool {
	u.ExpiresAt = 0 // the callers judge an end themselves
	if access.StatusOfAccount(u, 0) != access.Admitted || access.OrganizationIsDisabled(&tx.Reader, u.Organization) {
		return false
	}
	if u.Robot {
		return false
	}

	admin, ok := tx.RoleByName(iam.RoleAdmin)
	return u.Superuser || (ok && slices.Contains(access.RoleIDs(&tx.Reader, u), admin.ID))
}

// administersForGood is administers without what can end: memberships with an end time, and at a site whatever the center gives.
func administersForGood(tx *store.Tx, u iam.User) bool {
	return !u.Fed && administers(tx, access.WithLastingMemberships(&tx.Reader, u))
}

// DeleteUser removes a person. Invariant: no session, and no token that anybody would accept,
// outlives its user; one admin remains.
type DeleteUser struct {
	ID        iam.ID `cbor:"1,keyasint"`
	IfVersion uint64 `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

func (c *DeleteUser) event() Event { return Event{"user.deleted", c.ID.String()} }

// Validate implements Command.
func (c *DeleteUser) Validate() error { return nil }

func (c *DeleteUser) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.ID)
	if !ok {
		return nil, noUser()
	}
	if err := unchanged(c.IfVersion, u.Version); err != nil {
		return nil, err
	}
	return nil, removeUser(tx, m, u)
}

// removeUser deletes a user with all that was issued to it, unless nobody would be left to administer.
func removeUser(tx *store.Tx, m Meta, u iam.User) error {
	if err := keepAnAdmin(tx, m, u, iam.User{}); err != nil {
		return err
	}
	endSessionsOf(tx, m, u.ID)
	revokeForGood(tx, m, iam.RevokedUser, u.ID.String())
	dropTickets(tx, u.ID)
	for _, c := range tx.ConsentsOf(u.ID, MaxConsents) {
		tx.DeleteConsent(c.User, c.Client)
	}
	endCredentials(tx, m, u.ID, access.UserDeleted)
	tx.DeleteTicket(iam.EmailCode, u.ID)
	tx.DeleteTicket(iam.SMSCode, u.ID)
	keepBlockOfDeleted(tx, m, u)
	keepDeletedUserAway(tx, m, u)
	tx.DeleteUser(u.ID)
	return nil
}

func noUser() *iam.Error { return iam.NoSuch("user") }
