package login

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// TakeProviderAddress lets an email address that came from a provider follow it. If the account can't have the new
// address, it loses the old one, because somebody else may get that mailbox. A later sign-in tries the new one again.
func (s *Service) TakeProviderAddress(
	ctx context.Context, o fsm.Origin, id iam.ID, p iam.Provider, i federation.Identity,
) error {
	if i.Email == "" {
		return nil
	}

	o.Actor, o.RequestID = iam.ActorSystem, iam.ID{}
	plan := func() (iam.User, *fsm.UpdateUser, error) { return s.planAddress(id, p, i) }
	return s.changeAddress(ctx, s.onWordOf(p.ID, o), plan, func(was, u iam.User) { s.tellOfAddress(o, p, was, u) })
}

// ReleaseReassignedAddress removes an identity's address from another account that got it from the same provider. That
// account's holder may never sign in again to bring the news, and the mailbox would open their account.
func (s *Service) ReleaseReassignedAddress(ctx context.Context, p iam.Provider, i federation.Identity) error {
	isGuest := i.Guest || i.GuestFrom != "" // another tenant may have chosen their address
	if !i.Verified || isGuest {
		return nil
	}

	plan := func() (iam.User, *fsm.UpdateUser, error) { return s.planRelease(p, i) }
	o := s.onWordOf(p.ID, fsm.Origin{Actor: iam.ActorSystem})
	return s.changeAddress(ctx, o, plan, func(_, u iam.User) {
		// A notice by email would reach the new holder of the mailbox.
		s.Federation.Log.Warn("an account has lost its email address", "provider", p.Name, "user", u.ID,
			"detail", "The provider has given the address to somebody else.")
	})
}

// changeAddress proposes the command that plan returns, if any, and calls done once it is applied.
func (s *Service) changeAddress(
	ctx context.Context, o fsm.Origin, plan func() (iam.User, *fsm.UpdateUser, error), done func(was, u iam.User),
) error {
	for range state.MaxTries {
		was, change, err := plan()
		if err != nil || change == nil {
			return err
		}

		_, err = s.State.Propose(ctx, o, change)
		if err == nil {
			done(was, change.User)
			return nil
		}
		if code := iam.CodeOf(err); code != iam.PreconditionFailed && code != iam.Conflict {
			return err
		}
		if err := s.State.CatchUp(ctx); err != nil { // somebody has just changed the account, or taken the address
			return err
		}
	}
	return state.Contended()
}

// planRelease is like planAddress, for the other account that has the identity's address.
func (s *Service) planRelease(p iam.Provider, i federation.Identity) (iam.User, *fsm.UpdateUser, error) {
	var link iam.Link
	u, follows, err := state.Get(s.State, func(r *store.Reader) (iam.User, bool) {
		u, _ := Named(r.UserByEmail, i.Email)
		var linked bool
		link, linked = r.Link(u.ID, p.ID)
		return u, linked && link.Subject != i.Subject && access.IsOriginalLink(r, u, link) && !s.keepsAddress(r, u, p)
	})

	// The mailbox doesn't open an account that the provider owns, and a new subject may well be the same person.
	mayBeRenewed := u.Ownership.Provider == p.ID && u.Active
	isReassigned := follows && !mayBeRenewed && SameAddress(u.Email, i.Email) && SameAddress(link.Account, u.Email)
	if err != nil || !isReassigned {
		return u, nil, err
	}

	next := u
	next.Email = ""
	report := &fsm.AddressReport{Provider: p.ID, Account: link.Account}
	return u, &fsm.UpdateUser{User: next, IfVersion: u.Version, Reported: report}, nil
}

// planAddress returns the account, and the command that follows the provider. That is nil if there is nothing to do.
func (s *Service) planAddress(id iam.ID, p iam.Provider, i federation.Identity) (iam.User, *fsm.UpdateUser, error) {
	var link iam.Link
	var isReserved bool
	u, follows, err := state.Get(s.State, func(r *store.Reader) (iam.User, bool) {
		u, _ := r.User(id)
		isReserved = access.IsAddressOfBoundedColleague(r, u, usableEmail(i.Email))
		link, _ = r.Link(id, p.ID)
		isOriginal := p.Kind == iam.ProviderLDAP || access.IsOriginalLink(r, u, link)
		return u, link.Subject == i.Subject && isOriginal && !s.keepsAddress(r, u, p)
	})
	if err != nil || !follows {
		return u, nil, err
	}

	next := u
	if addressComesFrom(p, link, u, i) && !SameAddress(u.Email, i.Email) {
		next.Email, next.Verified = usableEmail(i.Email), true
		if !i.Verified || isReserved || s.CheckTaken(next) != nil {
			next.Email = ""
		}
	}

	if next.Email == u.Email && SameAddress(link.Account, i.Account()) {
		return u, nil, nil
	}
	report := &fsm.AddressReport{Provider: p.ID, Account: i.Account()}
	return u, &fsm.UpdateUser{User: next, IfVersion: u.Version, Reported: report}, nil
}

func (s *Service) keepsAddress(r *store.Reader, u iam.User, p iam.Provider) bool {
	return access.KeepsAddress(access.Moment{State: r, Now: s.Now()}, u, p.ID)
}

// addressComesFrom tells whether the provider decides the account's address now. If somebody has entered or removed
// the address in Keystone, that stands, unless an LDAP directory has news.
func addressComesFrom(p iam.Provider, link iam.Link, u iam.User, i federation.Identity) bool {
	switch {
	case p.Kind == iam.ProviderLDAP:
		return !SameAddress(link.Account, i.Account())
	case u.Email == "":
		return !u.Holder.Assigned()
	}
	return SameAddress(link.Account, u.Email)
}

func (s *Service) tellOfAddress(o fsm.Origin, p iam.Provider, was, u iam.User) {
	if u.Email == was.Email {
		return
	}
	if u.Email == "" {
		s.Federation.Log.Warn("an account has lost its email address", "provider", p.Name, "user", u.ID,
			"detail", "The provider reports a new address, which is not confirmed, is not valid or belongs to another account.")
	}

	w := s.Letters().To(o, was)
	w.Tell(w.Mail.AddressChanged)
}
