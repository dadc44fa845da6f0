package accounts

import (
	"context"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// freshLogin is how long a login proves that it is the owner who asks.
const freshLogin = 5 * time.Minute

// LoginReplacesPassword tells whether the sign-in is so recent that a change of address needs no password.
func (s *Service) LoginReplacesPassword(o Owner) bool {
	return s.Login.Now().Sub(o.LoggedIn) <= freshLogin
}

// Proven is the evidence that a user presents in addition to a token.
type Proven struct {
	Password string // the present one; "" where none was sent
	Owner    Owner
}

// UpdateProfile changes the fields that users may change themselves. Whoever controls the email address can reset the
// password, so a token alone cannot change the address: that needs the current password or a fresh login. Even then,
// the account gets the new address only after the user has confirmed the email that is sent to it.
func (s *Service) UpdateProfile(ctx context.Context, t Target, c UserChange, p Proven) (user iam.User, index uint64, err error) {
	if err := onlyOwn(c.ProfileChange); err != nil {
		return user, 0, err
	}

	own := UserChange{Email: c.Email, ProfileChange: c.ProfileChange}
	if user, err = s.asSeen(ctx, t); err != nil {
		return user, 0, err
	}

	if own.Email != nil && !login.SameAddress(*own.Email, user.Email) {
		if user.OwnedByProvider() {
			return user, 0, iam.Invalid("email", "comes from the identity provider %q, which owns this account. "+
				"Change it there, or ask an administrator", user.Ownership.Name).Breaks(iam.RuleEmail)
		}
		if typed.Email(*own.Email) == "" {
			return user, 0, iam.Invalid("email", "can be removed by administrators only").Breaks(iam.RuleEmail)
		}

		wanted := user // a copy, so that apply only reports the invalid fields
		if err := own.apply(&wanted); err != nil {
			return user, 0, err
		}
		if index, err = s.askForAddress(ctx, t.Origin, user, wanted.Email, p); err != nil {
			return user, 0, err
		}

		own.Email = nil
	}

	if own == (UserChange{}) {
		return user, index, nil
	}

	res, err := s.editUserUnchecked(ctx, t, func(u iam.User) (fsm.Command, error) {
		if err := own.apply(&u); err != nil {
			return nil, err
		}
		return &fsm.UpdateUser{User: u, IfVersion: u.Version}, nil
	})

	var changed iam.User // not user, because decoding would keep its old values for fields that are now empty
	if err == nil {
		err = res.Decode(&changed)
	}
	return changed, res.Index, err
}

// ownEvents limits how often a user can search the audit log for their own events. A download reads thousands of
// entries.
var ownEvents = ratelimit.Limit{Name: "own_events", Count: 20, Per: time.Minute}

// MaySearch refuses somebody who has looked at the events of their account too often.
func (s *Service) MaySearch(user iam.ID) error {
	a := s.Login.Limiter.Admit("user "+user.String(), ownEvents)
	if a.Allowed {
		return nil
	}
	refusal := iam.Errorf(iam.RateLimitExceeded, "You have loaded your account's activity log too often. Try again in a minute.")
	refusal.RetryAfter = a.RetryAfter
	return refusal
}

// askedMail limits the emails to a requested new address, across all users, because the address may be a stranger's.
var askedMail = ratelimit.Limit{Name: "asked_mail", Count: iam.MaxTickets, Per: iam.TicketWindow}

// askForAddress records the new address that a user wants, sends a confirmation link to it, and notifies the current
// address.
func (s *Service) askForAddress(ctx context.Context, origin fsm.Origin, u iam.User, email string, p Proven) (uint64, error) {
	if err := s.reauthenticate(ctx, origin, u, p); err != nil {
		return 0, err
	}
	if err := s.checkChosenAddress(u.Email, email); err != nil {
		return 0, err
	}
	if err := s.Login.CheckTaken(iam.User{ID: u.ID, Username: u.Username, Email: email}); err != nil {
		return 0, err
	}

	mailbox, _ := typed.DomainSpellings(email)
	if a := s.Login.Limiter.Admit("address "+iam.Fold(mailbox), askedMail); !a.Allowed {
		refusal := iam.Errorf(iam.RateLimitExceeded, "Too many messages were sent to this address: try again later.")
		refusal.RetryAfter = a.RetryAfter
		return 0, refusal
	}

	token := secret.NewTicket()
	digest := secret.DigestOf(token)
	res, err := s.State.Propose(ctx, origin, &fsm.RequestEmail{User: u.ID, Email: email, Digest: digest[:]})
	if err != nil {
		return 0, err
	}

	w := s.Login.Letters().To(origin, u)
	asked := w.WithToken(iam.ChangeEmail, digest[:])
	asked.To = email
	asked.Tell(w.Mail.VerifyNew, "email", email, "link", s.link(iam.ChangeEmail, token), "lifetime", w.Lifetime(iam.ChangeEmail))
	w.Tell(w.Mail.AddressChanging, "email", email)
	return res.Index, nil
}

// CancelNewAddress voids the link that was sent to the owner's new address. It returns the log index.
func (s *Service) CancelNewAddress(ctx context.Context, o Owner) (uint64, error) {
	res, err := s.State.Propose(ctx, o.Origin, &fsm.CancelEmailChange{User: o.ID})
	return res.Index, err
}

// reauthenticate requires more proof than a token. If the email address receives sign-in codes, it is a second factor,
// and a password is not enough to change it.
func (s *Service) reauthenticate(ctx context.Context, origin fsm.Origin, u iam.User, p Proven) error {
	all, err := s.Login.FactorsOf(u.ID)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(all, func(f iam.Factor) bool { return f.Kind == iam.FactorEmail }) {
		return s.MayChangeFactors(ctx, p.Owner)
	}

	if p.Password == "" {
		if s.LoginReplacesPassword(p.Owner) {
			return s.MayChangeFactors(ctx, p.Owner)
		}
		return iam.Invalid("current_password", "is required to change the email address, unless you signed in within the last %d minutes", int(freshLogin.Minutes()))
	}

	_, err = s.Login.ConfirmPassword(ctx, origin, u.ID, p.Password)
	return err
}

// Redeemable returns the record of an emailed token, and its user. It refuses made-up tokens before any password is
// hashed for them. The state machine makes the final decision.
func (s *Service) Redeemable(ctx context.Context, token string, purposes ...iam.EmailTokenPurpose) (ticket iam.EmailToken, user iam.User, err error) {
	digest := secret.DigestOf(typed.Line(token))
	var good bool
	look := func(r *store.Reader) error {
		if ticket, good = r.EmailTokenByDigest(digest[:]); good {
			user, good = r.User(ticket.User)
		}
		good = good && slices.Contains(purposes, ticket.Purpose) && ticket.ExpiresAt > s.Login.Now()
		return nil
	}

	err = s.State.Read(look)
	if err == nil && !good {
		if err = s.State.CatchUp(ctx); err == nil {
			err = s.State.Read(look)
		}
	}

	if err == nil && !good {
		err = fsm.BadTicket()
	}
	if err == nil {
		err = s.checkUsable(user)
	}
	if err == nil {
		err = s.refuseMailbox(user, ticket.Purpose)
	}
	if err == nil && s.checkChosenAddress(user.Email, ticket.Email) != nil { // a provider has got the domain since
		err = fsm.BadTicket()
	}
	return ticket, user, err
}
