//go:build clusters

package admission_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testssh"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/web/pages"
)

// TestMailbox checks which emails and links people get, and in which language. The subtests share a cluster.
func TestMailbox(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t)
	testwait.Poll(t, "the built-in roles are missing", func() error { return testcluster.ErrorOf(e.Leader().Operator().Role(t.Context(), iam.RoleSupport)) })

	for name, check := range map[string]func(*visitor){
		"on a lost phone":     checkMailboxOnLostPhone,
		"of a former partner": checkMailboxOfFormerPartner,
		"what a reset takes":  checkResetTellsWhatGoes,
		"languages":           checkOwnLanguage,
	} {
		t.Run(name, func(t *testing.T) { check(e.newVisitor(t, wayIn{})) })
	}
}

func (v *visitor) isRefusedAResetByMail() {
	v.must(nil, v.node().Client().RequestPasswordReset(v.t.Context(), v.name+"@example.org"))
	v.finds("somebody else may be reading this mailbox", v.awaitsMail("Your password cannot be reset by email"))
}

func (v *visitor) finds(words, text string) {
	v.t.Helper()
	if !strings.Contains(text, words) {
		v.t.Errorf("%q is not in %q", words, text)
	}
}

func checkMailboxOnLostPhone(v *visitor) {
	v.addPasskeyWith(v.account())
	var link *api.SetupLink
	for _, onDevice := range []string{"passkey", "password"} {
		done, err := v.operator.ReportLostDevice(v.t.Context(), v.name, api.LostDeviceRequest{OnDevice: []string{onDevice}})
		v.must(nil, err)
		v.isRefusedAResetByMail()
		link = done.SetupLink
	}

	v.opens(link.URL).Submit("password", nextPassword).Shows(`id="done-factor"`)
	v.must(nil, v.signInWithPasswordAlone(nextPassword))
	resetOwnPassword(v)
}

func checkMailboxOfFormerPartner(v *visitor) {
	ctx := v.t.Context()
	propose := func(c fsm.Command) { v.must(v.Leader().Running().Login().State.Propose(ctx, fsm.Origin{}, c)) }
	partner := iam.Provider{
		ID:       iam.NewID(),
		Name:     "partner",
		Title:    "P",
		Kind:     iam.ProviderOIDC,
		Issuer:   "https://partner.invalid",
		ClientID: "k",
	}
	propose(&fsm.PutProvider{Provider: partner})
	links := map[string]string{}
	for _, name := range []string{"guest", "claimant"} {
		u := iam.User{
			ID:           iam.NewID(),
			Username:     name,
			Email:        name + "@example.org",
			Active:       true,
			PasswordHash: iam.UnusableHash,
		}
		propose(&fsm.CreateUser{User: u, Link: &iam.Link{User: u.ID, Provider: partner.ID, Subject: name}})
		v.must(v.operator.UpdateUser(ctx, name, api.UpdateUserRequest{Owner: new("local")})) // an owner would allow no password
		v.must(nil, v.node().Client().RequestEmailVerification(ctx, u.Email))
		links[name] = v.tokenOf(v.mail.LinkTo(v.t, u.Email, "Confirm your email address"))
	}
	own, _ := v.stored()
	propose(&fsm.LinkIdentity{Link: iam.Link{User: own.ID, Provider: partner.ID, Subject: v.name}})
	v.must(nil, v.node().Client().RequestPasswordReset(ctx, "guest@example.org"))
	reset := v.tokenOf(v.mail.LinkTo(v.t, "guest@example.org", "Reset your password"))

	// Confirming without a sign-in disconnects the provider, and that person must get a password.
	v.must(nil, v.node().Client().ConfirmEmail(ctx, links["claimant"]))
	v.opens(v.mail.LinkTo(v.t, "claimant@example.org", "Reset your password")).Submit("password", nextPassword).Shows("Password changed")

	partner.Disabled = true
	for _, withdrawal := range []fsm.Command{&fsm.PutProvider{Provider: partner}, &fsm.DeleteProvider{ID: partner.ID}} {
		propose(withdrawal)
		v.refuses("invalid_request", v.node().Client().ConfirmPasswordReset(ctx, reset, nextPassword))
		v.refuses("invalid_request", v.node().Client().ConfirmEmail(ctx, links["guest"]))
	}
	resetOwnPassword(v)
	v.opens(v.setupLink("guest").URL).Submit("password", nextPassword).Shows(`id="welcome"`)
}

func checkResetTellsWhatGoes(v *visitor) {
	ctx := v.t.Context()
	_, desk := v.supported()
	openByHelpDesk := func(password string) {
		v.protect(v.name, false)
		link, err := desk.CreateSetupLink(ctx, v.name, api.SetupLinkRequest{})
		v.must(nil, err)
		v.opens(link.URL).Submit("password", password)
		tokens, err := v.node().Client().Login(ctx, api.TokenRequest{Username: v.name, Password: password})
		v.must(nil, err)
		account := v.node().Client().WithToken(tokens.AccessToken)
		v.must(account.AddSSHKey(ctx, api.SSHKeyRequest{PublicKey: testssh.NewKey(v.t)}))
		v.addAppWith(account)
		if warning := v.setupLink(v.name).Warning; warning != "" {
			v.t.Errorf("an ordinary account gets the warning %q", warning)
		}
		v.protect(v.name, true)
	}
	openByHelpDesk(nextPassword)
	mailed, err := v.operator.CreateSetupLink(ctx, v.name, api.SetupLinkRequest{SendEmail: true})
	v.must(nil, err)
	v.finds("needs a setup code", mailed.Warning)
	v.finds("you need a setup code", v.awaitsMail("Choose a new password at Keystone"))
	link := v.setupLink(v.name)
	v.finds("authenticator apps", link.Warning)
	const lost, chosen = "Authenticator app, Recovery codes, Your keys (SSH).", "Yet-Another-Phrase-82"
	v.opens(link.URL).Shows(lost).Submit("password", chosen).Shows(`id="done-factor"`).
		Follow("done-login").Submit("username", v.name, "password", chosen).Shows(`id="secret"`)
	v.finds(lost, v.awaitsMail("Your password was reset"))

	openByHelpDesk("Copper-Lagoon-Walk-64")
	set, err := v.operator.SetPassword(ctx, v.name, "")
	v.must(nil, err)
	v.finds("SSH keys", set.Warning)

	openByHelpDesk("Silver-Meadow-Climb-37")
	const lostByOwnReset = "also removes: Your keys (SSH)."
	v.must(nil, v.node().Client().RequestPasswordReset(ctx, v.name+"@example.org"))
	v.finds(lostByOwnReset, v.awaitsMail("Reset your password"))
}

// spanishBrowser adds the header with which a browser asks for Spanish.
type spanishBrowser struct{ http.RoundTripper }

func (b spanishBrowser) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Accept", "text/html")
	r.Header.Set("Accept-Language", "es-MX; q=0.9, en; q=0.5")
	return b.RoundTripper.RoundTrip(r)
}

func checkOwnLanguage(v *visitor) {
	ctx := v.t.Context()
	japanese := v.operator.WithLanguage("ja")
	printed := func(name, want string) api.SetupLink {
		link, err := japanese.CreateSetupLink(ctx, name, api.SetupLinkRequest{})
		v.must(nil, err)
		v.finds(pages.Builtin().Choose(want).Join.Scan, link.Sheet.AboveLink)
		return link
	}
	inSpanish := func(address string) *testcluster.Browser {
		b := testcluster.NewBrowser(v.t, v.Cluster)
		b.HTTP.Transport = spanishBrowser{b.HTTP.Transport}
		return b.Open(address)
	}
	printed(v.name, "en")
	v.must(japanese.CreateSetupLink(ctx, v.name, api.SetupLinkRequest{SendEmail: true}))
	v.awaitsMail("Choose a new password at Keystone")
	v.must(japanese.ResetUserFactors(ctx, v.name))
	v.awaitsMail("Your second factors were removed")
	v.must(nil, v.node().Client().WithLanguage("es").RequestPasswordReset(ctx, v.name+"@example.org"))
	v.awaitsMail("Restablece tu contraseña")

	newcomer, _ := v.invited()
	inSpanish(printed(newcomer, "ja").URL).Submit("password", nextPassword)
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(v.name)}))
	invitation, err := japanese.CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{v.name}})
	v.must(nil, err)
	v.finds("ja", invitation.Sheet.Language)
	inSpanish(invitation.URL).Submit("display_name", "Inés", "username", "ines", "password", nextPassword)
	inSpanish(testcluster.Issuer+"/register").Submit("username", "pablo", "email", "pablo@example.org", "password", nextPassword)
	v.catchUp()
	for _, name := range []string{newcomer, "ines", "pablo"} {
		printed(name, "es")
	}

	b := inSpanish(testcluster.Issuer + "/mistyped").Shows("Página no encontrada")
	b.Open(testcluster.Issuer + "/login?ui_locales=de").Open(testcluster.Issuer + "/mistyped").Shows("Seite nicht gefunden")
}
