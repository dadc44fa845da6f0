//go:build clusters

package admission_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testssh"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

func TestRecovery(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t)
	testwait.Poll(t, "the built-in roles are missing", func() error { return testcluster.ErrorOf(e.Leader().Operator().Role(t.Context(), iam.RoleSupport)) })

	for name, replace := range map[string]func(*visitor){
		"link": func(v *visitor) {
			testcluster.NewBrowser(v.t, v.Cluster).Open(v.setupLink(v.name).URL).Submit("password", "Yet-Another-Phrase-82")
		},
		"emailed link": func(v *visitor) {
			u, _ := v.stored()
			v.must(v.operator.CreateSetupLink(v.t.Context(), v.name, api.SetupLinkRequest{SendEmail: true}))
			testcluster.NewBrowser(v.t, v.Cluster).Open(v.mail.LinkTo(v.t, u.Email, "Choose a new password at Keystone")).Submit("password", "Yet-Another-Phrase-82")
		},
		"password": func(v *visitor) { v.must(v.operator.SetPassword(v.t.Context(), v.name, "Yet-Another-Phrase-82")) },
	} {
		protect := func(v *visitor) { v.protect(v.name, true) }
		for when, steps := range map[string][]func(*visitor){
			"at once":            {protect, checkHelpDeskWarning, replace},
			"after an own reset": {protect, resetOwnPassword, checkHelpDeskWarning, replace},
			"after an own reset before the protection": {resetOwnPassword, protect, checkHelpDeskWarning, replace},
		} {
			t.Run("from the help desk by "+name+" "+when, func(t *testing.T) { checkRecoveryFromHelpDesk(e.newVisitor(t, wayIn{}), steps) })
		}
	}

	for name, require := range map[string]func(*visitor){
		"role":        func(v *visitor) { v.must(v.operator.SetRoles(v.t.Context(), v.name, []string{"user", "guarded"})) },
		"application": func(v *visitor) { v.setRules(api.ClientOptions{SecondFactor: api.To(true)}) },
	} {
		t.Run("of a factor required by "+name, func(t *testing.T) { checkResetNeedsCode(e.newVisitor(t, wayIn{}), require) })
	}
}

func resetOwnPassword(v *visitor) {
	u, _ := v.stored()
	v.must(nil, v.node().Client().RequestPasswordReset(v.t.Context(), u.Email))
	testcluster.NewBrowser(v.t, v.Cluster).Open(v.mail.LinkTo(v.t, u.Email, "Reset your password")).Submit("password", "Chosen-By-Myself-41")
	if after, _ := v.stored(); after.PasswordHash == u.PasswordHash {
		v.t.Fatal("the password was not reset")
	}
}

func checkHelpDeskWarning(v *visitor) {
	u, _ := v.stored()
	v.must(nil, v.Leader().Running().Store().View(func(r *store.Reader) error {
		if !access.OpenedByHelpDesk(access.Moment{State: r, Now: iam.Now()}, u) {
			v.t.Errorf("doctor is silent about an account with %d factors", len(r.FactorsOf(u.ID)))
		}
		return nil
	}))
}

func checkRecoveryFromHelpDesk(v *visitor, steps []func(*visitor)) {
	_, desk := v.supported()
	link, err := desk.CreateSetupLink(v.t.Context(), v.name, api.SetupLinkRequest{})
	v.must(nil, err)
	testcluster.NewBrowser(v.t, v.Cluster).Open(link.URL).Submit("password", nextPassword)
	tokens, err := v.node().Client().Login(v.t.Context(), api.TokenRequest{Username: v.name, Password: nextPassword})
	v.must(nil, err)
	account := v.node().Client().WithToken(tokens.AccessToken)
	v.must(account.AddSSHKey(v.t.Context(), api.SSHKeyRequest{PublicKey: testssh.NewKey(v.t)}))
	v.addPasskeyWith(account)

	for _, step := range steps {
		step(v)
	}

	u, _ := v.stored()
	v.must(nil, v.Leader().Running().Store().View(func(r *store.Reader) error {
		warned := access.OpenedByHelpDesk(access.Moment{State: r, Now: iam.Now()}, u)
		if keys, factors := len(r.SSHKeysOf(u.ID)), len(r.FactorsOf(u.ID)); keys+factors > 0 || warned {
			v.t.Errorf("%d SSH keys and %d factors are left; doctor warns: %t", keys, factors, warned)
		}
		return nil
	}))
}

func checkResetNeedsCode(v *visitor, require func(*visitor)) {
	reset := func() string {
		done, err := v.operator.ResetUserFactors(v.t.Context(), v.name)
		if err != nil || done.SetupCode == nil {
			v.t.Fatalf("no setup code: %v", err)
		}
		return done.SetupCode.Code
	}

	v.addApp()
	require(v)
	replaced, code := reset(), reset()

	if _, err := v.node().Client().Login(v.t.Context(), api.TokenRequest{Username: v.name, Password: testcluster.Password}); err == nil {
		v.t.Error("the password alone signs in")
	}

	b := v.loginPage().LogIn(v.name)
	for _, typed := range []string{"", replaced, code} {
		seed := regexp.MustCompile(`id="secret"[^>]*>([^<]*)<`).FindStringSubmatch(b.Shows(`id="setup_code"`).Page)[1]
		b.Submit("code", testcluster.CodeAt(v.t, strings.ReplaceAll(seed, " ", ""), 0), "setup_code", typed)
	}

	b.Shows(`id="recovery-codes"`)
	if u, _ := v.stored(); u.AwaitsFactor {
		v.t.Error("the account still waits for a factor")
	}
}
