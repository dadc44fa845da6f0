package login

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// verdict is what the directories say of a password.
type verdict struct {
	asked      bool // there is a directory
	right      bool
	tested     bool   // the password was compared, here or there, so it may have been a guess
	askedAfter uint64 // as in fsm.FollowDirectory
	provider   iam.Provider
	found      federation.Found
	cause      iam.Cause // why the password is not right, if a directory has been asked about the person
	problem    error     // one of them could not be asked
}

// askDirectories checks a password that did not match locally. The password for a known account goes only to a
// directory that may decide about that account. All other directories are asked about a made-up person, so that the
// timing reveals neither whether there is an account nor of which kind.
func (s *Service) askDirectories(ctx context.Context, a Attempt, user iam.User) (v verdict) {
	if s.Federation == nil {
		return v
	}

	var all []iam.Provider
	var owner access.AccountOwner
	var provisioned bool
	if v.problem = s.State.Read(func(r *store.Reader) error {
		all = slices.DeleteFunc(r.ProvidersThat(store.IsDirectory), func(p iam.Provider) bool { return p.Disabled })
		owner = access.OwnerOf(r, user)
		provisioned = user.Organization.IsZero() && access.AwaitsProvider(r, user)
		v.askedAfter = r.Index()
		return nil
	}); v.problem != nil {
		return v
	}

	if own := slices.IndexFunc(all, func(p iam.Provider) bool { return p.ID == owner.Provider.ID }); own > 0 {
		all[0], all[own] = all[own], all[0]
	}

	v.asked = len(all) > 0
	v.tested = !user.ID.IsZero() && !owner.IsDirectory()
	for _, p := range all {
		who, password := federation.Person{Name: a.Name, Subject: owner.Link.Subject}, a.Password
		decides := user.ID.IsZero() || p.ID == owner.Provider.ID || (provisioned && p.TrustEmail)
		if !decides && password != "" { // an empty one is sent nowhere
			who, password = federation.Person{Name: rand.Text()}, rand.Text()
		}

		found, ok, err := s.Federation.CheckPassword(ctx, p, who, password)
		if iam.IsBusy(err) {
			s.busy.count.Add(1)
		}
		if err != nil {
			s.Federation.Log.Warn("an LDAP directory could not check a password", "provider", p.Name, "error", err)
			v.problem = err
		}

		v.tested = v.tested || (err == nil && decides)
		if decides && (v.cause == "" || v.cause == iam.CauseNotInDirectory) { // a directory that has the person knows more
			v.cause = cmp.Or(found.Cause, v.cause)
		}
		if ok && decides {
			return verdict{asked: true, right: true, askedAfter: v.askedAfter, provider: p, found: found}
		}
	}
	return v
}

// byDirectory completes a login according to the directories' verdict. A wrong password and an unknown name get the
// same refusal, and both count as failures. Nothing is counted while the directory that has to decide is unreachable,
// because the password may be right.
func (s *Service) byDirectory(ctx context.Context, a Attempt, user iam.User, known bool, v verdict) (iam.User, fsm.Proof, error) {
	theirs, ok, err := iam.User{}, false, error(nil)
	if v.right {
		theirs, ok, err = s.findOrCreateAccount(ctx, a.Origin, &v, known)
	}

	switch {
	case err != nil:
		return iam.User{}, fsm.Proof{}, err
	case !ok:
		if v.tested || v.problem == nil {
			notes := iam.AuditNotes{User: user.ID, Cause: s.directoryCause(user, v)}
			s.refusedWithNotes(a.Origin, iam.InvalidGrant, notes.BlockedBy(s.accountInTheWay(user, v)))
			err = s.failed(a, user, known)
		}
		if v.problem != nil {
			err = iam.Unavailable(time.Second, "The sign-in failed, possibly because a server that checks passwords is unavailable. "+
				"Check your password, and try again in a moment.").Because(iam.CauseDirectoryUnreachable)
			if v.tested {
				err = hiddenGuessError{err}
			}
		}
		return iam.User{}, fsm.Proof{}, err
	}

	if err := s.locked(Attempt{Name: theirs.Username, Origin: a.Origin}, theirs, true); err != nil { // the name that was entered may be another one
		return iam.User{}, fsm.Proof{}, err
	}

	link := iam.Link{User: theirs.ID, Provider: v.provider.ID, Subject: v.found.Subject}
	if s.losesAllGroups(link, v.found) && (s.hidesGroups(ctx, v.provider) || !s.isStillInNoGroup(ctx, v.provider, v.found)) {
		return iam.User{}, fsm.Proof{}, errDirectoryUnavailable()
	}

	news := &fsm.FollowDirectory{Link: link, AskedAfter: v.askedAfter}
	if theirs, _, err = s.recordAnswer(ctx, news, v.found, a.Password); err != nil {
		return iam.User{}, fsm.Proof{}, err
	}
	if err := s.mayLogIn(a.Origin, theirs); err != nil {
		return iam.User{}, fsm.Proof{}, err
	}

	if theirs, err = s.takeMembershipsAtSignIn(ctx, a.Origin, theirs, v, news.AskedAfter); err == nil {
		theirs, err = s.takeNames(ctx, a.Origin, theirs, v.provider, v.found)
	}
	if err == nil {
		err = s.noteSubgroups(ctx, theirs.ID, v.provider.ID, v.found)
	}

	if err == nil {
		answer := fsm.NoteDirectoryAnswer{Link: link, Stamp: v.found.Stamp}
		if problem := s.noteForSites(ctx, answer, a.Password); problem != nil { // the person still signs in here
			s.Federation.Log.Warn("the LDAP directory accepted a user's password, but Keystone could not update the copy of the account that it sends to remote sites. "+
				"The sign-in continues here, but the sites may not accept this password yet", "provider", v.provider.Name, "error", problem)
		}
	}
	return theirs, fsm.Proof{Method: fsm.ByProvider, Provider: v.provider.ID, Subject: v.found.Subject}, err
}

// takeMembershipsAtSignIn applies the groups and roles of a verdict, and returns the user as they are then.
func (s *Service) takeMembershipsAtSignIn(
	ctx context.Context, o fsm.Origin, u iam.User, v verdict, askedAfter uint64,
) (iam.User, error) {
	answer := &membershipAnswer{provider: v.provider, askedAfter: askedAfter}
	answer.inferred = s.lossIsInferred(ctx, v.provider, u, v.found)

	err := s.takeGroups(ctx, o, u.ID, answer, v.found.Groups)
	if err == nil {
		err = s.takeRoles(ctx, o, u.ID, answer, v.found.Roles)
	}
	if err == nil && answer.withheld { // a round can wait for the next one, but this session begins now
		err = s.FollowDirectory(ctx, u.ID)
	}
	if err != nil {
		return u, err
	}
	return s.UserByID(u.ID)
}

// findOrCreateAccount returns the account of a person whose password a directory has accepted. It creates the account
// if there is none and the provider allows sign-up. ok is false if the person must be refused. An account that merely
// has the same name or email address is somebody else's, unless SCIM has created it and the directory's addresses are
// trusted. nameTaken says that an account has the name that was entered. Creating or linking an account does not
// outdate the verdict.
func (s *Service) findOrCreateAccount(ctx context.Context, o fsm.Origin, v *verdict, nameTaken bool) (user iam.User, ok bool, err error) {
	user, ok, err = state.Find(ctx, s.State, func(r *store.Reader) (iam.User, bool) {
		link, _ := r.LinkBySubject(v.provider.ID, v.found.Subject)
		return r.User(link.User)
	})
	if err != nil || ok {
		return user, ok, err
	}

	id, linked, err := s.LinkProvisioned(ctx, o, v.provider, v.found.Identity)
	if linked {
		user, ok, err = state.Find(ctx, s.State, func(r *store.Reader) (iam.User, bool) { return r.User(id) })
		v.askedAfter = max(v.askedAfter, user.Version)
		return user, ok, err
	}
	if err != nil || nameTaken || !v.provider.SignUp {
		return user, false, err
	}

	user, err = s.SignUp(ctx, o, SignUp{
		Link:     iam.Link{Provider: v.provider.ID, Subject: v.found.Subject, Account: v.found.Account()},
		Email:    usableEmail(v.found.Email),
		Username: v.found.Username,
		Profile:  iam.Profile{FirstName: v.found.FirstName, LastName: v.found.LastName, DisplayName: v.found.DisplayName},
	})
	switch iam.CodeOf(err) {
	case iam.Conflict, iam.ValidationError: // the address is somebody's
		s.Federation.Log.Warn("cannot create an account for a user of an LDAP directory", "provider", v.provider.Name, "error", err)
		return user, false, nil
	}

	v.askedAfter = max(v.askedAfter, user.Version)
	return user, err == nil, err
}

// editAsSystem changes a user's row with the system as the actor, because users don't give permissions to themselves.
func (s *Service) editAsSystem(ctx context.Context, o fsm.Origin, id iam.ID, change func(*iam.User) error) (changed iam.User, err error) {
	o.Actor, o.RequestID = iam.ActorSystem, iam.ID{}
	res, err := state.Edit(ctx, s.State, o, func() (iam.User, error) { return s.UserByID(id) }, state.AnyVersion, func(u iam.User) (fsm.Command, error) {
		err := change(&u)
		return &fsm.UpdateUser{User: u, IfVersion: u.Version}, err
	})
	if err == nil {
		err = res.Decode(&changed)
	}
	return changed, err
}
