package accounts

import (
	"context"
	"errors"
	"strings"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// NewUser is an account to be made.
type NewUser struct {
	Username, Email, Password string
	iam.ProfileChange
	Roles        []string // names; nil = the cluster's default role
	Groups       []string // names
	Organization string   // its name
	Self         bool     // nobody with rights makes it: its owner registers
	Verified     bool     // whoever makes it knows that the e-mail address is right

	WithoutPassword    bool // its person is to be invited
	MustChangePassword bool
	ExpiresAt          iam.Time
	LoadTest, Robot    bool // see iam.User
}

// mayRegister refuses those who register where the cluster's settings do not let them.
func (s *Service) mayRegister() error {
	switch s.Login.Settings().Registration {
	case iam.RegistrationOff:
		return iam.Errorf(iam.Forbidden, "Registration is closed: ask an administrator for an account.")
	case iam.RegistrationVerified:
		if !s.Login.Mailer.Configured() {
			return iam.Errorf(iam.Forbidden, "You can't register, because this server cannot send mail to confirm your email address. Ask an administrator for an account.")
		}
	}
	return nil
}

// Register makes an account, and returns it with the log index at which it exists. What by does not
// hold it cannot give: by is nobody for those who register themselves. Whatever is wrong is said
// before anything is hashed or written.
func (s *Service) Register(ctx context.Context, origin fsm.Origin, n NewUser, by iam.Permissions) (iam.User, uint64, error) {
	if n.Self {
		if err := s.mayRegister(); err != nil {
			return iam.User{}, 0, err
		}
	}
	n.Username, n.Email, n.Password = login.NormalUsername(typed.Line(n.Username)), typed.Email(n.Email), secret.Normal(n.Password)
	if n.Robot {
		n = n.asRobot()
	}
	given, err := s.Login.RolesToGive(n.Roles)
	if iam.CodeOf(err) == iam.ValidationError && err != nil { // the role may have been made on another node a moment ago
		if err := s.State.CatchUp(ctx); err != nil {
			return iam.User{}, 0, err
		}
		given, err = s.Login.RolesToGive(n.Roles)
	}
	groups, wrongGroups := s.groupsOfNewUser(ctx, n.Groups)
	organization, wrongOrganization := s.organizationNamed(ctx, n.Organization)
	var profile iam.Profile
	wrong := append(s.check(n, !n.Self), login.ChangeProfile(&profile, n.ProfileChange)...)
	if access.MayAttempt(by, access.AdministerUser) != nil {
		wrong = append(wrong, onlyOwn(n.ProfileChange))
	}
	if isChosen := n.Self || access.MayAttempt(by, access.AdministerUser) != nil; isChosen && !n.WithoutPassword {
		wrong = append(wrong, s.checkChosenAddress("", n.Email))
	}
	if err := together(append(wrong, err, wrongGroups, wrongOrganization)...); err != nil {
		return iam.User{}, 0, err
	}
	asked := iam.User{
		Username:     n.Username,
		Email:        n.Email,
		Profile:      profile,
		Verified:     n.Verified && !n.Self,
		Roles:        given,
		Groups:       groups,
		Organization: organization,
		Robot:        n.Robot,
	}
	if err := s.mayCreate(by, n, asked); err != nil {
		return iam.User{}, 0, err
	}
	if err := s.State.Read(func(r *store.Reader) error {
		return checkClaimsCanRead(r, nil, profile.Attributes)
	}); err != nil {
		return iam.User{}, 0, err
	}
	if !organization.IsZero() { // its administrators can't see the account that has the address
		if err := s.Login.ReleaseAddressForNewcomer(ctx, organization, n.Email); err != nil {
			return iam.User{}, 0, err
		}
	}
	if err := s.Login.CheckTaken(iam.User{Username: n.Username, Email: n.Email}); err != nil {
		return iam.User{}, 0, err
	}
	if err := s.State.Read(func(r *store.Reader) error {
		if n.Self {
			return login.CheckChosenUsername(r, n.Username)
		}
		return login.CheckLookAlike(r, n.Username, iam.ID{})
	}); err != nil {
		return iam.User{}, 0, err
	}
	hash := iam.UnusableHash
	if !n.WithoutPassword {
		if hash, err = s.Login.Hasher.Hash(ctx, n.Password); err != nil {
			return iam.User{}, 0, err
		}
	}
	res, err := s.State.Propose(ctx, origin, &fsm.CreateUser{User: iam.User{
		ID: iam.NewID(), Username: n.Username, Email: n.Email, PasswordHash: hash, Profile: profile, Holder: s.holderOf(n, by),
		Active: true, Verified: n.Verified && !n.Self, Roles: given, Groups: groups, MustConfirm: n.Self && s.Login.Settings().Registration == iam.RegistrationVerified,
		MustChangePassword: n.MustChangePassword, ExpiresAt: n.ExpiresAt, LoadTest: n.LoadTest, Organization: organization,
		Robot: n.Robot,
	}})
	if err != nil {
		return iam.User{}, 0, err
	}
	if byStaff := by.All || !by.Person.IsZero(); byStaff && !n.Self { // an application's sign-up form passes on its visitor's language
		origin.Language = ""
	}
	var user iam.User
	if err = res.Decode(&user); err == nil && !n.WithoutPassword && !n.LoadTest { // without a password, the invitation is the first message
		s.Welcome(origin, user)
	}
	return user, res.Index, err
}

// asRobot leaves out what a new person gets by default.
func (n NewUser) asRobot() NewUser {
	n.WithoutPassword = true
	if n.Roles == nil {
		n.Roles = []string{}
	}
	return n
}

// organizationNamed catches up before it refuses a name, which may have been created on another node a moment ago.
func (s *Service) organizationNamed(ctx context.Context, name string) (id iam.ID, err error) {
	find := func(r *store.Reader) (err error) {
		id, err = access.OrganizationNamed(r, name)
		return err
	}

	if name != "" && s.State.Read(find) != nil {
		err = s.State.ReadLatest(ctx, find)
	}
	return id, err
}

// mayCreate asks the guard if an administrator creates the account. Otherwise it gets nothing but the default role.
func (s *Service) mayCreate(by iam.Permissions, n NewUser, u iam.User) error {
	if n.Robot && access.MayAttempt(by, access.AdministerUser) != nil {
		return iam.Errorf(iam.Forbidden, "To create a robot, you need the scope %s.", iam.ScopeAdminUsers)
	}
	if n.LoadTest && !by.Grants(iam.ScopeAdminCluster) {
		return iam.Errorf(iam.Forbidden, "To create an account for a load test, you need the scope %s.", iam.ScopeAdminCluster)
	}
	if n.LoadTest && !strings.HasPrefix(n.Username, iam.LoadTestPrefix) {
		return iam.Invalid("username", "must begin with %q for a load test", iam.LoadTestPrefix)
	}
	if byNobody := n.Self || (!by.All && len(by.Scopes) == 0); byNobody {
		if n.Roles != nil || len(n.Groups) > 0 || n.Organization != "" || u.Verified {
			return iam.Errorf(iam.Forbidden, "Only an administrator can create an account that has roles, groups or a verified email address.")
		}
		return nil
	}
	u.ExpiresAt = n.ExpiresAt
	return s.mayActFor(By{Permissions: by}, access.CreateUser, access.OfUserChange(iam.User{}, u))
}

// holderOf says who has given a new account its address.
func (s *Service) holderOf(n NewUser, by iam.Permissions) iam.Holder {
	holder := iam.HolderVouched
	switch {
	case n.Self:
		holder = iam.HolderRegistrant
	case access.MayAttempt(by, access.AdministerUser) != nil: // such as the sign-up form of an application
		holder = iam.HolderEntered
	}
	return holder
}

// check says what is wrong with the names and the password. The state machine looks at the texts once more; here they
// spare a request that cannot succeed the cost of a hash.
func (s *Service) check(n NewUser, nameIsAssigned bool) []error {
	wrongName := login.CheckNewUsername(n.Username)
	if nameIsAssigned {
		wrongName = login.CheckAssignedUsername(n.Username, n.Email)
	}
	wrong := []error{wrongName, login.CheckNewEmail(n.Email)}
	if n.Self && n.Email == "" && s.Login.Settings().Registration == iam.RegistrationVerified {
		wrong = append(wrong, iam.Invalid("email", "is needed, because this server requires new accounts to confirm their email address").Breaks(iam.RuleEmail))
	}
	switch {
	case n.Robot && n.Password != "":
		wrong = append(wrong, iam.Invalid("password", iam.NotForRobots))
	case n.Robot:
		wrong = append(wrong, (&iam.User{Robot: true, Email: n.Email, MustChangePassword: n.MustChangePassword}).CheckRobot())
	case !n.WithoutPassword:
		wrong = append(wrong, s.policy().Check("password", n.Password, n.Username, n.Email))
	case n.Password != "" || n.MustChangePassword:
		wrong = append(wrong, iam.Invalid("without_password", "cannot be combined with password or must_change_password"))
	}
	return wrong
}

// together makes one refusal of all that say what is wrong with a field, or people would learn it one
// form at a time. An error of another kind comes before them.
func together(errs ...error) error {
	all := iam.Invalid("", "")
	all.Fields = nil
	for _, err := range errs {
		var refusal *iam.Error
		switch {
		case err == nil:
		case errors.As(err, &refusal) && refusal.Code == iam.ValidationError:
			all.Fields = append(all.Fields, refusal.Fields...)
		default:
			return err
		}
	}
	if all.Fields == nil {
		return nil
	}
	return all
}

// ScopeNames turns the ids of scopes into their names, sorted and each once.
func ScopeNames(r *store.Reader, ids []iam.ID) []string {
	return r.ScopeNames(ids)
}

// Taken returns which names of a refused registration belong to an account. The refusal itself may come from another node,
// and does not say it.
// To an account of an organization, the addresses of other providers are taken too.
func (s *Service) Taken(
	ctx context.Context, organization iam.ID, username, email string,
) (taken []iam.FieldError, err error) {
	username, email = typed.Line(username), typed.Email(email)
	err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
		isReserved := !organization.IsZero() && access.CheckAddressFor(r, iam.User{Organization: organization}, email) != nil
		if _, known := login.Named(r.UserByEmail, email); known || isReserved {
			taken = append(taken, iam.FieldError{Field: "email", Rule: iam.RuleTaken})
		}
		if _, known := login.Named(r.UserByUsername, username); known || taken == nil { // or it looks like the address of somebody
			taken = append(taken, iam.FieldError{Field: "username", Rule: iam.RuleTaken})
		}
		return nil
	})
	return taken, err
}
