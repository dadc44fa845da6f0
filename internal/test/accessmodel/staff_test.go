//go:build clusters

package accessmodel

import (
	"context"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// helped is the model of one person whom staff with an end date look after. It has no history, because the rules have none.
type helped struct {
	inDirectory, disabled bool
	needsFactor           bool // by a role
	hasApp, awaitsCode    bool
	passwordLost          bool // in the directory
	sudo                  term
}

// term is how long a protected membership lasts, compared with the contracts of the staff.
type term string

const (
	noTerm      term = ""
	shorterTerm term = "shorter"
	longerTerm  term = "longer"
)

func (h helped) mayBeOpenedBy(role string) bool {
	return h.sudo == noTerm || (role == "admin" && h.sudo == shorterTerm)
}

// mayBeRestoredBy is for enabling, unlocking and resetting factors, which an end date does not limit.
func (h helped) mayBeRestoredBy(role string) bool { return h.sudo == noTerm || role == "admin" }

func (h helped) resetNeedsCode(passwordIsLost bool) bool {
	return h.needsFactor || h.awaitsCode || (h.hasApp && (h.disabled || h.passwordLost)) || (passwordIsLost && h.inDirectory)
}

// staffWork is one sequence.
type staffWork struct {
	*sequence
	helped
	of    *person
	end   time.Time
	staff map[string]*client.Client // by role
}

func TestStaffWithAnEndDate(t *testing.T) {
	s := startSite(t, startDirectory(t))
	ctx := t.Context()
	end := time.Now().Add(48 * time.Hour).Truncate(time.Second)
	succeed(t)(s.operator.CreateRole(ctx, api.RoleRequest{Name: "strict", SecondFactor: new(true)}))
	succeed(t)(s.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Strict"), Roles: api.To([]string{"strict"})}))
	succeed(t)(s.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Sudo"), Protected: api.To(true)}))
	staff := map[string]*client.Client{}
	for _, role := range []string{"admin", "support"} {
		staff[role] = s.hireUntil(ctx, "contract-"+role, role, end)
	}

	steps := map[string]func(*staffWork){
		"adds an app":                 (*staffWork).addApp,
		"gets or loses sudo":          (*staffWork).changeSudo,
		"gets or loses a strict role": (*staffWork).toggleStrictRole,
		"is disabled or enabled":      (*staffWork).toggleAccount,
		"loses the app":               (*staffWork).loseApp,
		"loses the password":          (*staffWork).losePassword,
		"gets a link":                 (*staffWork).useStaffLink,
	}

	checkSequences(t, 30, func(rt *rapid.T) {
		s.outages.happened.Store(false)
		w := &staffWork{sequence: &sequence{site: s, rt: rt, ctx: ctx}, end: end, staff: staff}
		w.welcomeNewcomer()
		rt.Repeat(map[string]func(*rapid.T){
			"":     func(*rapid.T) { w.compareAccount() },
			"step": func(*rapid.T) { steps[pick(rt, "step", sortedKeys(steps)...)](w) },
		})
	})

	s.outcomes.requireBoth(t)
}

func (s *site) hireUntil(ctx context.Context, name, role string, end time.Time) *client.Client {
	succeed(s.t)(s.operator.CreateUser(ctx, api.CreateUserRequest{
		Username:  name,
		Password:  testcluster.Password,
		Roles:     []string{role},
		ExpiresAt: &end,
	}))

	tokens, err := s.public.Login(ctx, api.TokenRequest{Username: name, Password: testcluster.Password})
	succeed(s.t)(nil, err)
	return s.public.WithToken(tokens.AccessToken)
}

// welcomeNewcomer starts with another person. A local one is invited by somebody at the help desk, who then leaves.
func (w *staffWork) welcomeNewcomer() {
	w.serial++
	name := fmt.Sprintf("newcomer%d", w.serial)
	w.of = &person{
		policy:  &w.policy,
		secrets: secrets{name: name, email: name + "@example.org", password: testcluster.Password},
	}

	w.helped = helped{inDirectory: flip(w.rt, "in the directory")}
	if w.inDirectory {
		w.must(nil, w.directory.hire(w.of))
	} else {
		w.must(w.staff["admin"].CreateUser(w.ctx, api.CreateUserRequest{Username: name, WithoutPassword: true}))
		link, err := w.hireUntil(w.ctx, name+"-inviter", "support", w.end).CreateSetupLink(w.ctx, name, api.SetupLinkRequest{})
		w.must(nil, err)
		w.choosePassword(link)
		w.must(w.operator.OffboardUser(w.ctx, name+"-inviter"))
	}

	w.addApp()
}

func (w *staffWork) choosePassword(link api.SetupLink) {
	w.serial++
	w.of.password = fmt.Sprintf("Quite-Another-Phrase-%d", w.serial)
	w.newBrowser(sequenceTB{w.t, w.fatalf}).Open(link.URL).Submit(`id="setup-submit"`, "password", w.of.password).Shows(`id="done-login"`)
	w.awaitsCode = false // a link that is handed over proves as much
}

func (w *staffWork) addApp() {
	if w.awaitsCode {
		w.welcomeNewcomer()
	}
	if w.hasApp || w.disabled || w.needsFactor {
		return
	}

	tokens, err := w.public.Login(w.ctx, api.TokenRequest{Username: w.of.name, Password: w.of.password})
	w.must(nil, err)
	account := w.public.WithToken(tokens.AccessToken)
	app, err := account.NewTOTP(w.ctx)
	w.must(nil, err)
	w.must(account.ConfirmTOTP(w.ctx, app.ID, api.ConfirmTOTPRequest{Code: testcluster.CodeAt(w.t, app.Secret, 0)}))
	w.hasApp = true
}

func (w *staffWork) changeSudo() {
	who := []string{w.of.name}
	if w.sudo != noTerm {
		w.must(w.staff["admin"].ChangeMembers(w.ctx, "Sudo", api.MembersRequest{Remove: who}))
		w.sudo = noTerm
		return
	}

	w.sudo = pick(w.rt, "term", shorterTerm, longerTerm)
	request := api.MembersRequest{Add: who, Until: &w.end}
	if w.sudo == longerTerm {
		request.Until = pick(w.rt, "end", nil, new(w.end.Add(time.Second)))
	}
	if !w.expect("staff give sudo", w.granted(w.staff["admin"].ChangeMembers(w.ctx, "Sudo", request)), w.sudo == shorterTerm) {
		w.must(w.operator.ChangeMembers(w.ctx, "Sudo", request))
	}
}

func (w *staffWork) toggleStrictRole() {
	request := api.MembersRequest{Add: []string{w.of.name}}
	if w.needsFactor {
		request = api.MembersRequest{Remove: request.Add}
	}
	w.must(w.staff["admin"].ChangeMembers(w.ctx, "Strict", request))
	w.needsFactor = !w.needsFactor
}

func (w *staffWork) toggleAccount() {
	w.must(w.staff["admin"].LockUser(w.ctx, w.of.name))
	w.must(w.staff["admin"].UnlockUser(w.ctx, w.of.name))
	w.must(w.staff["admin"].UpdateUser(w.ctx, w.of.name, api.UpdateUserRequest{IsActive: new(w.disabled)}))
	w.disabled = !w.disabled
}

func (w *staffWork) loseApp() {
	role := pick(w.rt, "staff", "admin", "support")
	withPassword := w.inDirectory && flip(w.rt, "with the password")
	var err error
	switch {
	case withPassword:
		err = w.reportLoss(role, "password", "authenticator_app")
	case w.hasApp && flip(w.rt, "as a report"):
		err = w.reportLoss(role, "authenticator_app")
	default:
		_, err = w.staff[role].ResetUserFactors(w.ctx, w.of.name)
	}

	may := w.mayBeOpenedBy(role) || (!withPassword && w.mayBeRestoredBy(role))
	if !w.expect("staff take a report", w.granted(nil, err), may) {
		return
	}

	if w.hasApp && !w.resetNeedsCode(false) {
		w.outcomes.count("only a lost password calls for a code", withPassword)
	}
	if w.hasApp && !withPassword && !w.needsFactor && !w.disabled {
		w.outcomes.count("only an earlier report calls for a code", w.passwordLost)
	}

	w.awaitsCode = w.resetNeedsCode(withPassword)
	w.hasApp = false
	w.passwordLost = w.passwordLost || withPassword
}

func (w *staffWork) losePassword() {
	if !w.inDirectory {
		return
	}
	if w.expect("staff take a report", w.granted(nil, w.reportLoss("support", "password")), w.mayBeOpenedBy("support")) {
		w.passwordLost = true
	}
}

func (w *staffWork) reportLoss(role string, onDevice ...string) error {
	_, err := w.staff[role].ReportLostDevice(w.ctx, w.of.name, api.LostDeviceRequest{OnDevice: onDevice})
	return err
}

func (w *staffWork) useStaffLink() {
	role := pick(w.rt, "staff", "admin", "support")
	link, err := w.staff[role].CreateSetupLink(w.ctx, w.of.name, api.SetupLinkRequest{})
	created := w.expect("staff create a link", w.granted(nil, err), w.mayBeOpenedBy(role) && !w.disabled && !w.inDirectory)
	if created && w.sudo == noTerm { // a protected account would also lose what the help desk could have added
		w.choosePassword(link)
	}
}

func (w *staffWork) compareAccount() {
	u, err := w.operator.User(w.ctx, w.of.name)
	w.must(nil, err)
	w.expect("awaits a setup code", u.NeedsSetupCode, w.awaitsCode)
	w.expect("shows a lost password", u.PasswordLost, w.passwordLost)
	factors, err := w.operator.UserFactors(w.ctx, w.of.name)
	w.must(nil, err)
	w.expect("has the app", len(factors.Factors) > 0, w.hasApp)
}
