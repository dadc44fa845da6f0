//go:build clusters

package admission_test

import (
	"fmt"
	"maps"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func (w wayIn) ofPerson() bool { return w.grant != iam.GrantClientCredentials }

func (w wayIn) ofApplication() bool { return w.app || w.isGrant() }

func (w wayIn) ofPersonAtApplication() bool { return w.ofPerson() && w.ofApplication() }

func (w wayIn) isGrant() bool { return w.grant != "" }

// admissionRules are imposed just before the last step of a way in. Each stops some ways and must leave all others open.
var admissionRules = map[string]struct {
	before func(*visitor) // the first step; may be nil
	impose func(*visitor)
	stops  func(wayIn) bool
	says   string // of a rule that is only for the token endpoint: a pattern for the refusal
}{
	"none": {impose: func(*visitor) {}, stops: func(wayIn) bool { return false }},
	"user disabled": {stops: wayIn.ofPerson, impose: func(v *visitor) {
		v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{IsActive: new(false)}))
	}},
	"user expired": {stops: wayIn.ofPerson, impose: func(v *visitor) {
		v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{ExpiresAt: api.To(new(time.Now().Add(-time.Minute)))}))
	}},
	"user deleted": {
		impose: func(v *visitor) { v.must(nil, v.operator.DeleteUser(v.t.Context(), v.name)) },
		stops:  func(w wayIn) bool { return w.ofPerson() && !w.upstream }, // the provider makes a new account
	},
	"lockout": {stops: func(w wayIn) bool { return w.login }, impose: func(v *visitor) {
		user, _ := v.stored()
		testcluster.Propose(v.t, v.Leader(), &fsm.LockUser{ID: user.ID, Until: iam.Now().Add(time.Hour)})
	}},
	"second factor required": {
		impose: func(v *visitor) {
			v.must(v.operator.SetRoles(v.t.Context(), v.name, []string{"user", "auditor", "guarded"}))
		},
		stops: func(w wayIn) bool { return w.ofPerson() && w.factor == 0 && !w.token },
	},
	"second factor required through a group": {
		before: func(v *visitor) { v.joinTeam() },
		impose: func(v *visitor) {
			v.must(v.operator.PatchGroup(v.t.Context(), v.department(), api.GroupSpec{Roles: list("guarded")}))
		},
		stops: func(w wayIn) bool { return w.ofPerson() && w.factor == 0 && !w.token },
	},
	"in the allowed group": {
		before: (*visitor).limitToDepartment,
		impose: func(*visitor) {},
		stops:  func(wayIn) bool { return false },
	},
	"left the allowed group": {
		before: (*visitor).limitToDepartment,
		impose: (*visitor).leaveTeam,
		stops:  wayIn.ofPersonAtApplication,
	},
	"group moved out of the allowed one": {
		before: (*visitor).limitToDepartment,
		impose: (*visitor).moveTeamOut,
		stops:  wayIn.ofPersonAtApplication,
	},
	"admitted outsider": {
		before: (*visitor).admitAsOutsider,
		impose: func(*visitor) {},
		stops:  func(w wayIn) bool { return w.unnamed },
	},
	"outsider no longer admitted": {
		before: (*visitor).admitAsOutsider,
		impose: func(v *visitor) { v.setRules(api.ClientOptions{Admit: list()}) },
		stops:  wayIn.ofPersonAtApplication,
	},
	"other role allowed": {
		stops:  wayIn.ofPersonAtApplication,
		impose: func(v *visitor) { v.setRules(api.ClientOptions{AllowedRoles: list("admin")}) },
	},
	"application needs a second factor": {
		stops:  wayIn.ofPersonAtApplication,
		impose: func(v *visitor) { v.setRules(api.ClientOptions{SecondFactor: api.To(true)}) },
	},
	"client disabled": {
		stops:  wayIn.ofApplication,
		impose: func(v *visitor) { v.changeClient(func(c *iam.Client) { c.Active = false }) },
	},
	"other address": {says: "from this address", stops: wayIn.isGrant, impose: func(v *visitor) {
		v.changeClient(func(c *iam.Client) { c.AllowedIPs = []string{"192.0.2.0/24"} })
	}},
	"DPoP required": {
		says:   "DPoP",
		stops:  wayIn.isGrant,
		impose: func(v *visitor) { v.changeClient(func(c *iam.Client) { c.BoundTokens = true }) },
	},
	// Removing a grant ends the sessions too, and a refresh without client_id then has no client.
	"grant not allowed": {
		says:  "unauthorized_client|refresh token is not valid",
		stops: wayIn.isGrant,
		impose: func(v *visitor) {
			v.changeClient(func(c *iam.Client) {
				c.Grants = slices.DeleteFunc(c.Grants, func(g string) bool { return g == v.way.grant })
			})
		},
	},
	"foreign resource": {
		says:   "invalid_target",
		stops:  wayIn.isGrant,
		impose: func(v *visitor) { v.more = url.Values{"resource": {"https://other.example"}} },
	},
}

// TestEveryWayIn crosses every way in with every rule of admission, and every grant with the limits of its client.
func TestEveryWayIn(t *testing.T) {
	testcluster.InParallel(t)
	t.Run("without HTTP/node without a lease", checkSignInWithoutLease)
	e := newEntrance(t, testcluster.WithProtocols)
	for _, name := range slices.Sorted(maps.Keys(waysIn)) {
		way := waysIn[name]
		for _, ruleName := range slices.Sorted(maps.Keys(admissionRules)) {
			rule := admissionRules[ruleName]

			// Some ways have no account before their first step.
			if rule.says != "" && !way.isGrant() || rule.before != nil && way.upstream {
				continue
			}

			t.Run(name+"/"+ruleName, func(t *testing.T) {
				v := e.newVisitor(t, way)
				if rule.before != nil {
					rule.before(v)
					v.catchUp()
				}

				lastStep := way.prepare(v)
				rule.impose(v)
				v.catchUp()

				if admitted := lastStep(); admitted == rule.stops(way) || !regexp.MustCompile(rule.says).MatchString(v.refusal) {
					t.Errorf("admitted: %v %s", admitted, v.refusal)
				}
			})
		}

		if way.isGrant() {
			t.Run(name+"/limits of the client", func(t *testing.T) { checkGrantLimits(t, e.newVisitor(t, way), way) })
		}
	}
}

// catchUp has all nodes apply what was done so far. Only revocations wait for that by themselves.
func (v *visitor) catchUp() {
	for _, n := range v.Nodes {
		v.must(nil, n.Running().Cluster().ReadIndex(v.t.Context()))
	}
}

func checkGrantLimits(t *testing.T, v *visitor, way wayIn) {
	const resource = "https://orders.example"
	v.changeClient(func(c *iam.Client) {
		c.AccessLifetime, c.RefreshLifetime, c.Audiences = 120, 600, []string{resource, "keystone-auth"}
	})

	v.catchUp()
	lastStep := way.prepare(v)
	v.catchUp()

	if v.more = (url.Values{"resource": {resource}}); !lastStep() {
		t.Fatal("refused")
	}

	claims := jwt.MapClaims{}
	_, _, err := jwt.NewParser().ParseUnverified(v.tokens.AccessToken, claims)
	v.must(nil, err)

	if claims["aud"] != resource || v.tokens.ExpiresIn != 120 || (v.tokens.IDToken != "") != way.idToken {
		t.Errorf("aud %v, expires_in %d, ID token %q", claims["aud"], v.tokens.ExpiresIn, v.tokens.IDToken)
	}

	said, err := v.operator.Introspect(t.Context(), v.tokens.AccessToken)
	if scope, named := claims["scope"].(string); err != nil || !said.Active || scope != said.Scope || named && scope == "" {
		t.Errorf("the token has the scope %#v, and introspection says %+v, %v", claims["scope"], said, err)
	}

	if v.tokens.RefreshToken == "" {
		return
	}

	open, err := v.operator.UserSessions(t.Context(), v.name)
	v.must(nil, err)

	if len(open.Sessions) != 1 || time.Until(open.Sessions[0].ExpiresAt) > 600*time.Second {
		t.Errorf("want one session of at most ten minutes: %+v", open.Sessions)
	}
}

// TestWaysInAreComplete fails for a grant or a factor that TestEveryWayIn does not try.
func TestWaysInAreComplete(t *testing.T) {
	testcluster.InParallel(t)
	ways := slices.Collect(maps.Values(waysIn))
	for _, grant := range iam.GrantTypes {
		if !slices.ContainsFunc(ways, func(w wayIn) bool { return w.grant == grant }) {
			t.Errorf("waysIn has no row for the grant %s", grant)
		}
	}

	source, err := os.ReadFile("../../../iam/factor.go")
	kinds := regexp.MustCompile(`(\w+) +FactorKind = (\d+)`).FindAllStringSubmatch(string(source), -1)
	if err != nil || len(kinds) == 0 {
		t.Fatalf("found no kinds of factors: %v", err)
	}

	for _, kind := range kinds {
		if !slices.ContainsFunc(ways, func(w wayIn) bool { return strconv.Itoa(int(w.factor)) == kind[2] }) {
			t.Errorf("waysIn has no row for %s", kind[1])
		}
	}
}

// TestColleaguesSignUp: the limit on new accounts is not for people whom their organization's provider vouches for.
func TestColleaguesSignUp(t *testing.T) {
	testcluster.InParallel(t)
	down, up := twoKeystones(t, func(c *node.Config) { c.NoLimits = false })
	for i := range ratelimit.Defaults().Register.Count + 2 {
		name := fmt.Sprintf("colleague%d", i)
		up.verified(t, name)
		up.between(t, down).Open(testcluster.Issuer + "/login").With("provider-acme").LogIn(name).Shows(`id="nav-sign-out"`)
	}
}
