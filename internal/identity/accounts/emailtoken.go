package accounts

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"strings"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// Links are the URLs of the operator's own pages that emails link to, with iam.TokenMark in place of the token. They
// take precedence over the URLs in the cluster's settings.
type Links struct{ Reset, Verify string }

// The pages that come with Keystone, which take the token as a parameter of that name.
const (
	ResetPath  = "/reset-password"
	VerifyPath = "/verify-email"
)

// link returns the URL at which a token is used. It returns the bare token if the operator has no page for it and
// Keystone does not know its own address.
func (s *Service) link(purpose iam.EmailTokenPurpose, token string) string {
	template, path := cmp.Or(s.Links.Verify, s.Login.Settings().Web.VerifyURL), VerifyPath
	if purpose == iam.ResetPassword {
		template, path = cmp.Or(s.Links.Reset, s.Login.Settings().Web.ResetURL), ResetPath
	}
	if site := s.Login.Settings().Provider(); template == "" && site != "" {
		template = site + path + "?token=" + iam.TokenMark
	}
	if template == "" {
		return token
	}
	return strings.ReplaceAll(template, iam.TokenMark, url.QueryEscape(token))
}

// RequestReset emails a token with which the user of that address can choose a new password. All of the work happens
// later, so neither the response nor its timing reveals whether the user exists.
func (s *Service) RequestReset(origin fsm.Origin, email string) error {
	return s.requestTicket(origin, fsm.IssueEmailToken{Purpose: iam.ResetPassword, Email: email})
}

// RequestVerification emails a token with which the user can verify the address. Like RequestReset, it does not reveal
// whether the user exists.
func (s *Service) RequestVerification(origin fsm.Origin, email string) error {
	return s.requestTicket(origin, fsm.IssueEmailToken{Purpose: iam.VerifyEmail, Email: email})
}

// Welcome sends a verification email to a new user whose address is not verified, if a mail server is configured.
func (s *Service) Welcome(origin fsm.Origin, u iam.User) {
	if s.Login.Mailer.Configured() && !u.Verified && u.Email != "" {
		_ = s.remind(origin, u) // an invalid imported address gets no email
	}
}

// RemindToConfirm sends the verification email again to a user who tried to log in with an unverified address, unless
// the last email may still be on its way.
func (s *Service) RemindToConfirm(origin fsm.Origin, name string) error {
	user, known, err := s.Login.FindByName(s.Login.MeantName(name))
	if err != nil || !known {
		return err
	}
	return s.remind(origin, user)
}

func (s *Service) remind(origin fsm.Origin, u iam.User) error {
	return s.requestTicket(origin, fsm.IssueEmailToken{Purpose: iam.VerifyEmail, Email: u.Email, Unasked: true})
}

// requestTicket checks the address in the command, and schedules sendTicket to run in the background.
func (s *Service) requestTicket(origin fsm.Origin, c fsm.IssueEmailToken) error {
	c.Email = typed.Email(c.Email)
	if err := iam.CheckEmail(c.Email); err != nil {
		return err
	}
	origin.RequestID = iam.ID{} // the caller's key belongs to the request, which is answered before this
	c.Client = origin.Diagnosis.Application()
	s.Login.Mailer.Later(func(ctx context.Context) { s.sendTicket(ctx, origin, c) })
	return nil
}

// sendTicket creates a token and emails it. The requester never learns of a refusal, such as that there is no such
// user, that the address is already verified, or that the mailbox has had too many messages.
func (s *Service) sendTicket(ctx context.Context, origin fsm.Origin, c fsm.IssueEmailToken) {
	proposing, cancel := context.WithTimeout(ctx, login.ProposeTimeout)
	defer cancel()

	user, known := s.byEmail(proposing, c.Email)
	if !known || s.checkUsable(user) != nil {
		s.Login.ChangeNothing(proposing)
		return
	}

	if owner, _ := s.Login.AccountOwner(user); !owner.IsLocal() && c.Purpose == iam.ResetPassword {
		s.Login.ChangeNothing(proposing)
		s.tellOfDirectory(origin, user, cmp.Or(owner.Provider.Title, owner.Directory, owner.ProviderName))
		return
	}

	if p, awaits := s.providerAwaiting(user); awaits && c.Purpose == iam.ResetPassword {
		s.Login.ChangeNothing(proposing)
		s.tellOfDirectory(origin, user, p.Title)
		return
	}

	if err := s.refuseMailbox(user, c.Purpose); err != nil {
		s.Login.ChangeNothing(proposing)
		if errors.Is(err, errMailResetHeld) {
			s.tellOfHeldReset(origin, user)
		}
		return
	}

	if c.Purpose == iam.ResetPassword && !s.mayResetByMail(user) {
		s.Login.ChangeNothing(proposing)
		s.tellOfProviderFactor(origin, user)
		return
	}

	loss, err := s.ownResetLossOf(user)
	if err != nil {
		return
	}

	token := secret.NewTicket()
	digest := secret.DigestOf(token)
	c.User, c.Digest, c.Email = user.ID, digest[:], user.Email
	if _, err := s.State.Propose(proposing, origin, &c); err != nil {
		return
	}

	w := s.Login.Letters().To(origin, user).WithToken(c.Purpose, c.Digest)
	letter := loss.addedTo(w.Mail.Reset, w.Language)
	if c.Purpose == iam.VerifyEmail {
		letter = w.Mail.Verify
	}

	w.Answer(letter, "link", s.link(c.Purpose, token), "lifetime", w.Lifetime(c.Purpose))
}

func (s *Service) mayResetByMail(u iam.User) bool {
	_, may, err := state.Get(s.State, func(r *store.Reader) (iam.User, bool) {
		return u, access.MayResetByMail(access.Moment{State: r, Now: s.Login.Now()}, u)
	})
	return may && err == nil
}

var errMailResetHeld = errors.New("resets by email are on hold for this user")

// refuseMailbox returns an error if an emailed link, which anybody can request, must not work for this user. It is
// called before the link is sent, and again when it is used.
func (s *Service) refuseMailbox(u iam.User, purpose iam.EmailTokenPurpose) error {
	return s.State.Read(func(r *store.Reader) error {
		refusal := fsm.BadTicket()
		switch {
		case access.ShutOutWithProvider(r, u): // for any purpose, because confirming an address can disconnect the provider
			return refusal
		case purpose == iam.ResetPassword && access.MailboxMayBeStolen(r, u):
			refusal.Cause = errMailResetHeld
			return refusal
		}
		return nil
	})
}

// refusedResetMail bounds the messages about a refused reset, which anybody can cause.
var refusedResetMail = ratelimit.Limit{Name: "refused_reset_mail", Count: iam.MaxTickets, Per: iam.TicketWindow}

func (s *Service) tellOfProviderFactor(o fsm.Origin, u iam.User) {
	if s.Login.Limiter.Admit("user "+u.ID.String(), refusedResetMail).Allowed {
		w := s.Login.Letters().To(o, u)
		w.Answer(w.Mail.ResetAtProvider)
	}
}

func (s *Service) tellOfHeldReset(o fsm.Origin, u iam.User) {
	if s.Login.Limiter.Admit("user "+u.ID.String(), refusedResetMail).Allowed {
		w := s.Login.Letters().To(o, u)
		letter := w.Mail.ResetAtProvider
		letter.Text = w.ResetNotes.Held
		w.Answer(letter)
	}
}

func (s *Service) byEmail(ctx context.Context, email string) (user iam.User, known bool) {
	user, known, err := state.Find(ctx, s.State, func(r *store.Reader) (iam.User, bool) { return login.Named(r.UserByEmail, email) })
	return user, known && err == nil
}

// ConfirmReset exchanges a token for a new password.
func (s *Service) ConfirmReset(ctx context.Context, origin fsm.Origin, token, password string) (uint64, error) {
	for range state.MaxTries {
		ticket, user, err := s.Redeemable(ctx, token, iam.ResetPassword)
		if err != nil {
			return 0, err
		}

		made, err := s.newPassword(ctx, "new_password", user, password)
		if err != nil {
			return 0, err
		}

		loss, err := s.ownResetLossOf(user)
		if err != nil {
			return 0, err
		}

		res, err := s.State.Propose(ctx, origin, &fsm.ResetPassword{Digest: ticket.Digest, User: user.ID, New: made})
		if iam.CodeOf(err) != iam.PreconditionFailed || err == nil {
			s.Login.ForgetFailures(user)
			if err == nil {
				s.tellOfReset(origin, user.ID, loss)
			}
			return res.Index, err
		}

		if err := s.State.CatchUp(ctx); err != nil {
			return 0, err
		}
	}
	return 0, state.Contended()
}

// tellOfReset notifies the user that the password was reset, and lists the passkeys and providers that also open the
// account. An intruder may have added them, and they outlast the password.
func (s *Service) tellOfReset(o fsm.Origin, user iam.ID, loss ResetLoss) {
	passkeys, ways := 0, []string(nil)
	if err := s.State.Read(func(r *store.Reader) error {
		for _, f := range r.FactorsOf(user) {
			if f.Kind == iam.FactorPasskey {
				passkeys++
			}
		}

		for _, l := range r.LinksOf(user) {
			if p, known := r.Provider(l.Provider); known && !p.Disabled {
				ways = append(ways, p.Title)
			}
		}
		return nil
	}); err != nil {
		return
	}

	w := s.writeToOwner(o, user)
	if passkeys > 0 {
		ways = append(ways, w.Count(w.Mail.Passkeys, passkeys))
	}

	letter := loss.addedTo(w.Mail.ResetDone, w.Language)
	if len(ways) > 0 {
		letter.Text += "\n\n" + w.Mail.OtherWays
	}

	w.Alert(letter, "ways", strings.Join(ways, ", "))
}

// directoryMail bounds the messages of tellOfDirectory to one person.
var directoryMail = ratelimit.Limit{Name: "directory_mail", Count: iam.MaxTickets, Per: iam.TicketWindow}

// tellOfDirectory answers a reset request with an email which says that a directory manages the user's password.
func (s *Service) tellOfDirectory(o fsm.Origin, u iam.User, directory string) {
	if !s.Login.Limiter.Admit("user "+u.ID.String(), directoryMail).Allowed {
		return
	}
	w := s.Login.Letters().To(o, u)
	w.Answer(w.Mail.ResetAtDirectory, "provider", directory)
}
