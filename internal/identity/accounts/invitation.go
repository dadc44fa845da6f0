package accounts

import (
	"cmp"
	"context"
	"net/url"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/identity/mfa"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// NewInvitation is an invitation to groups that is to be created.
type NewInvitation struct {
	Groups  []string // names
	Note    string
	MaxUses int      // 0 = one
	Seconds int64    // for which it can be used; 0 = iam.InvitationLifetime
	Until   iam.Time // see iam.Invitation
	By      By
	Origin  fsm.Origin

	ForStaff  bool   // see iam.Invitation
	RequestID iam.ID // if it is set, a second request with this id gets state.ErrRepeated
}

// IssuedInvitation is an invitation with its secrets, which are shown only once.
type IssuedInvitation struct {
	iam.Invitation
	Titles    []string // see access.GroupTitles
	URL, Code string
	CodeURL   string // at which the code is typed
	QR        mfa.QR // of the URL
	Index     uint64 // of the log
}

// CreateInvitation creates an invitation, if the caller may invite people into all of its groups.
func (s *Service) CreateInvitation(ctx context.Context, n NewInvitation) (out IssuedInvitation, err error) {
	i := iam.Invitation{ID: iam.NewID(), Note: typed.Line(n.Note), MaxUses: cmp.Or(n.MaxUses, 1), Until: n.Until}
	i.ForStaff = n.ForStaff

	if err := s.State.ReadLatest(ctx, func(r *store.Reader) (err error) {
		actor := s.actor(r, n.By)
		if i.Groups, err = groupsKnownTo(r, actor, n.Groups); err != nil {
			return err
		}
		if err := i.Check(); err != nil {
			return err
		}

		if n.Until == 0 {
			for _, group := range i.Groups {
				i.Until = access.LimitOfMemberships(r, group).Shorten(i.Until, s.moment(r).Now)
			}
		}

		out.Titles = access.GroupTitles(r, i.Groups)
		first, _ := r.Group(i.Groups[0])
		n.Origin.Agent = actor.AgentForMembers(first)
		return access.MayInvite(actor, i)
	}); err != nil {
		return out, err
	}

	site, err := s.publicAddress()
	if err != nil {
		return out, err
	}
	if i.Maker, err = s.makerOf(Target{By: n.By, Origin: n.Origin}); err != nil {
		return out, err
	}

	// The command checks this again, but a refusal from another node would not have its cause.
	if err := s.State.Read(func(r *store.Reader) error { return access.MakerMayInvite(s.moment(r), i) }); err != nil {
		return out, err
	}
	if out.Code, i.CodeDigest, err = s.newShortCode(ctx); err != nil {
		return out, err
	}

	token := secret.NewTicket()
	digest := secret.DigestOf(token)
	i.Digest = digest[:]
	n.Origin.RequestID = n.RequestID // never an idempotency key: a stored outcome would belong to another token
	res, err := s.State.Propose(ctx, n.Origin, &fsm.CreateInvitation{
		Invitation: i,
		Seconds:    cmp.Or(n.Seconds, int64(iam.InvitationLifetime/time.Second)),
	})
	if err == nil {
		err = res.Decode(&out.Invitation)
	}
	if err != nil {
		return IssuedInvitation{}, err
	}
	if out.ID != i.ID {
		return IssuedInvitation{}, state.ErrRepeated
	}

	out.CodeURL = site + JoinPath
	out.URL = site + JoinPath + "?token=" + url.QueryEscape(token)
	out.Index = res.Index
	out.QR, err = mfa.NewQR(out.URL)
	return out, err
}

// RevokeInvitation withdraws an invitation, and returns the log index.
func (s *Service) RevokeInvitation(ctx context.Context, o fsm.Origin, by By, id iam.ID) (uint64, error) {
	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		i, _ := r.Invitation(id)
		return mayRevoke(r, s.actor(r, by), i)
	}); err != nil {
		return 0, err
	}

	res, err := s.State.Propose(ctx, o, &fsm.RevokeInvitation{ID: id})
	return res.Index, err
}

// mayRevoke allows everybody who may remove members from one of the invitation's groups, or invite people to it. The
// group of a whole organization allows only the latter. A caller who can list the invitation is never told that it is gone.
func mayRevoke(r *store.Reader, actor *access.Actor, i iam.Invitation) error {
	var refusal error = iam.Errorf(iam.NotFound, "The groups that you manage have no such invitation. The invitation may be used up, withdrawn or expired.")
	if !actor.SeesInvitation(i) {
		return refusal
	}

	for _, id := range i.Groups {
		g, exists := r.Group(id)
		if !exists {
			continue
		}

		err := access.MayActFor(actor, access.ChangeMembers, access.OfGroup(g))
		if err == nil || access.MayActFor(actor, access.InviteMembers, access.OfGroup(g)) == nil {
			return nil
		}
		if access.MayListMembers(actor, g) {
			refusal = err
		}
	}
	return refusal
}

// OpenedInvitation is what the holder of an invitation may know about it.
type OpenedInvitation struct {
	Groups []string // see access.GroupTitles
	Until  iam.Time
	Maker  iam.ID

	Organization iam.ID // that a new account joins

	digest []byte
	groups []iam.ID
}

// OpenInvitation returns the invitation with this token or short code, without using it.
func (s *Service) OpenInvitation(ctx context.Context, text string) (OpenedInvitation, error) {
	digest, err := s.digestOfSecret(ctx, text)
	if err != nil {
		return OpenedInvitation{}, err
	}

	opened, works, err := state.Find(ctx, s.State, func(r *store.Reader) (OpenedInvitation, bool) {
		i, found := r.InvitationByDigest(digest)
		return OpenedInvitation{
			Groups:       access.GroupTitles(r, i.Groups),
			Until:        i.Until,
			Maker:        i.Maker,
			Organization: access.OrganizationOfGroups(r, i.Groups),
			digest:       i.Digest,
			groups:       i.Groups,
		}, found && access.InvitationWorks(s.moment(r), i)
	})
	if err != nil || !works {
		return OpenedInvitation{}, cmp.Or(err, error(fsm.BadTicket()))
	}
	return opened, nil
}

func (s *Service) moment(r *store.Reader) access.Moment {
	return access.Moment{State: r, Now: s.Login.Now()}
}

// Guest is what somebody enters who creates an account with an invitation.
type Guest struct{ Username, Name, FirstName, LastName, Email, Password, Locale string }

// JoinAsNewcomer creates an account with an invitation, also while registration is closed.
func (s *Service) JoinAsNewcomer(ctx context.Context, o fsm.Origin, i OpenedInvitation, g Guest) (user iam.User, err error) {
	n := NewUser{
		Username: login.NormalUsername(typed.Line(g.Username)),
		Email:    typed.Email(g.Email),
		Password: secret.Normal(g.Password),
	}

	var profile iam.Profile
	names := iam.ProfileChange{FirstName: &g.FirstName, LastName: &g.LastName, DisplayName: &g.Name}
	if err := together(append(s.check(n, false), login.ChangeProfile(&profile, names)...)...); err != nil {
		return user, err
	}
	if err := s.checkChosenAddress("", n.Email); err != nil {
		return user, err
	}
	if err := s.Login.CheckTaken(iam.User{Username: n.Username, Email: n.Email}); err != nil {
		return user, err
	}
	if err := s.State.Read(func(r *store.Reader) error { return checkNewcomersUsername(r, n.Username) }); err != nil {
		return user, err
	}

	hash, err := s.Login.Hasher.Hash(ctx, n.Password)
	if err != nil {
		return user, err
	}

	id := iam.NewID()
	o.Actor = id.String()
	res, err := s.State.Propose(ctx, o, &fsm.AcceptInvitation{
		Digest: i.digest,
		User:   id,
		Newcomer: &fsm.Newcomer{
			Username:     n.Username,
			Email:        n.Email,
			FirstName:    profile.FirstName,
			LastName:     profile.LastName,
			DisplayName:  profile.DisplayName,
			PasswordHash: hash,
			Locale:       g.Locale,
		},
	})
	if err != nil {
		return user, err
	}
	if err = res.Decode(&user); err == nil {
		s.Welcome(o, user)
	}
	return user, err
}

// checkNewcomersUsername also refuses a former username, under which applications may still have somebody's account.
func checkNewcomersUsername(r *store.Reader, name string) error {
	if access.IsFreedUsername(r, name) {
		return iam.Errorf(iam.Conflict, "The username is already taken.").Breaks(iam.RuleTaken)
	}
	return login.CheckChosenUsername(r, name)
}

// AccessEndAfterJoining returns when the access ends that an invitation gives to an existing account. It is 0 for never.
func (s *Service) AccessEndAfterJoining(i OpenedInvitation, user iam.ID) (end iam.Time, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		u, _ := r.User(user)
		for _, group := range i.groups {
			u.ExpiresAt = access.AccountEndWith(s.moment(r), u, group, i.Until)
		}

		end = i.Until
		if u.ExpiresBefore(end) {
			end = u.ExpiresAt
		}
		return nil
	})
	return end, err
}

// JoinWithAccount adds somebody who is signed in to the groups of an invitation, and returns the log index.
func (s *Service) JoinWithAccount(ctx context.Context, o fsm.Origin, i OpenedInvitation, user iam.ID) (uint64, error) {
	res, err := s.State.Propose(ctx, o, &fsm.AcceptInvitation{Digest: i.digest, User: user})
	return res.Index, err
}
