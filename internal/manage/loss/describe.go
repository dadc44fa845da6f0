package loss

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// maxNamed bounds the sentences of one sort, such as one for each site.
const maxNamed = 20

// sentences collects the description of a loss.
type sentences struct {
	all         []string
	ofOnePerson bool
}

// Describe words a loss for the command line and the console. It returns nothing if nobody loses anything.
// ofOnePerson says that the reader has asked about one user, who need not be counted or named.
func Describe(l api.AccessLoss, ofOnePerson bool) []string {
	s := &sentences{ofOnePerson: ofOnePerson}
	s.aboutPeople(l.SignIn, "no longer be able to sign in")
	s.aboutEach(l.Applications, "no longer be able to use")
	s.aboutEach(l.Providers, "no longer be able to sign in with")
	s.aboutPeople(l.Rights, "lose a role, a scope or a group")
	s.aboutEach(l.Sites, "be removed from the site")
	s.aboutEach(l.SiteRights, "lose a role, a scope or a group at the site")
	for _, lost := range l.SiteLosses {
		s.addIf(true, "%s (%s).", lost.Text, among(lost.Sites, lost.Count))
	}

	s.addIf(l.Robots > 0, "%s would lose access.", plural.Count(l.Robots, "robot", "robots"))
	s.addIf(l.PausedRobotKeys > 0, "This would pause %s, until you undo the change.", PausedKeys(l))
	s.aboutPeople(l.SecondFactor, "have to set up a second factor")
	s.aboutPeople(l.SignedOut, "be signed out of a browser or an application")
	s.addIf(EndedCredentials(l) != "", "These credentials would stop working: %s.", EndedCredentials(l))
	eachNamed(s, l.Clients, func(clientID string, lost []string) {
		s.addIf(true, "The client %s would lose %s.", clientID, strings.Join(lost, ", "))
	})

	s.addIf(len(l.Usernames) > 0 && !ofOnePerson, "Affected: %s.", among(l.Usernames, l.People+l.Robots, l.SecondFactor, l.SignedOut))
	s.addIf(l.AffectsCaller, "This includes you.")
	s.aboutGracePeriod(l.AfterGracePeriod)

	s.addIf(l.Refused > 0, "Keystone would refuse the change for %d of the selected entries.", l.Refused)
	s.addIf(l.Partial, "More people may be affected, because there were too many to check.")
	eachNamed(s, l.Unchecked, func(name, reason string) {
		s.addIf(true, "Keystone could not ask the provider %q who would lose access: %s.", name, reason)
	})
	return s.all
}

// PausedKeys words the number of robots' keys that a change pauses.
func PausedKeys(l api.AccessLoss) string {
	return plural.Count(l.PausedRobotKeys, "API key of a robot", "API keys of robots")
}

// EndedCredentials lists the credentials that a change ends, as in "1 password, 2 passkeys".
func EndedCredentials(l api.AccessLoss) string {
	counts := map[string]int{string(iam.TypeAPIKey): l.APIKeys, string(iam.TypeDevicePassword): l.DevicePasswords}
	maps.Copy(counts, l.Credentials)

	var parts []string
	for _, kind := range access.Credentials() {
		if n := counts[string(kind.Type)]; n > 0 {
			one := kind.Plural[:1] + kind.Title[1:] // the plural has the letter case that a sentence needs
			parts = append(parts, plural.Count(n, one, kind.Plural))
		}
	}
	return strings.Join(parts, ", ")
}

// Afterward says how the change alters whether a user can sign in. It returns "" if it doesn't.
func (c *Comparison) Afterward(user iam.ID) string {
	old, _ := c.before.State.User(user)
	next, _ := c.after.State.User(user)
	before, after := access.ExplainSignIn(c.before, old), access.ExplainSignIn(c.after, next)

	switch {
	case old.Robot:
		return ""
	case after.CanSignIn() && !before.CanSignIn():
		return "They would be able to sign in again."
	case after.CanSignIn() || after.Decision == before.Decision || after.Decision == access.UnknownUser:
		return ""
	case before.CanSignIn() && after.Kind != access.MustProve: // Describe says so, and the cause is the change itself
		return ""
	}
	return "They would not be able to sign in afterward. " + after.Cause
}

func (s *sentences) addIf(applies bool, format string, args ...any) {
	if applies {
		s.all = append(s.all, fmt.Sprintf(format, args...))
	}
}

func (s *sentences) aboutPeople(count int, what string) {
	who := plural.People(count)
	if s.ofOnePerson {
		who = "They"
	}
	s.addIf(count > 0, "%s would %s.", who, what)
}

func (s *sentences) aboutEach(counts map[string]int, what string) {
	eachNamed(s, counts, func(name string, count int) { s.aboutPeople(count, what+" "+name) })
}

func eachNamed[V any](s *sentences, byName map[string]V, describe func(string, V)) {
	names := slices.Sorted(maps.Keys(byName))
	for _, name := range names[:min(len(names), maxNamed)] {
		describe(name, byName[name])
	}
	s.addIf(len(names) > maxNamed, "There are %d more like these.", len(names)-maxNamed)
}

func (s *sentences) aboutGracePeriod(later *api.GracePeriodLoss) {
	if later == nil {
		return
	}

	s.addIf(true, "The deadline for setting up a second factor would be %s. By then, %s would have to set one up.",
		later.At.UTC().Format("2006-01-02 15:04 UTC"), plural.People(later.SecondFactor))
	s.addIf(len(later.Usernames) > 0, "Affected by the deadline: %s.", among(later.Usernames, later.SecondFactor))
	s.addIf(true, "At the deadline, all sessions that were started without a second factor would end.")

	keys := EndedCredentials(api.AccessLoss{APIKeys: later.APIKeys, DevicePasswords: later.DevicePasswords})
	s.addIf(keys != "", "These credentials would stop working then: %s.", keys)
}

// among lists names, and says so if one of the counts shows that there are more.
func among(names []string, counts ...int) string {
	if more := slices.Max(counts) - len(names); more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), more)
	}
	return strings.Join(names, ", ")
}
