package accounts

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/url"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/mfa"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// SetupPath is the page that invitations and reset links lead to.
const SetupPath = "/setup"

// SetupLink is a one-time link with which a person chooses a password or a passkey.
type SetupLink struct {
	User       iam.User
	Invitation bool   // the person has never signed in, and has no password
	URL        string // "" if it was mailed: using it then proves the mailbox, so nobody else may know it
	ExpiresAt  iam.Time
	Index      uint64       // of the log
	Delivery   iam.Delivery // of its email, if it was mailed
	// Code can be typed at CodeURL in place of the link. Both are "" if the link was mailed.
	Code, CodeURL string

	Provider iam.Provider    // to which the link leads instead; see access.ProviderAwaiting
	Loss     ResetLoss       // when the link is used
	Language *pages.Language // in which it is mailed or printed
}

// QRCode is the URL as an SVG document.
func (l SetupLink) QRCode() (string, error) {
	code, err := mfa.NewQR(l.URL)
	return code.SVG(), err
}

// Warning tells the link's maker what they may not expect of it, or returns "".
func (l SetupLink) Warning() string {
	if l.Provider.ID.IsZero() {
		return l.Loss.Warning()
	}
	return fmt.Sprintf("The link sets no password. It leads to the identity provider %q, "+
		"which has the domain of this person's email address.", l.Provider.Name)
}

func isNewcomer(u iam.User) bool { return u.LastLogin == 0 && iam.Unusable(u.PasswordHash) }

// CreateSetupLink makes a link for whoever may set the target's password. Zero seconds mean the usual lifetime.
func (s *Service) CreateSetupLink(ctx context.Context, t Target, seconds int64, mail bool) (link SetupLink, err error) {
	site, err := s.publicAddress()
	switch {
	case err != nil:
		return link, err
	case mail && !s.Login.Mailer.Configured():
		return link, iam.Invalid("send_email", "can't be used without a mail server. Connect one in the console or with keystone settings mail. "+
			"Or create the link without sending it, and give the user the link yourself")
	}

	token := secret.NewTicket()
	digest := secret.DigestOf(token)
	var codeDigest []byte
	t.Origin.RequestID = t.Once // never an idempotency key: a stored outcome would belong to another token
	res, err := s.editUser(ctx, t, access.CreateSetupLink, func(u iam.User) (fsm.Command, error) {
		if mail && u.Email == "" {
			return nil, iam.Invalid("send_email", "can't be used, because the user has no email address. Create the link without sending it, and give the user the link yourself")
		}

		if link.Provider, _ = s.providerAwaiting(u); link.Provider.Disabled {
			return nil, cmp.Or(s.checkNoProviderAwaits(u), error(state.Contended()))
		}

		link.User, link.Invitation = u, isNewcomer(u)
		usual := iam.ResetLinkLifetime
		if link.Invitation {
			usual = iam.InvitationLifetime
		}

		if !mail {
			var err error
			if link.Code, codeDigest, err = s.newShortCode(ctx); err != nil {
				return nil, err
			}
			link.CodeURL = site + JoinPath
		}

		maker, err := s.makerOf(t)
		if err == nil {
			link.Loss, err = s.resetLossOf(u, mail)
		}

		return &fsm.IssueSetupLink{
			User:       u.ID,
			IfVersion:  u.Version,
			Digest:     digest[:],
			Seconds:    cmp.Or(seconds, int64(usual/time.Second)),
			Mailed:     mail,
			Maker:      maker,
			CodeDigest: codeDigest,
		}, err
	})
	if err == nil {
		err = cmp.Or(res.Decode(&link.ExpiresAt), s.checkIssued(t, iam.SetupLink, link.User.ID, digest[:]))
	}
	if err != nil {
		return SetupLink{}, err
	}

	link.URL, link.Index = site+SetupPath+"?token="+url.QueryEscape(token), res.Index
	link.Language = s.Login.Letters().FromStaff(link.User).Language
	if link.Invitation { // the inviter's language is the best guess for a newcomer
		link.Language = s.Login.Letters().To(t.Origin, link.User).Language
	}

	if mail {
		link.Delivery = s.mailSetupLink(ctx, link, digest[:])
		link.URL = ""
	} else {
		s.tellOfResetLink(t, link)
	}
	return link, nil
}

// checkIssued returns state.ErrRepeated if the user's token is not the one that this request has made.
func (s *Service) checkIssued(t Target, purpose iam.EmailTokenPurpose, user iam.ID, digest []byte) error {
	if t.Once.IsZero() {
		return nil
	}

	return s.State.Read(func(r *store.Reader) error {
		if stored, _ := r.EmailToken(purpose, user); !bytes.Equal(stored.Digest, digest) {
			return state.ErrRepeated
		}
		return nil
	})
}

// makerOf returns the id of the user or client that asks, and zero for the operator.
func (s *Service) makerOf(t Target) (iam.ID, error) {
	if !t.By.User.IsZero() || t.By.All {
		return t.By.User, nil
	}
	client, _, err := state.Get(s.State, func(r *store.Reader) (iam.Client, bool) { return r.ClientByClientID(t.Origin.Actor) })
	return client.ID, err
}

func (s *Service) mailSetupLink(ctx context.Context, link SetupLink, digest []byte) iam.Delivery {
	w := s.Login.Letters().FromStaff(link.User).WithToken(iam.SetupLink, digest)
	w.Language = link.Language
	letter := w.Mail.NewPassword
	if link.Invitation {
		letter = w.Mail.Invitation
	}
	if !link.Provider.ID.IsZero() {
		return w.TellAndWait(ctx, w.Mail.SignInAtProvider, "link", link.URL, "provider", link.Provider.Title)
	}
	return w.TellAndWait(ctx, link.Loss.addedTo(letter, w.Language), "link", link.URL, "until", w.Moment(link.ExpiresAt.Std()))
}

// RevokeSetupLink voids the target's link, and returns the log index.
func (s *Service) RevokeSetupLink(ctx context.Context, t Target) (uint64, error) {
	res, err := s.editUser(ctx, t, access.RevokeSetupLink, func(u iam.User) (fsm.Command, error) { return &fsm.RevokeSetupLink{User: u.ID}, nil })
	return res.Index, err
}

// Setup is what the holder of a link can do.
type Setup struct {
	User       iam.User
	Invitation bool
	Passkey    bool         // they may choose one in place of a password
	Provider   iam.Provider // at which they must sign in instead, if any
	Loss       ResetLoss
	Locale     string // set by the caller: the language that the holder reads, if it is known

	digest []byte
}

// OpenSetupLink returns what the holder of a link's token or short code can do. It does not use the link up, because
// mail scanners open links too.
func (s *Service) OpenSetupLink(ctx context.Context, token string) (Setup, error) {
	digest, err := s.digestOfSecret(ctx, token)
	if err != nil {
		return Setup{}, err
	}

	setup, works, err := state.Find(ctx, s.State, func(r *store.Reader) (Setup, bool) {
		link, _ := r.EmailTokenByDigest(digest)
		u, _ := r.User(link.User)
		m := access.Moment{State: r, Now: s.Login.Now()}
		passkey := s.Login.Settings().PasskeyDomain() != "" && access.SetupLinkAddsPasskey(m, u)
		loss := foreseeResetLoss(m, u, link.Email != "")
		loss.LastFactor = loss.LastFactor || u.AwaitsFactor || access.MailResetIsHeld(r, u) // it went with a lost device
		provider, _ := access.ProviderAwaiting(r, u)
		return Setup{
			User:       u,
			Provider:   provider,
			Invitation: isNewcomer(u),
			Passkey:    passkey,
			Loss:       loss,
			digest:     link.Digest,
		}, access.SetupLinkWorks(m, link, u) && !provider.Disabled
	})
	if err != nil || !works {
		return Setup{}, cmp.Or(err, error(fsm.BadTicket()))
	}
	return setup, nil
}

// SetUpPassword exchanges a link for a password, and returns the log index.
func (s *Service) SetUpPassword(ctx context.Context, o fsm.Origin, setup Setup, password string) (uint64, error) {
	made, err := s.newPassword(ctx, "new_password", setup.User, password)
	if err != nil {
		return 0, err
	}
	return s.redeemSetupLink(ctx, o, setup, &fsm.RedeemSetupLink{Password: &made})
}

// SetUpPasskey exchanges a link for a passkey. It returns the log index, and a proof with which the person can sign in now.
func (s *Service) SetUpPasskey(ctx context.Context, o fsm.Origin, setup Setup, made NewPasskey) (uint64, fsm.Proof, error) {
	if err := s.checkNoProviderAwaits(setup.User); err != nil {
		return 0, fsm.Proof{}, err
	}

	f, proof, err := s.Login.Passkeys.RegisterSole(ctx, setup.User.ID, made.Name, []byte(made.JSON), made.Bound)
	if err != nil {
		return 0, proof, err
	}
	index, err := s.redeemSetupLink(ctx, o, setup, &fsm.RedeemSetupLink{Passkey: &f})
	return index, proof, err
}

func (s *Service) redeemSetupLink(ctx context.Context, o fsm.Origin, setup Setup, cmd *fsm.RedeemSetupLink) (uint64, error) {
	o.Actor = setup.User.ID.String()
	cmd.Digest = setup.digest
	cmd.User = setup.User.ID
	cmd.Locale = setup.Locale
	res, err := s.State.Propose(ctx, o, cmd)
	if err != nil {
		return 0, err
	}

	s.Login.ForgetFailures(setup.User)
	if !setup.Invitation {
		w := s.writeToOwner(o, setup.User.ID)
		w.Alert(setup.Loss.addedTo(w.Mail.ResetDoneByLink, w.Language))
	}
	return res.Index, nil
}
