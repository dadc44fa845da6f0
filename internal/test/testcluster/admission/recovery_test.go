//go:build clusters

package admission_test

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// These are parts of TestHelpDesk. web/pages/check/helpdesk.js tries the same tasks with each kind of account.

func (v *visitor) signInWithPasswordAlone(password string) error {
	return testcluster.ErrorOf(v.Leader().Client().Login(v.t.Context(), api.TokenRequest{
		Username: v.name,
		Password: password,
	}))
}

func checkLostDevice(v *visitor) {
	ctx := v.t.Context()
	_, desk := v.supported()
	v.addApp()
	report := func(onDevice ...string) (api.AccountRecovery, error) {
		return desk.ReportLostDevice(ctx, v.name, api.LostDeviceRequest{OnDevice: onDevice})
	}
	v.refuses("validation_error", testcluster.ErrorOf(report("password", "wallet")))
	v.must(v.operator.LockUser(ctx, v.name))
	v.refuses("forbidden", testcluster.ErrorOf(report("password")))
	v.must(v.operator.UnlockUser(ctx, v.name))
	v.protect(v.name, true)
	v.refuses("forbidden", testcluster.ErrorOf(report("password")))
	v.protect(v.name, false)

	done, err := report("recovery_codes")
	v.must(nil, err)
	if len(done.Removed) != 1 || len(done.StillWorking) != 2 || done.SetupLink != nil || done.ResetMailbox != v.name+"@example.org" {
		v.t.Errorf("the password and the app must stay: %+v", done)
	}
	done, err = report("password", "authenticator_app")
	v.must(nil, err)
	v.isRefusedAResetByMail()
	v.refuses("invalid_grant", v.signInWithPasswordAlone(testcluster.Password))
	if len(done.StillWorking) != 0 || done.SetupLink == nil || !v.linkWorks(*done.SetupLink) {
		v.t.Errorf("only a link must work: %+v", done)
	}
}

func checkRecovery(v *visitor) {
	ctx := v.t.Context()
	_, desk := v.supported()
	v.addApp()
	v.must(v.operator.LockDownUser(ctx, v.name))
	v.refuses("insufficient_scope", testcluster.ErrorOf(desk.RecoverUser(ctx, v.name, api.RecoverUserRequest{})))
	done, err := v.operator.RecoverUser(ctx, v.name, api.RecoverUserRequest{})
	v.must(nil, err)
	v.refuses("invalid_grant", v.signInWithPasswordAlone(testcluster.Password))

	if u, _ := v.stored(); done.ResetMailbox != "" || u.Verified || !u.AwaitsFactor {
		v.t.Errorf("the mailbox must open nothing: %+v", done)
	}

	v.refuses("conflict", testcluster.ErrorOf(v.operator.RecoverUser(ctx, v.name, api.RecoverUserRequest{})))
	if len(done.StillWorking) != 0 || done.SetupLink == nil || !v.linkWorks(*done.SetupLink) {
		v.t.Errorf("only a link must work: %+v", done)
	}
}

// checkMailboxAfterRecovery: the thief may read the mailbox, even once the owner has a new password.
func checkMailboxAfterRecovery(v *visitor) {
	ctx, anybody := v.t.Context(), v.node().Client()
	v.must(v.operator.LockDownUser(ctx, v.name))
	v.must(v.operator.RecoverUser(ctx, v.name, api.RecoverUserRequest{}))
	v.must(v.operator.SetPassword(ctx, v.name, nextPassword))
	v.catchUp()

	v.isRefusedAResetByMail()
	mailed := api.SetupLinkRequest{SendEmail: true}
	v.refuses("validation_error", testcluster.ErrorOf(v.operator.CreateSetupLink(ctx, v.name, mailed)))

	address := v.name + "@example.org"
	v.must(nil, anybody.RequestEmailVerification(ctx, address))
	link := v.mail.LinkTo(v.t, address, "Confirm your email address")
	v.refuses("validation_error", anybody.ConfirmEmail(ctx, v.tokenOf(link)))
	v.must(nil, v.signInWithPasswordAlone(nextPassword))

	page := v.opens(link)
	if strings.Contains(page.Page, "leave this empty") {
		v.t.Error("the page offers to go on without the password")
	}

	page.Submit("current_password", nextPassword)
	v.catchUp()
	resetOwnPassword(v)
}

// checkRecoveryWithoutFactors: no email reports the removal of second factors that never existed.
func checkRecoveryWithoutFactors(v *visitor) {
	ctx, address := v.t.Context(), v.name+"@example.org"
	v.must(v.operator.LockDownUser(ctx, v.name))
	v.must(v.operator.RecoverUser(ctx, v.name, api.RecoverUserRequest{}))
	v.catchUp()

	v.must(nil, v.node().Client().RequestEmailVerification(ctx, address))
	for message := range v.mail {
		if message.To == address && message.Subject == "Your second factors were removed" {
			v.t.Errorf("got %q", message.Text)
		}
		if message.To == address && message.Subject == "Confirm your email address" {
			return
		}
	}
}

func checkLostSetupCode(v *visitor) {
	ctx := v.t.Context()
	role := v.name + "-strict"
	v.must(v.operator.CreateRole(ctx, api.RoleRequest{Name: role, SecondFactor: new(true)}))
	v.addApp()
	v.must(v.operator.SetRoles(ctx, v.name, []string{role}))
	var codes []string
	for _, onDevice := range [][]string{{"authenticator_app"}, {}} {
		done, err := v.operator.ReportLostDevice(ctx, v.name, api.LostDeviceRequest{OnDevice: onDevice})
		v.must(nil, err)
		if done.SetupCode == nil || slices.Contains(codes, done.SetupCode.Code) || len(done.StillWorking) != 1 {
			v.t.Fatalf("only the password and a new code must work: %+v", done)
		}
		codes = append(codes, done.SetupCode.Code)
	}
}

func checkStolenPasswordOfALeaver(v *visitor) {
	ctx := v.t.Context()
	v.must(v.operator.LockDownUser(ctx, v.name))
	v.must(v.operator.OffboardUser(ctx, v.name))
	v.must(v.operator.RecoverUser(ctx, v.name, api.RecoverUserRequest{}))
	v.refuses("validation_error", testcluster.ErrorOf(v.operator.SetPassword(ctx, v.name, testcluster.Password)))
}

func checkVisibleSignIns(v *visitor) {
	ctx := v.t.Context()
	_, desk := v.supported()
	v.must(nil, v.signInWithPasswordAlone(testcluster.Password))
	found, err := desk.UserSignIns(ctx, v.name)
	v.must(nil, err)

	if len(found.Events) == 0 || slices.ContainsFunc(found.Events, func(e api.AuditEvent) bool { return e.Username != v.name }) {
		v.t.Errorf("want only this person's sign-ins, got %+v", found.Events)
	}

	v.protect(v.name, true)
	v.refuses("forbidden", testcluster.ErrorOf(desk.UserSignIns(ctx, v.name)))
	v.must(v.operator.UserSignIns(ctx, v.name))
}
