package login

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/store"
)

// ConfirmSignIn records that a provider has signed in a user who is linked to it. That confirms an account which it
// owns, and gives it one with an address in its domains. It comes before the access rules, which depend on it.
func (s *Service) ConfirmSignIn(ctx context.Context, o fsm.Origin, id iam.ID, p iam.Provider, i federation.Identity) error {
	var confirmation *fsm.ConfirmSignIn
	if err := s.State.Read(func(r *store.Reader) error {
		u, _ := r.User(id)
		confirmation = ownersConfirmation(r, u, p, i)
		return nil
	}); err != nil || confirmation == nil {
		return err
	}
	return s.proposeConfirmation(ctx, o, confirmation)
}

// ownersConfirmation returns nil unless the provider owns the account, or takes it with this sign-in.
func ownersConfirmation(r *store.Reader, u iam.User, p iam.Provider, i federation.Identity) *fsm.ConfirmSignIn {
	switch withAddress := confirmationOf(r, u, p, i); {
	case u.Ownership.Provider == p.ID:
		return &fsm.ConfirmSignIn{Link: withAddress.Link}
	case withAddress.InDomains && access.MayTakeAccount(r, p, u):
		return withAddress
	}
	return nil
}

// LinkAsOwner links an identity to the account that the provider may open on its own word, and returns the account's
// ID; see access.MayLinkAsOwner. ok is false if there is no such account. The error has iam.CauseLinkOutdated if the
// person's account is there, but waits for an administrator.
func (s *Service) LinkAsOwner(
	ctx context.Context, o fsm.Origin, p iam.Provider, i federation.Identity,
) (id iam.ID, ok bool, err error) {
	var confirmation *fsm.ConfirmSignIn
	var outdated iam.ID
	if err := s.State.Read(func(r *store.Reader) error {
		confirmation, outdated = planLink(r, p, i)
		return nil
	}); err != nil {
		return iam.ID{}, false, err
	}

	if !outdated.IsZero() {
		o.Diagnosis.About(outdated)
		refusal := iam.Errorf(iam.InvalidGrant, "An administrator must renew the link between the account and its provider.")
		s.refused(o, outdated, iam.InvalidGrant, iam.CauseLinkOutdated)
		return iam.ID{}, false, refusal.Because(iam.CauseLinkOutdated)
	}
	if confirmation == nil {
		return iam.ID{}, false, nil
	}

	confirmation.Link.Automatic = true
	err = s.proposeConfirmation(ctx, o, confirmation)
	if code := iam.CodeOf(err); code == iam.Conflict || code == iam.NotFound { // the account has just changed
		return iam.ID{}, false, nil
	}
	return confirmation.Link.User, err == nil, err
}

// planLink returns the command for LinkAsOwner, or else the account whose link is outdated, if there is one.
func planLink(r *store.Reader, p iam.Provider, i federation.Identity) (_ *fsm.ConfirmSignIn, outdated iam.ID) {
	if u := provisionedFor(r, p, i); u.DirectoryName != "" && access.MayLinkAsOwner(r, p, u, false) {
		return confirmationOf(r, u, p, i), iam.ID{}
	}

	// An unconfirmed address must not even reveal that it has an account.
	u, known := Named(r.UserByEmail, i.Email)
	if !known || !i.Verified || !SameAddress(u.Email, i.Email) {
		return nil, iam.ID{}
	}

	confirmation := confirmationOf(r, u, p, i)
	mayLink := confirmation.Email != "" && access.MayLinkAsOwner(r, p, u, confirmation.InDomains)
	if mayLink {
		return confirmation, iam.ID{}
	}

	_, hasOtherLink := r.Link(u.ID, p.ID)
	if hasOtherLink || u.Ownership.Provider == p.ID {
		return nil, u.ID
	}
	return nil, iam.ID{}
}

// confirmationOf returns the command for a sign-in to this account. A guest's own tenant has chosen their address, and
// another object ID means another person.
func confirmationOf(r *store.Reader, u iam.User, p iam.Provider, i federation.Identity) *fsm.ConfirmSignIn {
	c := &fsm.ConfirmSignIn{Link: iam.Link{User: u.ID, Provider: p.ID, Subject: i.Subject, Account: i.Account()}}

	isGuest := i.Guest || i.GuestFrom != ""
	if i.Verified && !isGuest && SameAddress(u.Email, i.Email) && !access.NamesOtherObject(p, i.Subject, u) {
		holder, _ := ProviderOfAddress(r, i.Email)
		c.Email, c.InDomains = u.Email, holder.ID == p.ID
	}
	return c
}

func (s *Service) proposeConfirmation(ctx context.Context, o fsm.Origin, c *fsm.ConfirmSignIn) error {
	o.Actor, o.RequestID = c.Link.User.String(), iam.ID{}
	_, err := s.State.Propose(ctx, s.onWordOf(c.Link.Provider, o), c)
	return err
}
