package accounts

import (
	"cmp"
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// By is the caller who asks to change somebody's account.
type By struct {
	iam.Permissions
	User iam.ID // zero for programs and the operator
}

// UserChange lists the changes to a user. A nil field stays unchanged.
type UserChange struct {
	Username, Email *string
	iam.ProfileChange
	Active, Verified, Superuser *bool
	Roles                       *[]string // names
	Groups                      *[]string // names
	DirectoryName, ExternalID   *string   // see iam.User
	Owner                       *string   // see access.AccountOwner
	MustChangePassword          *bool
	Outsider                    *bool
	Organization                *string              // its name; "" = none
	ExpiresAt                   *iam.Time            // 0 = never
	RoleEnds                    *map[string]iam.Time // by name; 0 = never
	EndsLockDown                bool                 // see fsm.UpdateUser
	FalseAlarm                  bool                 // the reason for EndsLockDown, if it is no recovery
	EmailIsUserName             bool                 // see fsm.AddressReport
}

// Target is an account that a request is about.
type Target struct {
	Ref     string // an id, a username or an e-mail address
	Version uint64 // the version of the user that the caller has seen; 0 = any
	By      By
	Origin  fsm.Origin
	// Provisioning is set if the caller repeats what another system says, as with SCIM; see iam.Hold.
	Provisioning bool
	// Once identifies a request for a link or a setup code. If it is set, a second such request gets state.ErrRepeated.
	Once iam.ID
}

// UpdateUser changes an account on behalf of an administrator. The owner of an address that is replaced is told.
func (s *Service) UpdateUser(ctx context.Context, t Target, c UserChange) (iam.User, uint64, error) {
	if t.byOrganizationAdministrator() {
		if c.onlyActivity() {
			return s.setActiveUnder(ctx, t, iam.HoldOrganization, *c.Active)
		}
		if err := c.checkCorrection(); err != nil {
			return iam.User{}, 0, err
		}
	}
	if t.By.isHelpDesk() && !t.By.Grants(iam.ScopeAdminUsers) && c.onlyActivity() {
		return s.setActiveUnder(ctx, t, iam.HoldHelpDesk, *c.Active)
	}

	var was, changed iam.User
	action := access.AdministerUser
	if c.onlyTexts() {
		action = access.UpdateUser
	}

	res, err := s.editUser(ctx, t, action, func(u iam.User) (fsm.Command, error) {
		was = u
		c := s.applyHold(t, &u, c)
		resume := u.SuspendedBy(iam.DoubtOfImport) && c.Active != nil && *c.Active && !t.Provisioning
		confirms := u.OwnedByProvider() && c.onlyEnables() && !t.Provisioning
		if resume || confirms {
			was.Active = false // it needs the same permissions as enabling the account
		}

		if err := s.State.Read(func(r *store.Reader) error {
			if err := c.administer(r, &u); err != nil {
				return err
			}
			if err := access.MayActFor(s.actor(r, t.By), access.UpdateUser, access.OfUserChange(was, u)); err != nil {
				return err
			}
			return checkClaimsCanRead(r, was.Attributes, u.Attributes)
		}); err != nil {
			return nil, err
		}

		if err := s.keepLockDown(was, u, c); err != nil {
			return nil, err
		}

		if u.Username != was.Username || u.Email != was.Email {
			if err := s.Login.CheckTaken(u); err != nil {
				return nil, err
			}
		}

		owner, err := s.planTransfer(ctx, u, c, t.By)
		return &fsm.UpdateUser{
			User:         u,
			IfVersion:    u.Version,
			Owner:        owner,
			Resume:       resume,
			Confirms:     confirms,
			Reported:     s.addressReport(t, c, was, u),
			EndsLockDown: c.EndsLockDown,
			FalseAlarm:   c.FalseAlarm && s.holdOf(was) == iam.HoldLockedDown,
		}, err
	})
	if err == nil {
		err = res.Decode(&changed)
	}
	if err == nil && !login.SameAddress(was.Email, changed.Email) {
		w := s.Login.Letters().FromStaff(was)
		w.Tell(w.Mail.AddressChanged)
	}
	return changed, res.Index, err
}

// DeleteUser removes an account.
func (s *Service) DeleteUser(ctx context.Context, t Target) (uint64, error) {
	res, err := s.editUser(ctx, t, access.DeleteUser, func(u iam.User) (fsm.Command, error) {
		if t.Provisioning && !s.holdOf(u).SourceMayDelete() {
			return nil, iam.Errorf(iam.Forbidden, "This account can't be deleted through SCIM, because an administrator has locked it down for security reasons. Ask a Keystone administrator to delete it.")
		}
		return &fsm.DeleteUser{ID: u.ID, IfVersion: u.Version}, nil
	})
	return res.Index, err
}

// MayLeave tells whether people may delete their own accounts.
func (s *Service) MayLeave() bool { return s.Login.Settings().Registration != iam.RegistrationOff }

// DeleteOwn deletes the account of a user who has just logged in. Users may do so only where they may also register.
// Elsewhere, accounts belong to whoever created them.
func (s *Service) DeleteOwn(ctx context.Context, o Owner) (uint64, error) {
	if err := s.JustLoggedIn(ctx, o); err != nil {
		return 0, err
	}
	if !s.MayLeave() {
		return 0, iam.Errorf(iam.Forbidden, "Only administrators can delete accounts on this server.")
	}
	res, err := s.State.Propose(ctx, o.Origin, &fsm.DeleteUser{ID: o.ID})
	return res.Index, err
}

// LockDown takes everything from a user whose account is in the wrong hands, and returns how many sessions
// that ended.
func (s *Service) LockDown(ctx context.Context, t Target) (ended int, index uint64, err error) {
	if t.Origin, err = s.repeatIfUndone(ctx, t, func(u iam.User) bool { return u.Active }); err != nil {
		return 0, 0, err
	}

	cmd := new(fsm.LockDownUser)
	res, err := s.editUser(ctx, t, access.LockDownUser, func(u iam.User) (fsm.Command, error) {
		cmd.ID = u.ID
		return cmd, nil
	})
	if err == nil {
		err = res.Decode(&ended)
	}
	if err == nil {
		index, err = s.State.FinishLockDown(ctx, t.Origin, cmd.ID, cmd, res)
	}
	return ended, index, err
}

// Unlock lets a user try again who was locked out, and returns the user.
func (s *Service) Unlock(ctx context.Context, t Target) (_ iam.User, _ uint64, err error) {
	if t.Origin, err = s.repeatIfUndone(ctx, t, func(u iam.User) bool { return u.LockedUntil != 0 }); err != nil {
		return iam.User{}, 0, err
	}

	var was iam.User
	res, err := s.editUser(ctx, t, access.UnlockUser, func(u iam.User) (fsm.Command, error) {
		was = u
		if t.By.isHelpDesk() { // it must not lift an administrator's lock that this node has not seen yet
			return &fsm.LockUser{ID: u.ID, IfVersion: u.Version}, nil
		}
		return &fsm.LockUser{ID: u.ID}, nil
	})
	if err != nil {
		return iam.User{}, 0, err
	}

	s.Login.ForgetFailures(was)
	user, err := s.Login.UserByID(was.ID)
	return user, res.Index, err
}

func (s *Service) repeatIfUndone(ctx context.Context, t Target, undone func(iam.User) bool) (fsm.Origin, error) {
	return s.State.RepeatIfUndone(ctx, t.Origin, func() (bool, error) {
		u, err := s.person(t.Ref)
		return undone(u), err
	})
}

// EndSessions logs a user out everywhere, and returns how many sessions that ended.
func (s *Service) EndSessions(ctx context.Context, t Target) (ended int, index uint64, err error) {
	res, err := s.editUser(ctx, t, access.EndSessions, func(u iam.User) (fsm.Command, error) { return &fsm.EndSessions{User: u.ID}, nil })
	if err == nil {
		err = res.Decode(&ended)
	}
	return ended, res.Index, err
}

// EndSession ends one session of the target, or signs the target out of one browser.
func (s *Service) EndSession(ctx context.Context, t Target, session iam.ID) (ended int, index uint64, err error) {
	res, err := s.editUser(ctx, t, access.EndSessions, func(u iam.User) (fsm.Command, error) {
		_, isBrowser, err := state.Get(s.State, func(r *store.Reader) (iam.Browser, bool) { return r.Browser(session) })
		if isBrowser {
			return &fsm.EndBrowsers{User: u.ID, Browser: session}, nil
		}
		return &fsm.EndSessions{User: u.ID, Session: session}, err
	})
	if err == nil {
		err = res.Decode(&ended)
	}
	return ended, res.Index, err
}

// PasswordSet is the result of SetPassword.
type PasswordSet struct {
	Generated string // the password, unless the caller gave one
	Ended     int    // sessions
	Loss      ResetLoss
}

// SetPassword gives a user another password, unlocks the account and ends its sessions. Without a
// password one is made, which is returned only once.
func (s *Service) SetPassword(ctx context.Context, t Target, password string, temporary bool) (done PasswordSet, index uint64, err error) {
	var was iam.User
	res, err := s.editUser(ctx, t, access.SetPassword, func(u iam.User) (fsm.Command, error) {
		was = u
		if password == "" {
			done.Generated = s.policy().GeneratePassword(u.Username, u.Email)
			password = done.Generated
		}

		hashed, err := s.newPassword(ctx, "new_password", u, password)
		hashed.Temporary = temporary

		if byStaff := t.By.All || !t.By.User.IsZero(); byStaff && err == nil { // a service's password removes no factor
			done.Loss, err = s.resetLossOf(u, false)
		}
		return &fsm.SetPassword{ID: u.ID, New: hashed, IfVersion: u.Version}, err
	})
	if err != nil {
		return PasswordSet{}, 0, err
	}

	s.Login.ForgetFailures(was)
	if len(done.Loss.Types) > 0 {
		w := s.Login.Letters().FromStaff(was)
		letter := w.Mail.ResetDone
		letter.Text = done.Loss.Note(w.Language)
		w.Alert(letter)
	}

	err = res.Decode(&done.Ended)
	return done, res.Index, err
}

// editUserUnchecked is editUser without the permission check. Users need no permission to change their own account.
func (s *Service) editUserUnchecked(ctx context.Context, t Target, build func(iam.User) (fsm.Command, error)) (fsm.Result, error) {
	find := func() (iam.User, error) { return s.personSeenBy(t.By, t.Ref) }
	return state.Edit(ctx, s.State, t.Origin, find, func(iam.ID) (uint64, error) { return t.Version, nil }, build)
}

// asSeen returns the target. If the caller named a version, the target must have that version.
func (s *Service) asSeen(ctx context.Context, t Target) (iam.User, error) {
	user, err := s.Person(ctx, t.Ref)
	if err == nil && t.Version != 0 && user.Version != t.Version {
		return s.rereadAsSeen(ctx, t)
	}
	return user, err
}

// rereadAsSeen catches up and reads the row again, because this node may be behind the version that the caller has
// seen.
func (s *Service) rereadAsSeen(ctx context.Context, t Target) (iam.User, error) {
	if err := s.State.CatchUp(ctx); err != nil {
		return iam.User{}, err
	}
	user, err := s.person(t.Ref)
	if err == nil && user.Version != t.Version {
		err = state.Changed()
	}
	return user, err
}

// administer makes the changes of an administrator to the row. Whether they are allowed is decided afterwards, by their effect.
func (c UserChange) administer(r *store.Reader, u *iam.User) error {
	if err := c.keepsCodeAddress(r, *u); err != nil {
		return err
	}

	if c.Username != nil && *c.Username != u.Username {
		name := login.NormalUsername(typed.Line(*c.Username))
		email := cmp.Or(c.Email, &u.Email)
		if err := login.CheckAssignedUsername(name, typed.Email(*email)); err != nil {
			return err
		}

		if err := login.CheckLookAlike(r, name, u.ID); err != nil {
			return err
		}

		u.Username = name
	}

	if c.Superuser != nil {
		u.Superuser = *c.Superuser
	}

	if c.Roles != nil {
		given, err := login.RolesNamed(r, *c.Roles)
		if err != nil {
			return err
		}
		u.Roles = given
	}

	if c.Groups != nil {
		given, err := groupsNamed(r, *c.Groups)
		if err != nil {
			return err
		}
		u.Groups = given
	}

	if c.Active != nil {
		u.Active = *c.Active
	}
	if err := cmp.Or(c.limit(r, u), c.limitRoles(r, u), c.move(r, u)); err != nil {
		return err
	}
	if err := c.apply(u); err != nil {
		return err
	}
	if c.Verified != nil {
		u.Verified = *c.Verified
	}
	if c.DirectoryName != nil {
		u.DirectoryName = *c.DirectoryName
	}
	if c.ExternalID != nil {
		u.ExternalID = *c.ExternalID
	}
	return nil
}

// onlyEnables tells a decision to enable a user from a program that writes the whole user back.
func (c UserChange) onlyEnables() bool {
	c.EndsLockDown, c.FalseAlarm = false, false
	return c.onlyActivity() && *c.Active
}

// onlyTexts reports whether the change is limited to profile fields that merely describe the user.
func (c UserChange) onlyTexts() bool {
	return c.Username == nil && c.Email == nil && c.Active == nil && c.Verified == nil && c.Superuser == nil && c.Roles == nil &&
		c.Groups == nil && c.Outsider == nil && c.MustChangePassword == nil && c.ExpiresAt == nil && c.RoleEnds == nil &&
		c.Organization == nil && c.Owner == nil && c.DirectoryName == nil && c.ExternalID == nil && c.Phone == nil && c.ForAdministrators() == ""
}

// apply makes the changes that users may make themselves. Its error lists all invalid fields.
func (c UserChange) apply(u *iam.User) error {
	var wrong []error
	if c.Email != nil && *c.Email != u.Email {
		email := typed.Email(*c.Email)
		wrong = append(wrong, login.CheckNewEmail(email))
		u.Verified = u.Verified && login.SameAddress(email, u.Email)
		u.Email = email
	}
	return together(append(wrong, login.ChangeProfile(&u.Profile, c.ProfileChange)...)...)
}

// onlyOwn refuses a change to profile fields that only administrators may set.
func onlyOwn(c iam.ProfileChange) error {
	if field := c.ForAdministrators(); field != "" {
		return iam.Invalid(field, "can be set by administrators only")
	}
	return nil
}
