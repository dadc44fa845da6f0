// Package loss answers "who would lose what?" for a planned change.
//
// It compares the state before the change with a state in which the change was made. It has no access rules of its own:
// it asks package access, as "access explain" and real requests do.
package loss

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const (
	// countTimeout bounds the counting of people, after which the numbers are partial.
	countTimeout = 10 * time.Second
	usersPerRead = 500
	maxUsernames = 20
	maxSessions  = 1000 // the most sessions of one person that are checked
)

// Site says which users are sent to a site before and after a change.
type Site struct {
	Name          string
	Before, After func(iam.User) bool
	// Uses tells whether the role or group with this ID has any effect at the site.
	Uses func(iam.ID) bool
}

// Comparison holds the two states, and records which parts of them need to be compared.
type Comparison struct {
	Caller         iam.ID // the user who asks, if the caller is a person
	ListsUsernames bool   // the caller may be told who is affected
	Quick          bool   // skip the sessions of people who lose nothing else, which leaves more time to find the losses at sites

	concern
	before, after access.Moment
	changes       []store.Change
	limited       bool // see LimitTo
	sites         []Site
	everyClient   func() []iam.Client // before the change
}

// Loss is what one person loses.
type Loss struct {
	SignIn       bool     // they can no longer sign in at all
	Suspended    bool     // the loss of sign-in is only a suspension
	Rights       bool     // a role, a scope or a group
	Applications []string // client_ids
	Providers    []string // names
	Sites        []string // names
	SiteRights   []string // names of the sites that keep the person, and at which they lose a role, a scope or a group
	APIKeys      int
	// DevicePasswords are counted separately, although they are stored as API keys.
	DevicePasswords int
	// SuspendedAPIKeys and SuspendedDevicePasswords are those that work again if the change is undone.
	SuspendedAPIKeys, SuspendedDevicePasswords int
	// MustSetUpFactor says that they need a second factor and have none. They keep their access if they set one up.
	MustSetUpFactor bool
	SignedOut       bool // of at least one browser or application; they may be able to sign in again
}

// Any tells whether the person loses anything.
func (l Loss) Any() bool {
	return l.SignIn || l.Rights || l.APIKeys+l.DevicePasswords+len(l.Applications)+len(l.Providers)+len(l.Sites) > 0
}

// Compare finds out whom the changes concern that lead from one state to the other.
func Compare(before, after *store.Reader, changes []store.Change) *Comparison {
	after.SetNow(before.Now())
	before.ShareRows()
	after.ShareRows()

	return &Comparison{
		concern:     findConcern(before, after, changes),
		before:      access.Moment{State: before, Now: before.Now()},
		after:       access.Moment{State: after, Now: before.Now()},
		changes:     changes,
		everyClient: sync.OnceValue(func() []iam.Client { return before.Clients(iam.ID{}, math.MaxInt) }),
	}
}

// servesPeople includes the services that check the tokens of people.
func servesPeople(c *iam.Client) bool { return signsPeopleIn(c) || c.IsAPI() || c.NamesPeople() }

func signsPeopleIn(c *iam.Client) bool {
	return c.SAML != nil || c.ChecksPasswords() || slices.ContainsFunc(c.GrantTypes(), func(grant string) bool { return grant != iam.GrantClientCredentials })
}

// ChangesRights tells whether anybody's roles, scopes or groups may differ. If so, sites may select other users too.
func (c *Comparison) ChangesRights() bool { return c.rights }

// LimitTo counts only these users. Use it for a change that was made to them, and not to roles, groups or settings.
func (c *Comparison) LimitTo(users []iam.ID) {
	c.concern = concern{people: users, rights: true}
	c.limited = true
}

// AddSite adds a site, whose users are then compared too.
func (c *Comparison) AddSite(s Site) { c.sites = append(c.sites, s) }

// Of returns what one person loses.
func (c *Comparison) Of(old iam.User) (l Loss) {
	next, _ := c.after.State.User(old.ID)
	old, next = withoutTemporaryLock(old), withoutTemporaryLock(next)
	for _, s := range c.sites {
		if s.Before(old) && !s.After(next) {
			l.Sites = append(l.Sites, s.Name)
		}
	}

	if !admits(c.before, old, nil) {
		return l
	}

	l.SignIn = !admits(c.after, next, nil)
	isSuspended := next.SuspendedBy(iam.DoubtOfProvider) && access.StatusOfAccount(next, c.after.Now) == access.UserSuspended
	l.Suspended = l.SignIn && (isSuspended || access.StandingOf(c.after, next).Status == access.UserSuspended)
	l.Rights = c.rights && losesRights(access.StandingOf(c.before, old).Rights(), access.Resolve(c.after.State, next))
	if l.Rights {
		l.SiteRights = c.sitesWithFewerRights(old, next)
	}

	needsFactor := (c.rules || c.rights) && !access.NeedsSecondFactor(c.before.State, old) && access.NeedsSecondFactor(c.after.State, next)
	for _, pair := range c.clientsOf(old, next, l.SignIn) {
		switch was, is := pair.was, pair.is; {
		case l.SignIn && access.NeedsNoName(was, old.Outsider): // SignIn stands for all that are open to everybody
		case !admits(c.before, old, was):
		case !admits(c.after, next, is) || closesEntrance(was, is) || c.losesPasswords(old, next, was, is):
			l.Applications = append(l.Applications, was.ClientID)
		default:
			needsFactor = needsFactor || (is.SecondFactor && !was.SecondFactor)
		}
	}

	l.MustSetUpFactor = needsFactor && !l.SignIn && !access.HasSecondFactor(c.after.State, old.ID)
	for _, p := range c.providers {
		if _, linked := c.before.State.Link(old.ID, p.ID); linked {
			l.Providers = append(l.Providers, p.Name)
		}
	}

	for _, key := range c.before.State.APIKeysOf(old.ID) {
		// Certificates are short-lived, and the lost application is listed.
		if key.SSH != nil || !keyWorks(c.before, key.ID) || keyWorks(c.after, key.ID) {
			continue
		}

		stopped, suspended := &l.APIKeys, &l.SuspendedAPIKeys
		if key.Device {
			stopped, suspended = &l.DevicePasswords, &l.SuspendedDevicePasswords
		}

		*stopped++
		if kept, exists := c.after.State.APIKey(key.ID); exists && (l.Suspended || kept.InDoubtSince != 0) {
			*suspended++
		}
	}

	l.SignedOut = (!c.Quick || c.limited || needsFactor || l.Any()) && c.endsSession(old.ID)
	return l
}

// endsSession tells whether one of the user's sessions or browser sessions works before the change, but not after it.
func (c *Comparison) endsSession(user iam.ID) bool {
	sessionWorks := func(m access.Moment, id iam.ID) bool {
		s, open := m.State.Session(id)
		return open && s.ExpiresAt > m.Now && access.Admit(m, access.InSession(m.State, s)) == access.Admitted
	}

	browserWorks := func(m access.Moment, id iam.ID) bool {
		b, open := m.State.Browser(id)
		return open && b.ExpiresAt > m.Now && access.Admit(m, access.InBrowser(m.State, b)) == access.Admitted
	}

	return slices.ContainsFunc(c.before.State.SessionsOf(user, maxSessions), func(s iam.Session) bool {
		return sessionWorks(c.before, s.ID) && !sessionWorks(c.after, s.ID)
	}) || slices.ContainsFunc(c.before.State.BrowsersOf(user, maxSessions), func(b iam.Browser) bool {
		return browserWorks(c.before, b.ID) && !browserWorks(c.after, b.ID)
	})
}

// withoutTemporaryLock ignores a lock after failed sign-ins, which ends by itself. A lock without an end counts.
func withoutTemporaryLock(u iam.User) iam.User {
	if !iam.LockHasNoEnd(u.LockedUntil) {
		u.LockedUntil = 0
	}
	return u
}

func admits(m access.Moment, u iam.User, client *iam.Client) bool {
	return access.AdmitWithStrongestLogin(m, u, client) == access.Admitted
}

// closesEntrance tells whether a client loses a way of signing in, for all people alike.
func closesEntrance(was, is *iam.Client) bool {
	return (signsPeopleIn(was) && !signsPeopleIn(is)) ||
		(len(was.RedirectURIs) > 0 && len(is.RedirectURIs) == 0) || (was.HasProxyCallback() && !is.HasProxyCallback())
}

// losesPasswords tells whether somebody has a password that an LDAP or RADIUS client accepts before the change, and none afterwards.
func (c *Comparison) losesPasswords(old, next iam.User, was, is *iam.Client) bool {
	return was.Passwords != is.Passwords && hasPasswordFor(c.before, old, was) && !hasPasswordFor(c.after, next, is)
}

func hasPasswordFor(m access.Moment, u iam.User, client *iam.Client) bool {
	if !client.TakesDevicePasswords() {
		return access.HasAuthenticatorApp(m.State, u.ID)
	}
	return access.AdmitsAccountPassword(m, u, client, access.PasswordSignIn{}) ||
		slices.ContainsFunc(m.State.APIKeysOf(u.ID), func(k iam.APIKey) bool { return k.ClientID == client.ClientID && keyWorks(m, k.ID) })
}

func keyWorks(m access.Moment, id iam.ID) bool {
	key, exists := m.State.APIKey(id)
	return exists && !access.APIKeyEnded(m, key) && access.AdmitAPIKey(m, key) == nil
}

func losesRights(old, next access.Subject) bool {
	if old.User.Superuser && !next.User.Superuser {
		return true
	}

	for _, group := range old.Groups { // applications also grant access by the names of groups
		if !slices.ContainsFunc(next.Groups, func(kept access.Membership) bool { return kept.ID == group.ID }) {
			return true
		}
	}

	for _, role := range old.Roles {
		if !slices.ContainsFunc(next.Roles, func(kept access.Role) bool { return kept.ID == role.ID || kept.Name == role.Name }) {
			return true
		}

		for _, scope := range role.Scopes {
			if !next.User.Superuser && !slices.ContainsFunc(next.Roles, func(kept access.Role) bool { return iam.GrantsSorted(kept.Scopes, scope) }) {
				return true
			}
		}
	}
	return false
}

// Count adds up what everybody with an enabled account loses. It may move the clocks of both readers, so call it last.
func (c *Comparison) Count(ctx context.Context) *api.AccessLoss {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()

	total := c.countNow(ctx)
	c.countClients(total)
	c.countCredentials(ctx, total)

	was, _ := c.before.State.Settings()
	is, _ := c.after.State.Settings()
	end, earlierEnd := is.GracePeriodEnd(c.before.Now), was.GracePeriodEnd(c.before.Now)
	bringsRequirementCloser := end != 0 && (was.SecondFactor != iam.PolicyRequired || end < earlierEnd)
	if bringsRequirementCloser {
		c.before.State.SetNow(end)
		c.after.State.SetNow(end)
		then := *c
		then.before.Now, then.after.Now = end, end
		then.Quick, then.sites = false, nil
		later := then.countNow(ctx)
		total.Partial = total.Partial || later.Partial
		total.AfterGracePeriod = &api.GracePeriodLoss{
			At:              end.Std(),
			SecondFactor:    later.SecondFactor,
			APIKeys:         later.APIKeys,
			DevicePasswords: later.DevicePasswords,
			Usernames:       later.Usernames,
		}
	}
	return total
}

func (c *Comparison) countNow(ctx context.Context) *api.AccessLoss {
	total := &api.AccessLoss{
		Applications: map[string]int{},
		Providers:    map[string]int{},
		Sites:        map[string]int{},
		SiteRights:   map[string]int{},
		Credentials:  map[string]int{},
		Clients:      map[string][]string{},
	}

	for u := range c.users {
		total.Partial = ctx.Err() != nil
		if total.Partial {
			break
		}
		if c.countUser(u, total) {
			total.AffectsCaller = total.AffectsCaller || u.ID == c.Caller
			if c.ListsUsernames && len(total.Usernames) < maxUsernames {
				total.Usernames = append(total.Usernames, u.Username)
			}
		}
	}

	slices.Sort(total.Usernames)
	return total
}

// countUser adds what a user loses to the total, and tells whether the change affects them.
func (c *Comparison) countUser(u iam.User, total *api.AccessLoss) bool {
	switch {
	case u.Robot:
		return c.countRobot(u, total)
	case !u.Active || u.Blocked:
		return false
	}

	l := c.Of(u)
	l.addTo(total)
	return l.Any() || l.MustSetUpFactor || l.SignedOut
}

// users yields the users to compare, as they were before the change.
func (c *Comparison) users(yield func(iam.User) bool) {
	r := c.before.State
	if !c.everybody {
		for _, id := range iam.SortedIDs(c.people) {
			if u, exists := r.User(id); exists && !yield(u) {
				return
			}
		}
		return
	}

	for page := r.Users(iam.ID{}, usersPerRead); len(page) > 0; page = r.Users(page[len(page)-1].ID, usersPerRead) {
		for _, u := range page {
			if !yield(u) {
				return
			}
		}
	}
}

func (l Loss) addTo(total *api.AccessLoss) {
	countIf := func(n *int, loses bool) {
		if loses {
			*n++
		}
	}

	countEach := func(byName map[string]int, names []string) {
		for _, name := range names {
			byName[name]++
		}
	}

	countIf(&total.People, l.Any())
	countIf(&total.SignIn, l.SignIn)
	countIf(&total.Suspended, l.Suspended)
	countIf(&total.SignedOut, l.SignedOut)
	countIf(&total.Rights, l.Rights)
	countIf(&total.SecondFactor, l.MustSetUpFactor)
	countEach(total.Applications, l.Applications)
	countEach(total.Providers, l.Providers)
	countEach(total.Sites, l.Sites)
	countEach(total.SiteRights, l.SiteRights)
	total.APIKeys += l.APIKeys
	total.SuspendedAPIKeys += l.SuspendedAPIKeys
	total.DevicePasswords += l.DevicePasswords
	total.SuspendedDevicePasswords += l.SuspendedDevicePasswords
}
