//go:build clusters

package admission_test

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/store"
)

// withdrawal is one way of taking access away.
type withdrawal struct {
	name    string
	command string
	ends    reach // exactly: everything else goes on

	// What the browser is signed in with. The default is a password and a recovery code.
	factor           iam.FactorKind
	provider, device bool
	limited          bool // the application allows only a group of the user

	// do takes the access away, and gives it back where that can be done: nothing may return with it.
	do func(*holder)
}

const nextPassword = "Quite-Another-Phrase-71"

func (h *holder) setActive(active bool) {
	h.must(h.operator.UpdateUser(h.t.Context(), h.name, api.UpdateUserRequest{IsActive: &active}))
}

func (h *holder) enableClient() { h.changeClient(func(c *iam.Client) { c.Active = true }) }

func (h *holder) removeFactor() { h.remove("/factors/" + h.factor.String()) }

func (h *holder) newRecoveryCodes() {
	added, err := h.owner.NewRecoveryCodes(h.t.Context())
	h.must(nil, err)
	h.codes = added.RecoveryCodes
}

var withdrawals = slices.Concat(accountWithdrawals, []withdrawal{
	{name: "lockout", command: "LockUser", do: func(h *holder) {
		h.propose(&fsm.LockUser{ID: h.user.ID, Until: iam.Now().Add(time.Hour)})
		h.must(h.operator.UnlockUser(h.t.Context(), h.name))
	}},
	{
		name:    "disable user",
		command: "UpdateUser",
		ends:    everything,
		do:      func(h *holder) { h.setActive(false); h.setActive(true) },
	},
	{name: "disable user by import", command: "ImportBatch", ends: everything, do: func(h *holder) {
		row := fsm.ImportedUser{Roles: []string{"auditor", "user"}, Hash: make([]byte, sha256.Size), User: iam.User{
			ID:           h.user.ID,
			Username:     h.name,
			Email:        h.user.Email,
			PasswordHash: h.user.PasswordHash,
			Verified:     true,
		}}
		h.propose(&fsm.ImportBatch{
			Source:     h.name + "-users",
			Cursor:     "1",
			OnConflict: iam.ConflictSkip,
			Users:      []fsm.ImportedUser{row},
		})
		h.setActive(true)
	}},
	{
		name:    "delete user",
		command: "DeleteUser",
		ends:    everything | sshKey,
		do:      func(h *holder) { h.must(nil, h.operator.DeleteUser(h.t.Context(), h.name)) },
	},
	{name: "lock down user", command: "LockDownUser", ends: everything | sshKey, do: func(h *holder) {
		h.must(h.operator.LockDownUser(h.t.Context(), h.name))
		h.must(h.operator.UpdateUser(h.t.Context(), h.name, api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))
	}},
	{name: "lock user", command: "LockUser", ends: everything, do: func(h *holder) {
		h.must(h.operator.LockUser(h.t.Context(), h.name))
		h.must(h.operator.UnlockUser(h.t.Context(), h.name))
	}},
	{name: "off-board user", command: "OffboardUser", ends: everything | sshKey, do: func(h *holder) {
		h.must(h.operator.OffboardUser(h.t.Context(), h.name))
		h.setActive(true)
	}},
	{
		name:    "sign out everywhere",
		command: "EndSessions",
		ends:    everything,
		do:      func(h *holder) { h.must(h.owner.Logout(h.t.Context(), true)) },
	},
	{
		name:    "revoke user",
		command: "RevokeIssued",
		ends:    everything,
		do:      func(h *holder) { h.propose(&fsm.RevokeIssued{User: h.user.ID}) },
	},
	{
		name:    "sign out browser",
		command: "EndBrowsers",
		ends:    ofLogin &^ onDevice,
		do:      func(h *holder) { h.remove("/browsers/" + h.browserID(h.browser).String()) },
	},
	{
		name:    "revoke token",
		command: "RevokeToken",
		ends:    otherLogin,
		do:      func(h *holder) { h.must(nil, h.owner.Revoke(h.t.Context(), h.token)) },
	},
	{
		name:    "revoke API key",
		command: "RevokeAPIKey",
		ends:    appKey,
		do:      func(h *holder) { h.remove("/api-keys/" + h.key) },
	},
	{
		name:    "end imported sessions",
		command: "EndLegacy",
		ends:    importedLogin,
		do:      func(h *holder) { h.propose(&fsm.EndLegacy{User: h.user.ID}) },
	},
	{name: "replay code", command: "RedeemCode", ends: inApp, do: func(h *holder) { h.redeem(h.code)() }},
	{name: "replay refresh token", command: "RotateSession", ends: inApp, do: func(h *holder) {
		first := h.grant(iam.GrantRefreshToken, "refresh_token", h.app.RefreshToken)
		h.obtain(h.grant(iam.GrantRefreshToken, "refresh_token", h.obtain(first).RefreshToken))
		first()
	}},

	{
		name:    "change password in the browser",
		command: "ChangePassword",
		ends:    everything &^ (inBrowser | inApp),
		do: func(h *holder) {
			h.browser.Open(testcluster.Issuer+"/account/password").Submit("current_password", h.password, "password", nextPassword)
			h.password = nextPassword
		},
	},
	{name: "change password elsewhere", command: "ChangePassword", ends: everything &^ otherLogin, do: func(h *holder) {
		h.must(h.owner.ChangePassword(h.t.Context(), h.password, nextPassword))
		h.password = nextPassword
	}},
	{name: "set password", command: "SetPassword", provider: true, ends: everything, do: func(h *holder) {
		h.password = nextPassword
		h.must(h.operator.SetPassword(h.t.Context(), h.name, h.password))
	}},
	{name: "reset password", command: "ResetPassword", provider: true, ends: everything, do: func(h *holder) {
		h.password = nextPassword
		testcluster.NewBrowser(h.t, h.Cluster).Open(h.links[resetLink]).Submit("password", h.password)
	}},

	{
		name:    "remove authenticator app",
		command: "RemoveFactor",
		factor:  iam.FactorTOTP,
		ends:    ofFactor,
		do:      (*holder).removeFactor,
	},
	{
		name:    "administrator removes authenticator app",
		command: "RemoveFactor",
		factor:  iam.FactorTOTP,
		ends:    ofFactor,
		do: func(h *holder) {
			h.must(h.operator.RemoveUserFactor(h.t.Context(), h.name, h.factor.String()))
		},
	},
	{
		name:    "remove passkey",
		command: "RemoveFactor",
		factor:  iam.FactorPasskey,
		ends:    ofFactor,
		do:      (*holder).removeFactor,
	},
	{
		name:    "remove email codes",
		command: "RemoveFactor",
		factor:  iam.FactorEmail,
		ends:    ofFactor,
		do:      (*holder).removeFactor,
	},
	{name: "remove phone", command: "RemoveFactor", factor: iam.FactorSMS, ends: ofFactor, do: (*holder).removeFactor},
	{
		name:    "replace recovery codes",
		command: "AddFactor",
		factor:  iam.FactorRecovery,
		ends:    ofFactor,
		do:      (*holder).newRecoveryCodes,
	},
	{
		name:    "replace unused recovery codes",
		command: "AddFactor",
		factor:  iam.FactorTOTP,
		ends:    ofFactor &^ (inBrowser | inApp | onDevice | ownKey),
		do:      (*holder).newRecoveryCodes,
	},
	{name: "change mailbox", command: "ChangeEmail", factor: iam.FactorEmail, ends: ofFactor, do: func(h *holder) {
		testcluster.NewBrowser(h.t, h.Cluster).Open(h.links[addressLink]).Submit("current_password", h.password)
	}},
	{name: "set mailbox", command: "UpdateUser", factor: iam.FactorEmail, ends: ofFactor, do: func(h *holder) {
		h.must(h.operator.UpdateUser(h.t.Context(), h.name, api.UpdateUserRequest{Email: new("other-" + h.user.Email)}))
	}},
	{name: "reset factors", command: "ResetFactors", ends: everything | sshKey, do: func(h *holder) {
		h.must(h.operator.ResetUserFactors(h.t.Context(), h.name))
		_, h.codes = h.addApp()
	}},
	{
		name:    "forget devices",
		command: "ForgetDevices",
		device:  true,
		ends:    ofFactor,
		do:      func(h *holder) { h.propose(&fsm.ForgetDevices{User: h.user.ID}) },
	},

	{name: "unlink", command: "UnlinkIdentity", provider: true, ends: ofCredential, do: func(h *holder) {
		h.loginPage().LogIn(h.name).Submit("code", h.recoveryCode()).Submit("unlink", "acme")
		h.linkToAcme()
	}},
	{name: "refuse a guest", command: "ExcludeGuest", provider: true, ends: ofCredential, do: func(h *holder) {
		var link iam.Link
		acme := h.acme().ID
		h.read(func(r *store.Reader) { link, _ = r.Link(h.user.ID, acme) })
		h.propose(&fsm.ExcludeGuest{User: link.User, Provider: link.Provider, Subject: link.Subject})
	}},
	{name: "disable provider", command: "PutProvider", provider: true, ends: ofProvider, do: func(h *holder) {
		p := h.acme()
		p.Disabled = true
		h.propose(&fsm.PutProvider{Provider: p})
		if testcluster.IsActive(h.t, h.Cluster, h.app.AccessToken) {
			h.t.Error("a token is active while its provider is disabled")
		}
		p.Disabled = false
		h.propose(&fsm.PutProvider{Provider: p})
	}},
	{name: "delete provider", command: "DeleteProvider", provider: true, ends: ofCredential, do: func(h *holder) {
		p := h.acme()
		h.must(nil, h.operator.DeleteProvider(h.t.Context(), p.Name))
		h.propose(&fsm.PutProvider{Provider: p})
		h.linkToAcme()
	}},

	{name: "withdraw consent", command: "EndConsent", ends: ofClient, do: func(h *holder) {
		h.remove("/grants/" + h.name)
		h.obtain(h.approveDevice())
	}},
	{name: "leave the allowed group", command: "ChangeMembers", limited: true, ends: ofClient, do: func(h *holder) {
		h.leaveTeam()
		h.must(h.operator.ChangeMembers(h.t.Context(), h.team(), api.MembersRequest{Add: []string{h.name}}))
	}},
	{name: "clear groups", command: "UpdateUser", limited: true, ends: ofClient, do: func(h *holder) {
		h.must(h.operator.UpdateUser(h.t.Context(), h.name, api.UpdateUserRequest{Groups: &[]string{}}))
		h.must(h.operator.UpdateUser(h.t.Context(), h.name, api.UpdateUserRequest{Groups: &[]string{h.team()}}))
	}},
	// The members may be too many to end their sessions, so these two give nothing back.
	{name: "move the group out", command: "PutGroup", limited: true, ends: ofClient, do: (*holder).moveTeamOut},
	{
		name:    "delete the group",
		command: "DeleteGroup",
		limited: true,
		ends:    ofClient,
		do:      func(h *holder) { h.must(nil, h.operator.DeleteGroup(h.t.Context(), h.team())) },
	},
	{name: "disable client", command: "UpdateClient", ends: ofClient | serviceKey, do: func(h *holder) {
		h.changeClient(func(c *iam.Client) { c.Active = false })
		h.enableClient()
	}},
	{name: "lock down client", command: "LockDownClient", ends: ofClient | serviceKey, do: func(h *holder) {
		h.must(h.operator.LockDownClient(h.t.Context(), h.name))
		rotated, err := h.operator.RotateSecret(h.t.Context(), h.name, api.RotateSecretRequest{})
		h.must(nil, err)
		h.secret = rotated.ClientSecret
		h.enableClient()
	}},
	{name: "delete client", command: "DeleteClient", ends: ofClient | serviceKey, do: func(h *holder) {
		_, app := h.stored()
		h.must(nil, h.operator.DeleteClient(h.t.Context(), h.name))
		h.propose(&fsm.CreateClient{Client: app})
	}},

	// Last, because no older refresh token can be imported afterwards.
	{
		name:    "revoke all",
		command: "RevokeAll",
		ends:    everything | serviceKey,
		do:      func(h *holder) { h.must(h.operator.RevokeAll(h.t.Context(), "test")) },
	},
})

// commandsWithoutWithdrawal lists the commands that have no row, under the reason.
var commandsWithoutWithdrawal = map[string]string{
	"they give access": `CreateUser CreateClient StartSession RedeemLegacy StartBrowser ProveBrowser OpenConsole PutConsent LinkIdentity
		StartDevice AnswerDevice RememberDevice IssueEmailToken RequestEmail IssueCode IssueOneTimeCode IssueSetupLink CreateAPIKey RecordDeviceSignIn ResumeAPIKeys UseProxySession IssueFactorCode
		AddSSHKey IssueSSHCertificate CreateInvitation AcceptInvitation RequestAccess AnswerAccessRequest`,
	"they concern nobody's access": `Initialize Activate ConfirmDate EraseResults Expire RecordAlerts RecordAudit TrimAudit SignAudit RecordUse RecordKeyUse RecordSignIn NoteSignIns ForgetImport ResealKeys PutDataKey ChangeProviderTokens NoteKeyWarnings
		AssignPosix RecordDelivery SuspendCacheLease PutAuthority PutAppCertificate RetireAppCertificate PutACME DeleteACME TakeLock ReleaseLock SettleNotices CancelEmailChange RenameFactor PutLook PutStream MoveStream DeleteStream
		DeleteOrganization DeleteSiteProfile PutFeedSource RecordFeed RecordSiteReport PutCenter StageFeed RecordExtensionCode`,
	"they change what is checked at each use, and end no session": `SetSettings ChangeSettings PutRole DeleteRole PutScope DeleteScope
		RotateSecret SetPosix AddKey WithdrawKey PutSAMLKey NoteLostPassword`,
	"they wrap RevokeAll: see TestStolenNodeOpensAndSignsNothing":    "BeginKeyReplacement InstallKeys ResealSecrets EndKeyReplacement",
	"they need a restore: see TestRestoreLetsNobodyBackIn":           "ListUndoneChanges SettleUndoneChanges",
	"it needs a directory: see TestDirectoryEndsEveryWayIn":          "FollowDirectory SetLeaverBrake NoteDirectoryFaults NoteSubgroups",
	"it needs a provider's account: see fsm.TestProviderSuspends":    "FollowProvider ConfirmSignIn InheritAccounts",
	"it needs an upgrade: see leader.TestAdoptsAuditedOrigins":       "AdoptAuditedOrigins",
	"they end SSH keys or all certificates: see TestSSH":             "RemoveSSHKey PutSSHAuthority",
	"it needs a stranger's account: see checkMailboxProofs":          "ConfirmEmail",
	"an invitation has no user yet: see fsm.TestInvitationEnds":      "RevokeInvitation",
	"it needs days to pass: see leader.TestDisablesInactiveAccounts": "DisableInactive",
	"they remove what is refused already: see fsm/review_test.go":    "ReviewSessions SignOutExpired",
	"it needs thousands of sessions: see fsm.TestProviderSignOut":    "ContinueSignOut ContinueOrganizationSignOut",

	"it needs an organization: see fsm.TestDisablingAnOrganizationSignsEverybodyOut": "PutOrganization",

	"they end credentials of sites: see internal/test/sites": "NoteDirectoryAnswer ChoosePasswordForSites EndSiteCredentials RestoreBlocks EndSiteReview NoteSentKeys TakeClientFromSite",

	"they act at a site: see fsm.TestWithdrawalsArrive, fsm.TestBlocks and internal/test/sites": "PutSite PutSiteProfile RetireSite BeginFeed AdvanceFeed BlockUser ExtendFeed DisableSiteAccount",
}

// TestTakingAccessAway crosses every way of taking access away with everything that a user can have outstanding.
func TestTakingAccessAway(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t, testcluster.WithProtocols)
	if _, err := e.Leader().Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: "saml-app", Name: "SAML", ClientType: "public",
		SignIn: api.SignIn{RedirectURIs: []string{testcluster.Callback}, FirstParty: new(true)}, SAML: new(api.SAML),
	}); err != nil {
		t.Fatal(err)
	}

	t.Run("mailbox proofs", func(t *testing.T) { checkMailboxProofs(t, e) })
	t.Run("changed addresses", func(t *testing.T) { checkChangedAddresses(t, e) })
	t.Run("new credentials", func(t *testing.T) { checkNewCredentials(t, e) })

	for _, w := range withdrawals {
		t.Run(w.name, func(t *testing.T) {
			h := newHolder(t, e, w)
			h.catchUp()
			w.do(h)

			for _, thing := range h.things {
				if thing.reach == knownDevice { // the logins from here on need what was given back
					h.catchUp()
				}
				if works := thing.works(); works == (w.ends&thing.reach != 0) {
					t.Errorf("%s works: %t", thing.name, works)
				}
			}
		})
	}

	t.Run("provider with many users", func(t *testing.T) { checkLargeSignOut(&holder{visitor: e.newVisitor(t, wayIn{})}) })
}

// checkLargeSignOut: the answer waits for a sign-out that takes several commands.
func checkLargeSignOut(h *holder) {
	batch, acme := &fsm.ImportBatch{Source: h.name, Cursor: "1", OnConflict: iam.ConflictFail}, h.acme().ID
	for n := range 501 {
		name, id := fmt.Sprint("colleague", n), iam.NewID()
		batch.Users = append(batch.Users, fsm.ImportedUser{
			User: iam.User{
				ID:           id,
				Username:     name,
				Email:        name + "@example.org",
				PasswordHash: iam.UnusableHash,
				Active:       true,
			},
			Hash:       make([]byte, sha256.Size),
			TellsLinks: true,
			Links:      []iam.Link{{User: id, Provider: acme, Subject: name}},
		})
	}

	h.propose(batch)
	h.upstream.verified(h.t, "newest")
	h.upstream.between(h.t, h.Cluster).Open(testcluster.Issuer + "/login").With("provider-acme").LogIn("newest").Shows(`id="nav-sign-out"`)
	h.must(h.Followers()[0].Operator().PatchProvider(h.t.Context(), "acme", api.ProviderSettings{Enabled: api.To(false)}))
	h.read(func(r *store.Reader) {
		newest, _ := r.UserByUsername("newest")
		if links := len(r.LinksTo(acme, 1000)); links <= len(batch.Users) || r.HasBrowsers(newest.ID, 1) {
			h.t.Errorf("the last of %d users is signed in: %t", links, r.HasBrowsers(newest.ID, 1))
		}
	})
}

func TestWithdrawalsAreComplete(t *testing.T) {
	testcluster.InParallel(t)
	declared := func(file, pattern string) [][]string {
		source, err := os.ReadFile(file)
		found := regexp.MustCompile(pattern).FindAllStringSubmatch(string(source), -1)
		if err != nil || len(found) == 0 {
			t.Fatalf("found nothing in %s: %v", file, err)
		}
		return found
	}

	exempt := strings.Fields(strings.Join(slices.Collect(maps.Values(commandsWithoutWithdrawal)), " "))
	for _, command := range declared("../../../../fsm/registry.go", `: +command\[(\w+)\]`) {
		if slices.Contains(exempt, command[1]) == slices.ContainsFunc(withdrawals, func(w withdrawal) bool { return w.command == command[1] }) {
			t.Errorf("%s must be in either withdrawals or commandsWithoutWithdrawal", command[1])
		}
	}

	for _, kind := range declared("../../../iam/factor.go", `(\w+) +FactorKind = (\d+)`) {
		if !slices.ContainsFunc(withdrawals, func(w withdrawal) bool { return strconv.Itoa(int(w.factor)) == kind[2] }) {
			t.Errorf("withdrawals has no row for %s", kind[1])
		}
	}
}
