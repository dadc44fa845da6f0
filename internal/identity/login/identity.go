package login

import (
	"cmp"
	"context"
	"crypto/rand"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// SignUp is an account for somebody whom an identity provider knows.
type SignUp struct {
	Link     iam.Link // without User
	Email    string   // which is known to be theirs
	Username string   // that the person would like; "" = any
	Profile  iam.Profile
}

// usernameTries bounds how many names are tried for one that is free.
const usernameTries = 10

// SignUp creates an account without a password. The error is a Conflict if another account has the email address. To
// link that account, the user must log in to it first.
func (s *Service) SignUp(ctx context.Context, o fsm.Origin, n SignUp) (iam.User, error) {
	if err := s.State.CatchUp(ctx); err != nil {
		return iam.User{}, err
	}

	u := iam.User{
		ID:           iam.NewID(),
		Email:        norm.NFC.String(n.Email),
		PasswordHash: iam.UnusableHash,
		Profile:      n.Profile,
		Active:       true,
		Verified:     true,
	}

	DropUnusable(&iam.ProfileChange{FirstName: &u.FirstName, LastName: &u.LastName, DisplayName: &u.DisplayName})

	if u.CheckProfile() != nil {
		u.Profile = iam.Profile{} // the person can enter a name that fits
	}

	o = s.onWordOf(n.Link.Provider, o)
	u.Organization = o.Agent.Organization
	u.NamesMark = namesMark(n.Link.Provider, u.Profile)
	err := CheckNewEmail(u.Email)
	if err == nil {
		u.Roles, err = s.RolesToGive(nil)
	}
	if err != nil {
		return iam.User{}, err
	}

	n.Link.User, o.Actor = u.ID, u.ID.String()
	wish := cmp.Or(UsernameFrom(n.Username), UsernameFrom(n.Email), lengthened(n.Username), lengthened(n.Email), "user")
	if err := s.State.Read(func(r *store.Reader) error {
		p, _ := r.Provider(n.Link.Provider)
		u.Outsider = p.SignsUpOutsiders(s.Settings())

		isStranger := p.OpenToAnybody() || u.Outsider || !u.Organization.IsZero()
		if (isStranger && access.IsReservedName(r, wish, u.ID)) || (u.Outsider && access.IsFreedUsername(r, wish)) {
			wish = withRandomSuffix(wish)
		}
		return nil
	}); err != nil {
		return iam.User{}, err
	}

	u, _, err = s.CreateNamed(ctx, o, u, &n.Link, wish)
	return u, err
}

// CreateNamed makes an account under the username that was wished for, or under a similar one if that is taken. It returns the log index
// at which the account exists. link may be nil.
func (s *Service) CreateNamed(ctx context.Context, o fsm.Origin, u iam.User, link *iam.Link, wish string) (_ iam.User, index uint64, err error) {
	u.Username = wish
	for range usernameTries {
		holder, taken, failure := s.FindByName(u.Email)
		if failure != nil {
			return iam.User{}, 0, failure
		}
		if taken {
			o.Diagnosis.BlockedBy(holder.ID)
			return iam.User{}, 0, iam.Errorf(iam.Conflict, "Can't create a new account, because another account "+
				"already has this email address. Use that account instead.").BlockedBy(holder)
		}

		if err = cmp.Or(s.CheckTaken(u), s.State.Read(func(r *store.Reader) error { return CheckLookAlike(r, u.Username, u.ID) })); err == nil {
			o.RequestID = iam.ID{}
			var res fsm.Result
			if res, err = s.State.Propose(ctx, o, &fsm.CreateUser{User: u, Link: link}); err == nil {
				err = res.Decode(&u)
				return u, res.Index, err
			}
		}
		if iam.CodeOf(err) != iam.Conflict {
			return iam.User{}, 0, err
		}
		u.Username = withRandomSuffix(wish)
	}
	return iam.User{}, 0, err
}

// usernameSuffix is how many random characters follow the stem of a username that is taken.
const usernameSuffix = 4

func withRandomSuffix(wish string) string {
	wish = strings.ReplaceAll(wish, "@", ".") // with a suffix, it would be somebody else's address
	return usernameStem(wish) + "-" + strings.ToLower(rand.Text()[:usernameSuffix])
}

// lengthened derives a username from a name or an address that is too short for one, such as jo@example.org. It returns
// "" for other texts.
func lengthened(text string) string {
	name, _, _ := strings.Cut(text, "@")
	username := UsernameFrom(withRandomSuffix(name))

	stem := username[:max(0, strings.LastIndexByte(username, '-'))] // without the characters that a username can't have
	if utf8.RuneCountInString(stem) > 2 || strings.Trim(stem, "._-") == "" {
		return ""
	}
	return username
}

func usernameStem(wish string) string {
	return string([]rune(wish)[:min(utf8.RuneCountInString(wish), 40)])
}

// UsernameFrom derives a username from a name or an email address. It returns "" if no valid username remains.
func UsernameFrom(text string) string {
	text, _, _ = strings.Cut(text, "@")
	if name := NormalUsername(strings.ReplaceAll(text, " ", ".")); CheckNewUsername(name) == nil {
		return name
	}

	text = strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '.', r == '_', r == '-':
			return r
		case r == ' ':
			return '.'
		}
		return -1
	}, norm.NFKD.String(text))
	if text = text[:min(len(text), 50)]; CheckNewUsername(text) != nil {
		return ""
	}
	return text
}
