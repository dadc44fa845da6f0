// Package accounts makes and changes accounts, for their owners and for administrators: registration, profiles, passwords, second
// factors, links sent by email, group memberships and imports. Package login proves who somebody is.
package accounts

import (
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// Service changes accounts. Its fields are set once, before the first call.
type Service struct {
	State *state.State
	Login *login.Service // checks passwords, and has the settings, the clock and the mailer
	Links Links

	listings listings
}

// New returns a service for the accounts that sign in with l.
func New(l *login.Service) *Service { return &Service{State: l.State, Login: l} }

// Rehearsal returns a Service that makes its changes on a fork of the state, and tells nobody.
func (s *Service) Rehearsal(fork *state.State) *Service { return New(s.Login.Rehearsal(fork)) }

// writeToOwner writes to the user with that id. Nothing is sent to somebody who is gone.
func (s *Service) writeToOwner(o fsm.Origin, id iam.ID) mail.Writer {
	u, _ := s.Login.UserByID(id)
	return s.Login.Letters().To(o, u)
}

// checkUsable refuses an account that is disabled, expired or blocked.
func (s *Service) checkUsable(u iam.User) error {
	return s.State.Read(func(r *store.Reader) error {
		return access.Usable(access.Moment{State: r, Now: s.Login.Now()}, u).Refusal(u)
	})
}
