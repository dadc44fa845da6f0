package accounts

import (
	"cmp"
	"context"
	"crypto/rand"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// isHelpDesk tells whether the caller has the help desk's scope, and is not a full administrator who merely holds it too.
func (by By) isHelpDesk() bool {
	return slices.Contains(by.Scopes, iam.ScopeSupportUsers) && !by.NoHelpDesk && !by.Everything()
}

// onlyActivity tells whether the change disables or enables the account, and does nothing else.
func (c UserChange) onlyActivity() bool {
	isSet := c.Active != nil
	c.Active = nil
	return isSet && reflect.ValueOf(c).IsZero()
}

// setActiveUnder disables an account under the hold of the help desk or of an organization, or lifts that hold.
func (s *Service) setActiveUnder(
	ctx context.Context, t Target, hold iam.Hold, active bool,
) (changed iam.User, index uint64, err error) {
	action := access.DisableUser
	if active {
		action = access.EnableUser
	}

	res, err := s.editUser(ctx, t, action, func(u iam.User) (fsm.Command, error) {
		if !active {
			u.Hold = access.HoldAfterDisabling(u, hold)
		}
		u.Active, u.DisabledUntil = active, 0
		return &fsm.UpdateUser{User: u, IfVersion: u.Version}, nil
	})
	if err == nil {
		err = res.Decode(&changed)
	}
	return changed, res.Index, err
}

// Lock keeps a user out until an administrator unlocks the account, ends their sessions, and returns the user.
func (s *Service) Lock(ctx context.Context, t Target) (iam.User, uint64, error) {
	var id iam.ID
	res, err := s.editUser(ctx, t, access.LockUser, func(u iam.User) (fsm.Command, error) {
		id = u.ID
		return &fsm.LockUser{ID: u.ID, Until: iam.LockedByAdministrator, IfVersion: u.Version}, nil
	})
	if err != nil {
		return iam.User{}, 0, err
	}

	user, err := s.Login.UserByID(id)
	return user, res.Index, err
}

// OneTimeCode stands in for a second factor at one sign-in.
type OneTimeCode struct {
	User      iam.User
	Code      string
	ExpiresAt iam.Time
	Index     uint64 // of the log
}

// CreateOneTimeCode makes a code for somebody who does not have their second factor with them, and tells them by email that it was
// made. Zero seconds mean the usual lifetime.
func (s *Service) CreateOneTimeCode(ctx context.Context, t Target, seconds int64) (made OneTimeCode, err error) {
	code := strings.ToLower(rand.Text()[:12]) // 60 bits; wrong guesses lock the account
	t.Origin.RequestID = iam.ID{}             // a stored outcome would belong to another code
	res, err := s.editUser(ctx, t, access.CreateOneTimeCode, func(u iam.User) (fsm.Command, error) {
		made.User = u
		maker, err := s.makerOf(t)
		return &fsm.IssueOneTimeCode{
			User:      u.ID,
			IfVersion: u.Version,
			Digest:    secret.FactorCodeDigest(code),
			Maker:     maker,
			Seconds:   cmp.Or(seconds, int64(iam.OneTimeCodeLifetime/time.Second)),
		}, err
	})
	if err == nil {
		err = res.Decode(&made.ExpiresAt)
	}
	if err != nil {
		return OneTimeCode{}, err
	}

	made.Code, made.Index = code[:4]+"-"+code[4:8]+"-"+code[8:], res.Index
	w := s.Login.Letters().FromStaff(made.User)
	w.Tell(w.Mail.OneTimeCodeCreated, "maker", s.nameOfCaller(t), "until", w.Moment(made.ExpiresAt.Std()))
	return made, nil
}

// tellOfResetLink tells a person that the help desk or an administrator of their organization holds a link with which
// they could choose the person's password.
func (s *Service) tellOfResetLink(t Target, link SetupLink) {
	if (t.By.isHelpDesk() || t.byOrganizationAdministrator()) && !link.Invitation {
		w := s.Login.Letters().FromStaff(link.User)
		w.Tell(w.Mail.ResetLinkCreated, "maker", s.nameOfCaller(t), "until", w.Moment(link.ExpiresAt.Std()))
	}
}

// nameOfCaller returns the username or the client_id of whoever asks.
func (s *Service) nameOfCaller(t Target) string {
	caller, _, _ := state.Get(s.State, func(r *store.Reader) (iam.User, bool) { return r.User(t.By.User) }) // fails only when the node stops
	return cmp.Or(caller.Username, t.Origin.Actor)
}
