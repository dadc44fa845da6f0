package accounts

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// Provisioned is an account that a directory keeps.
type Provisioned struct {
	DirectoryName, ExternalID, Email string
	EmailIsUserName                  bool // see iam.HolderUserName
	iam.ProfileChange
	Active       bool
	Organization iam.ID // of the directory
	By           iam.Permissions
}

// DirectoryConfirms tells whether an email address counts as verified if a directory of that organization sets it. The
// cluster's own directory may mark any address as verified.
func (s *Service) DirectoryConfirms(organization iam.ID, email string) (confirms bool, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		confirms = organization.IsZero() || access.MayConfirmAddress(r, organization, typed.Email(email))
		return nil
	})
	return confirms, err
}

// Provision creates an account with the default role and without a password.
func (s *Service) Provision(ctx context.Context, o fsm.Origin, n Provisioned) (iam.User, uint64, error) {
	verified, err := s.DirectoryConfirms(n.Organization, n.Email)
	if err != nil {
		return iam.User{}, 0, err
	}

	u := iam.User{
		ID:            iam.NewID(),
		Email:         typed.Email(n.Email),
		PasswordHash:  iam.UnusableHash,
		Active:        n.Active,
		Verified:      verified,
		Organization:  n.Organization,
		DirectoryName: n.DirectoryName,
		ExternalID:    n.ExternalID,
	}
	u.Username = provisionedUsername(u)
	if n.EmailIsUserName {
		u.Holder = iam.HolderUserName
	}

	wrong := append([]error{login.CheckNewEmail(u.Email)}, login.ChangeProfile(&u.Profile, n.ProfileChange)...)
	if err := together(wrong...); err != nil {
		return iam.User{}, 0, err
	}

	if u.Roles, err = s.Login.RolesToGive(nil); err != nil {
		return iam.User{}, 0, err
	}
	if err := s.mayActFor(By{Permissions: n.By}, access.CreateUser, access.OfUserChange(iam.User{}, u)); err != nil {
		return iam.User{}, 0, err
	}
	if err := s.Login.ReleaseAddressForNewcomer(ctx, u.Organization, u.Email); err != nil {
		return iam.User{}, 0, err
	}
	return s.Login.CreateNamed(ctx, o, u, nil, u.Username)
}

// provisionedUsername is the whole address if the part before the @ makes no username, as in p2@example.org.
// So it is for an organization's admin@acme.example, who may not have a system's name. An address that the directory
// can't confirm is never the username.
func provisionedUsername(u iam.User) string {
	candidates := []string{login.UsernameFrom(u.DirectoryName), login.UsernameFrom(u.Email)}
	if u.Verified && login.CheckAssignedUsername(u.Email, u.Email) == nil {
		candidates = append(candidates, u.Email)
	}

	for _, name := range candidates {
		if name != "" && (u.Organization.IsZero() || access.CheckUsernameFor(name) == nil) {
			return name
		}
	}
	return "user"
}

// addressReport keeps an address from the directory apart from one that an administrator has set. It returns nil if the
// change says nothing new about that.
func (s *Service) addressReport(t Target, c UserChange, was, u iam.User) *fsm.AddressReport {
	if !t.Provisioning || c.Email == nil || u.Email == "" || !u.Verified {
		return nil
	}

	wasUserName := was.Holder == iam.HolderUserName
	if iam.Fold(was.Email) == iam.Fold(u.Email) && wasUserName == c.EmailIsUserName {
		return nil
	}
	return &fsm.AddressReport{IsUserName: c.EmailIsUserName}
}

// DisableProvisioned disables an account on a directory's word. It changes nothing else, and so needs fewer permissions
// than UpdateUser.
func (s *Service) DisableProvisioned(ctx context.Context, t Target) (changed iam.User, index uint64, err error) {
	res, err := s.editUser(ctx, t, access.DisableUser, func(u iam.User) (fsm.Command, error) {
		s.applyHold(t, &u, UserChange{Active: new(false)})
		u.Active = false
		return &fsm.UpdateUser{User: u, IfVersion: u.Version}, nil
	})
	if err == nil {
		err = res.Decode(&changed)
	}
	return changed, res.Index, err
}

// RemoveOutdatedAddress removes an email address that the directory has replaced by one that the account can't get.
// Somebody else may get the old mailbox. Like disabling, this only takes access away.
func (s *Service) RemoveOutdatedAddress(
	ctx context.Context, t Target, outdated string,
) (changed iam.User, index uint64, err error) {
	res, err := s.editUser(ctx, t, access.DisableUser, func(u iam.User) (fsm.Command, error) {
		if u.Email != outdated || s.holdOf(u) == iam.HoldLockedDown {
			return nil, iam.Errorf(iam.Conflict, "The account keeps its address, because it has just changed or is locked down.")
		}

		u.Email = ""
		return &fsm.UpdateUser{User: u, IfVersion: u.Version, Reported: new(fsm.AddressReport)}, nil
	})
	if err == nil {
		err = res.Decode(&changed)
	}
	return changed, res.Index, err
}

// SetRole gives a role to an account or takes it away. The other roles of the account stay, also if somebody changes them at the
// same time.
func (s *Service) SetRole(ctx context.Context, t Target, role iam.Role, holds bool) (uint64, error) {
	res, err := s.editUser(ctx, t, access.AdministerUser, func(u iam.User) (fsm.Command, error) {
		next := withRole(u, role.ID, holds)
		refusal := s.mayActFor(t.By, access.UpdateUser, access.OfUserChange(u, next))
		return &fsm.UpdateUser{User: next, IfVersion: u.Version}, refusal
	})
	return res.Index, err
}

// MaySetRole returns the refusal that SetRole would give the actor for lack of a permission.
func MaySetRole(actor *access.Actor, u iam.User, role iam.ID, holds bool) error {
	if err := access.MayActFor(actor, access.AdministerUser, access.OfUser(u)); err != nil {
		return err
	}
	return access.MayActFor(actor, access.UpdateUser, access.OfUserChange(u, withRole(u, role, holds)))
}

func withRole(u iam.User, role iam.ID, holds bool) iam.User {
	u.Roles = slices.DeleteFunc(slices.Clone(u.Roles), func(id iam.ID) bool { return id == role })
	if holds {
		u.Roles = append(u.Roles, role)
	}
	return u
}
