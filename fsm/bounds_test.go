package fsm

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// How many rows one command may change, whatever the state holds. A transaction lies in memory as a whole, on every node:
// one without a bound can end a cluster for good, since each start applies it again.
const (
	maxChanges       = 2100
	maxChangesImport = 15_000 // of 1,500 rows
)

const (
	crowd = 1500 // of everything that there is much of
	each  = 4    // sessions of each user
)

// nth is id for more than a byte can count.
func nth(kind byte, n int) iam.ID { return iam.ID{0: kind, 14: byte(n >> 8), 15: byte(n)} }

// crowded returns a state in which there is much of everything: bob, the client app, the role r5 and the scope p5 are
// what many rows lead to.
func crowded(t *testing.T) *machine {
	t.Helper()
	skipInQuickRun(t, "writes thousands of rows")

	m := peopled(t)
	m.do(&PutRole{Role: iam.Role{ID: id('r', 5), Name: "crew"}})
	m.do(&PutRole{Role: iam.Role{ID: id('r', 6), Name: "nobody"}})
	m.do(&PutScope{Scope: iam.Scope{ID: id('p', 5), Name: "read:much"}})
	m.do(&PutScope{Scope: iam.Scope{ID: id('p', 6), Name: "read:nothing"}})
	m.do(issue(iam.ResetPassword, 7))
	m.do(issue(iam.VerifyEmail, 8))
	m.do(&CreateAPIKey{Key: iam.APIKey{ID: id('k', 1), Owner: bob, Name: "script", Digest: digest(70)}, Days: 1})
	m.do(&CreateClient{Client: iam.Client{
		ID:           id('c', 99),
		ClientID:     "nas",
		Name:         "NAS",
		Type:         iam.Confidential,
		Active:       true,
		SecretDigest: digest(72),
		SignIn:       iam.SignIn{Protocol: iam.ProtocolLDAP},
	}})

	m.do(&CreateAPIKey{
		Key:  iam.APIKey{ID: id('k', 3), Owner: bob, ClientID: "nas", Name: "Phone", Digest: digest(73), Device: true},
		Days: 1,
	})

	m.do(&IssueSetupLink{User: bob, Digest: digest(13), Seconds: 86400})
	m.do(&RequestEmail{User: bob, Email: "new@example.org", Digest: digest(10)})
	m.do(&TakeLock{Name: "l", Holder: id('h', 1), Seconds: 9})
	m.do(&AddKey{Key: iam.Key{ID: "first", Algorithm: "ES256", Sealed: []byte{1}, SignFrom: m.now}})
	pages := program(1, "app")
	pages.RedirectURIs, pages.BackchannelURI = []string{"https://app.example/cb"}, "https://app.example/out"
	m.do(&UpdateClient{Client: pages})
	m.do(login(m, ann, 1))
	m.do(waiting(1, 1))
	m.do(putSSHAuthority(1, iam.ID{}))
	m.do(&CreateClient{Client: linuxHosts()})
	end := m.now.Add(time.Hour)
	session := func(tx *store.Tx, kind byte, n int, user iam.ID) {
		tx.PutSession(iam.Session{
			ID:        nth(kind, n),
			UserID:    user,
			ClientID:  "app",
			Family:    digest(n),
			Refresh:   digest(n),
			ExpiresAt: end,
			Index:     m.index,
		})
	}
	if _, err := m.store.Update(func(tx *store.Tx) error {
		for n := range crowd {
			user := iam.User{ID: nth('U', n), Username: fmt.Sprint("u", n), Email: fmt.Sprint("u", n, "@x"), Active: true, Roles: []iam.ID{id('r', 5)}}
			tx.PutUser(user)
			tx.PutImported(iam.Imported{Kind: iam.ImportUser, ID: user.ID, Source: "s1"})

			for i := range each {
				session(tx, 'S', each*n+i, user.ID)
			}

			session(tx, 'B', n, bob)
			tx.PutLegacySession(iam.LegacySession{ID: nth('L', n), UserID: bob, TokenHash: "token", ExpiresAt: end})
			tx.PutRevocation(iam.Revocation{Kind: iam.RevokedToken, Subject: fmt.Sprint(n), ExpiresAt: 1})
			tx.PutOutcome(store.Outcome{RequestID: nth('O', n), ExpiresAt: 1})
			tx.AppendAudit(iam.AuditEntry{At: m.now, Type: "x"})
		}

		told := make([]iam.ID, maxRemembered)
		for n := range told {
			told[n] = nth('D', n)
			tx.PutClient(iam.Client{ID: told[n], ClientID: fmt.Sprint("told-", n), Active: true, SignIn: iam.SignIn{BackchannelURI: "https://app.example/out"}})
		}

		for n := range MaxBrowsers { // of which most are over, with as many sessions as a user can have
			b := iam.Browser{ID: nth('W', n), UserID: ann, Secret: digest(n), IdleSeconds: 60, EndsAt: m.now - 1, ExpiresAt: m.now - 1, Index: m.index, Clients: told}
			if n == 1 {
				b.EndsAt, b.ExpiresAt = end, end
			}

			tx.PutBrowser(b)
			b.ID, b.UserID, b.Steps = nth('V', n), bob, iam.StepPassword
			tx.PutBrowser(b)
		}

		for n := range MaxSessions - 2 {
			tx.PutSession(iam.Session{ID: nth('T', n), UserID: ann, ClientID: "app", Browser: nth('W', n%MaxBrowsers), Family: digest(n), Refresh: digest(n), ProxyCookie: digest(n), ExpiresAt: end, Index: m.index})
		}

		for n := range iam.MaxFactors - 1 {
			tx.PutFactor(authenticator(nth('U', 1), n))
		}

		for n := range crowd {
			tx.PutLogoutNotice(iam.LogoutNotice{Client: id('c', 1), SID: nth('N', n), Since: m.now, Next: m.now})
			tx.PutConsent(iam.Consent{User: bob, Client: nth('C', n), ExpiresAt: end})
		}

		for n := range iam.MaxStreams - 1 {
			tx.PutStream(hook(n))
		}

		for n := range iam.MaxKnownDevices {
			tx.PutKnownDevice(iam.KnownDevice{User: ann, ID: nth('K', n), Secret: digest(n), ExpiresAt: end})
			tx.PutKnownDevice(iam.KnownDevice{User: bob, ID: nth('K', n), Secret: digest(n), ExpiresAt: end})
		}

		whole, _ := tx.Settings()
		whole.DeviceDays = 30
		tx.PutSettings(whole)
		tx.PutProvider(provider(1, "google"))

		for n := range crowd {
			tx.PutLink(iam.Link{User: nth('U', n), Provider: id('I', 1), Subject: fmt.Sprint(n)})
		}

		for n := range maxACMEItems {
			tx.PutACMEItem(iam.ACMEItem{Key: fmt.Sprint("a/", n), Sealed: []byte{1}})
		}

		for n := range iam.MaxSAMLKeys {
			tx.PutSAMLKey(iam.SAMLKey{ID: id('x', n+1), SignFrom: iam.Time(n + 1)})
		}

		tx.PutDeviceRequest(iam.DeviceRequest{ID: id('q', 20), UserCode: digest(20), ClientID: "servers", ExpiresAt: end, User: ann, Browser: nth('W', 1), Index: m.index})
		crowdGroups(tx)
		tx.PutPosixState(iam.PosixState{Assigns: true, UsersPending: true})

		for n := range iam.MaxSSHKeys {
			tx.PutSSHKey(sshKey(bob, n+1))
		}

		crowdInvitations(tx, end)
		tx.PutImport(iam.Import{Source: "s1", Cursor: "c"})
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return m
}

// heaviest are the commands of each kind that have the most to do in a crowded state.
func heaviest(t *testing.T, m *machine) map[Kind]Command {
	t.Helper()
	var first, last uint64
	signed := func(sequence uint64, removed bool) iam.AuditCheckpoint {
		c := iam.AuditCheckpoint{
			Sequence:  sequence,
			At:        m.now,
			Removed:   removed,
			Key:       make([]byte, ed25519.PublicKeySize),
			Signature: make([]byte, ed25519.SignatureSize),
		}
		m.view(func(r *store.Reader) {
			e, _ := r.AuditEntry(sequence)
			c.Hash = e.Hash
		})
		return c
	}
	m.view(func(r *store.Reader) { first, last = r.AuditRange() })
	off := person(2, "bob", roleUser)
	off.Active = false
	app := program(1, "app")
	app.Active = false
	change := NewPassword{Hash: "new", OldHash: "hash"}
	key := iam.Key{ID: "k", Algorithm: "ES256", Sealed: []byte{1}, SignFrom: m.now}
	rules := settings()
	rules.Passwords, rules.Lockout = iam.PasswordRules{
		MinLength: 8,
		MaxLength: 128,
	}, iam.LockoutRule{
		Attempts: 5,
		Minutes:  15,
	}
	gone := make([]ImportedKey, crowd)
	for n := range gone {
		gone[n] = ImportedKey{iam.ImportUser, nth('U', n)}
	}
	var out []iam.LogoutNotice
	m.view(func(r *store.Reader) { out = r.DueNotices(id('c', 1), m.now+1, MaxNotices) })
	return map[Kind]Command{
		kindInitialize:        initialize(),
		kindSetSettings:       &SetSettings{Settings: settings()},
		kindChangeSettings:    &ChangeSettings{Settings: rules},
		kindCreateUser:        &CreateUser{User: person(3, "eve", roleUser)},
		kindUpdateUser:        &UpdateUser{User: off},
		kindDeleteUser:        &DeleteUser{ID: bob},
		kindLockUser:          &LockUser{ID: bob, Until: m.now},
		kindLockDownUser:      &LockDownUser{ID: bob},
		kindPutRole:           &PutRole{Role: iam.Role{ID: id('r', 5), Name: "crew"}},
		kindDeleteRole:        &DeleteRole{ID: id('r', 6)},
		kindPutScope:          &PutScope{Scope: iam.Scope{ID: id('p', 5), Name: "read:much"}},
		kindDeleteScope:       &DeleteScope{ID: id('p', 6)},
		kindCreateClient:      &CreateClient{Client: program(2, "tool")},
		kindUpdateClient:      &UpdateClient{Client: app},
		kindDeleteClient:      &DeleteClient{ID: id('c', 1)},
		kindRotateSecret:      &RotateSecret{ID: id('c', 1), Digest: digest(1)},
		kindRecordUse:         &RecordUse{Uses: []Use{{ID: id('c', 1), Requests: 1}}},
		kindLockDownClient:    &LockDownClient{ID: id('c', 1)},
		kindStartSession:      login(m, bob, 2),
		kindRotateSession:     rotate(m, 1, 0),
		kindEndSessions:       &EndSessions{User: bob},
		kindRevokeToken:       &RevokeToken{Jti: "j"},
		kindRevokeIssued:      &RevokeIssued{Client: "app"},
		kindAddKey:            &AddKey{Key: key, RevokeOthers: true},
		kindResealKeys:        &ResealKeys{},
		kindRevokeAll:         &RevokeAll{Reason: "r", Key: key},
		kindExpire:            &Expire{Most: 10_000},
		kindRecordAudit:       &RecordAudit{Entries: make([]iam.AuditEntry, 1000)},
		kindTrimAudit:         &TrimAudit{Checkpoint: signed(first+MaxTrim-1, true)},
		kindSignAudit:         &SignAudit{Checkpoints: []iam.AuditCheckpoint{signed(last, false)}},
		kindChangePassword:    &ChangePassword{ID: bob, New: change},
		kindSetPassword:       &SetPassword{ID: bob, New: change},
		kindIssueEmailToken:   issue(iam.ResetPassword, 9),
		kindResetPassword:     &ResetPassword{User: bob, Digest: digest(7), New: change},
		kindConfirmEmail:      &ConfirmEmail{User: bob, Digest: digest(8)},
		kindCancelEmailChange: &CancelEmailChange{User: bob},
		kindRequestEmail:      &RequestEmail{User: bob, Email: "other@example.org", Digest: digest(11)},
		kindChangeEmail:       &ChangeEmail{User: bob, Digest: digest(10)},
		kindImportBatch:       &ImportBatch{Source: "s1", After: "c", Cursor: "d", OnConflict: iam.ConflictSkip, Deleted: gone},
		kindForgetImport:      &ForgetImport{Source: "s1"},
		kindRedeemLegacy:      &RedeemLegacy{ID: nth('L', 1), TokenHash: "token", Session: login(m, bob, 3).Session},
		kindEndLegacy:         &EndLegacy{User: bob},
		kindPutACME:           &PutACME{Key: "a/1", Sealed: []byte{2}},
		kindDeleteACME:        &DeleteACME{Key: "a"},
		kindTakeLock:          &TakeLock{Name: "l", Holder: id('h', 1), Seconds: 9},
		kindReleaseLock:       &ReleaseLock{Name: "l", Holder: id('h', 1)},
		kindConfirmDate:       &ConfirmDate{Day: m.now},

		kindEraseResults: heaviestEraseResults(m),
		kindRecordAlerts: heaviestRecordAlerts(),
		kindActivate:     &Activate{Version: Version()},

		kindStartBrowser:  signIn(m, bob, 90),
		kindProveBrowser:  &ProveBrowser{ID: nth('W', 1), Secret: digest(1), Next: digest(2), Proofs: password()},
		kindEndBrowsers:   &EndBrowsers{Expired: 10_000},
		kindRedeemCode:    exchange(m, nth('W', 1), ann, 91),
		kindPutConsent:    &PutConsent{User: bob, Client: id('c', 1)},
		kindEndConsent:    &EndConsent{User: bob, Client: id('c', 1)},
		kindSettleNotices: &SettleNotices{Done: out},
		kindAddFactor:     &AddFactor{Factor: authenticator(nth('U', 1), 99)},
		kindRemoveFactor:  &RemoveFactor{User: nth('U', 1), ID: id('f', 1)},
		kindResetFactors:  &ResetFactors{User: nth('U', 1)},
		kindRenameFactor:  &RenameFactor{User: nth('U', 1), ID: id('f', 1), Name: "Phone"},
		kindIssueCode:     &IssueCode{Purpose: iam.SMSCode, User: bob, To: "+4915112345678", Digest: digest(12)},
		kindRememberDevice: &RememberDevice{
			Device:  iam.KnownDevice{User: ann, ID: nth('K', 99), Secret: digest(1)},
			Browser: nth('W', 1),
		},
		kindForgetDevices:        &ForgetDevices{User: ann},
		kindPutDataKey:           &PutDataKey{Key: iam.DataKey{Name: "k", Sealed: digest(1)}},
		kindPutProvider:          &PutProvider{Provider: provider(2, "github")},
		kindDeleteProvider:       &DeleteProvider{ID: id('I', 1)},
		kindLinkIdentity:         &LinkIdentity{Link: iam.Link{User: ann, Provider: id('I', 1), Subject: "ann"}},
		kindUnlinkIdentity:       &UnlinkIdentity{User: nth('U', 1), Provider: id('I', 1)},
		kindExcludeGuest:         &ExcludeGuest{User: nth('U', 1), Provider: id('I', 1), Subject: "1"},
		kindFollowProvider:       &FollowProvider{Provider: id('I', 1), Answers: []ProviderAnswer{{nth('U', 1), "1", Refused}}},
		kindConfirmSignIn:        &ConfirmSignIn{Link: iam.Link{User: nth('U', 1), Provider: id('I', 1), Subject: "1"}},
		kindInheritAccounts:      &InheritAccounts{Provider: id('I', 1)},
		kindChangeProviderTokens: heaviestTokenChanges(),
		kindNoteKeyWarnings:      &NoteKeyWarnings{Users: slices.Repeat([]iam.ID{nth('U', 1)}, MaxKeyWarnings)},
		kindContinueSignOut:      &ContinueSignOut{Provider: id('I', 1)},
		kindSetPosix:             &SetPosix{Owner: bob, Choice: iam.PosixChoice{Name: "robert", Number: 5000}},
		kindAssignPosix:          &AssignPosix{},
		kindPutSAMLKey:           samlKey(m, 9, 0),
		kindPutAuthority:         putAuthority(1, iam.ID{}),
		kindPutAppCertificate:    appCertificate(iam.MaxAppCertificates, m.now, "a.ship.example"),
		kindRetireAppCertificate: &RetireAppCertificate{ID: nth('A', 0)},
		kindPutLook:              &PutLook{Look: iam.Look{Client: id('c', 1), Colour: "#284ea7"}},

		kindPutStream:    &PutStream{Stream: hook(iam.MaxStreams)},
		kindMoveStream:   &MoveStream{ID: hook(1).ID},
		kindDeleteStream: &DeleteStream{ID: hook(1).ID},

		kindIssueOneTimeCode: &IssueOneTimeCode{User: nth('U', 1), Digest: digest(16), Seconds: 60},
		kindOffboardUser:     &OffboardUser{ID: bob},
		kindIssueSetupLink:   &IssueSetupLink{User: bob, Digest: digest(14), Seconds: 60},
		kindRevokeSetupLink:  &RevokeSetupLink{User: bob},
		kindRecordDelivery: &RecordDelivery{
			User:     bob,
			Purpose:  iam.SetupLink,
			Digest:   digest(14),
			Delivery: iam.Delivery{State: iam.DeliveryFailed, Problem: iam.MailRefused},
		},
		kindRedeemSetupLink:  &RedeemSetupLink{User: bob, Digest: digest(13), Password: &change},
		kindFinishSignInStep: &FinishSignInStep{User: bob, Browser: nth('V', 1), Password: &change},
		kindDisableInactive:  &DisableInactive{User: bob},
		kindNoteSignIns:      manySignIns(),
		kindRecordSignIn:     &RecordSignIn{User: bob, Proofs: []Proof{{Method: ByPassword, Hash: "hash"}}},

		kindPutGroup:       changedGroup(m, id('g', 2), func(g *iam.Group) { g.Parents = nil }),
		kindDeleteGroup:    &DeleteGroup{ID: id('g', 2)},
		kindChangeMembers:  crowdLeaves(),
		kindReviewSessions: &ReviewSessions{},
		kindSignOutExpired: &SignOutExpired{}, // see TestReviewIsBounded and TestExpiryIsBounded

		kindCreateAPIKey: &CreateAPIKey{
			Key:  iam.APIKey{ID: id('k', 2), Owner: bob, Name: "script", Digest: digest(71)},
			Days: 1,
		},
		kindRecordDeviceSignIn: &RecordDeviceSignIn{Password: id('k', 3)},
		kindResumeAPIKeys:      &ResumeAPIKeys{IDs: []iam.ID{id('k', 1)}},

		kindPutOrganization: &PutOrganization{
			Organization: iam.Organization{ID: acmeID, Name: "acme", Disabled: true},
			IfVersion:    1,
		},
		kindContinueOrganizationSignOut: &ContinueOrganizationSignOut{ID: acmeID},
		kindDeleteOrganization:          &DeleteOrganization{ID: boltID},

		kindListUndoneChanges:   heaviestUndone(),
		kindSettleUndoneChanges: heaviestSettlement(),

		kindAddSSHKey:           &AddSSHKey{Key: sshKey(ann, 1), Caller: nth('W', 1)},
		kindRemoveSSHKey:        &RemoveSSHKey{User: bob, ID: id('y', 1)},
		kindPutSSHAuthority:     putSSHAuthority(2, id('x', 1)),
		kindIssueSSHCertificate: sshLogin(ann, nth('W', 1), 20)[2],

		kindSuspendCacheLease: &SuspendCacheLease{ID: id('c', 1)},
		kindRevokeAPIKey:      &RevokeAPIKey{Owner: bob, ID: id('k', 1)},
		kindRecordKeyUse:      &RecordKeyUse{Uses: []Use{{ID: id('k', 1), Last: 1}}},

		kindCreateInvitation:    invite(2, iam.ID{}, 1, id('g', 1)),
		kindRevokeInvitation:    &RevokeInvitation{ID: id('v', 1)},
		kindAcceptInvitation:    &AcceptInvitation{Digest: invitationLink(1), User: bob},
		kindRequestAccess:       askFor(2, ann, nth('G', 0)),
		kindAnswerAccessRequest: &AnswerAccessRequest{ID: id('a', 1), Answer: ApproveRequest},

		kindBeginKeyReplacement: &BeginKeyReplacement{},
		kindInstallKeys:         m.nextKeys(1),
		kindResealSecrets:       resealSAML(digest(1), digest(2)),
		kindEndKeyReplacement:   &EndKeyReplacement{Run: 1, Cancel: true},

		kindWithdrawKey: &WithdrawKey{ID: "first", Next: key},
		kindOpenConsole: console(m, ann, nth('W', 1), digest(1), 92),

		kindUseProxySession: &UseProxySession{Session: nth('T', 1), ExpiresAt: m.now + 1},

		kindStartDevice:  waiting(2, 2),
		kindAnswerDevice: &AnswerDevice{ID: id('q', 1), User: ann, Browser: nth('W', 1), Allow: true},

		kindPutSiteProfile:    &PutSiteProfile{Profile: profileRow(1)},
		kindDeleteSiteProfile: &DeleteSiteProfile{ID: profileRow(0).ID},
		kindPutSite:           &PutSite{Site: siteRow(1, "boat")},
		kindRetireSite:        &RetireSite{ID: theSite},
		kindPutFeedSource:     feedSource(),
		kindRecordFeed:        crowdIsSent(),
		kindRecordSiteReport:  fullestReport(),
		kindPutCenter:         &PutCenter{},
		kindStageFeed:         &StageFeed{Upload: id('z', 1)},
		kindBeginFeed:         changedFeed(m, func(c *BeginFeed) { c.SharesPasskeys = false }),
		kindAdvanceFeed:       &AdvanceFeed{}, // see feedStepsAreBounded
		kindBlockUser:         &BlockUser{User: bob},
		kindIssueFactorCode:   &IssueFactorCode{User: nth('U', 2), Digest: digest(15)},

		kindExtendFeed:          &ExtendFeed{CodeIssuedAt: m.now, CodeSeconds: 3600},
		kindRecordExtensionCode: &RecordExtensionCode{Site: theSite, Seconds: 3600},
		kindDisableSiteAccount:  &DisableSiteAccount{Site: theSite, Account: id('l', 2)},
	}
}

// TestNoCommandIsUnbounded applies each kind of command to a state in which there is much of everything.
func TestNoCommandIsUnbounded(t *testing.T) {
	m := crowded(t)
	commands := withSitePeople(heaviest(t, m))
	for kind := range registry {
		cmd, there := commands[kind]
		if !there {
			t.Errorf("kind %d, %T, is not tried: add the one to heaviest that has the most to do", kind, registry[kind].build())
			continue
		}
		if err := cmd.Validate(); err != nil {
			t.Errorf("%T: %v", cmd, err)
		}

		undo := errors.New("undo")
		err := m.store.DryRun(func(tx *store.Tx) error {
			if kind == kindPutAppCertificate || kind == kindRetireAppCertificate {
				prepareAppCertificates(tx)
			}

			if kind == kindSettleUndoneChanges {
				_, _ = heaviestUndone().apply(tx, Meta{Index: m.index + 1, At: m.now, Version: version})
			}

			if slices.Contains(organizationKinds, kind) {
				crowdOrganizations(tx, kind)
			}

			most := maxChanges
			if kind == kindImportBatch {
				most = maxChangesImport
			}

			prepareSites(tx, kind)
			prepareReplacement(tx)
			begun := tx.Changed()
			_, err := cmd.apply(tx, Meta{Index: m.index + 1, At: m.now, Version: version})
			if err != nil && kind != kindInitialize {
				t.Errorf("%T is refused: %v", cmd, err)
			}

			if n := tx.Changed() - begun; n > most {
				t.Errorf("%T changes %d rows", cmd, n)
			}
			return undo
		})
		if !errors.Is(err, undo) {
			t.Error(err)
		}
	}

	feedStepsAreBounded(t, m)
}

// TestEndedAtOnce: whatever ends many sessions ends all of them for every reader at once, and their rows are gone after
// some steps, each of which is short.
func TestEndedAtOnce(t *testing.T) {
	all := crowd*(each+1) + 1 + MaxSessions - 2
	full := crowded(t)
	for name, c := range map[string]struct {
		cmd  Command
		left int // sessions that stay
	}{
		"epoch":             {&RevokeAll{Reason: "r"}, 0},
		"client deleted":    {&DeleteClient{ID: id('c', 1)}, 1},
		"client lock-down":  {&LockDownClient{ID: id('c', 1)}, 1},
		"client revoked":    {&RevokeIssued{Client: "app"}, 1},
		"client restricted": {&UpdateClient{Client: program(1, "app")}, 1}, // it had a redirect URI
		"user deleted":      {&DeleteUser{ID: bob}, all - crowd},
		"user lock-down":    {&LockDownUser{ID: bob}, all - crowd},
	} {
		t.Run(name, func(t *testing.T) {
			m := full.copy(t)
			m.do(c.cmd)
			look := func() {
				t.Helper()
				m.view(func(r *store.Reader) {
					if n := r.SessionCount(); n != c.left {
						t.Errorf("%d sessions count, want %d", n, c.left)
					}
					if n := len(r.SessionsOf(bob, 10)); n != 0 {
						t.Errorf("bob has %d sessions", n)
					}

					_, one := r.Session(nth('B', crowd-1))
					if legacy := r.LegacySessionsOf(bob, crowd); one || len(legacy) > 0 != (name[:4] == "clie") {
						t.Errorf("a session of bob's: %t, and %d tokens of another system", one, len(legacy))
					}
				})
			}

			look()

			for sweeping := true; sweeping; {
				m.changes = nil
				m.do(&Expire{Most: 10_000})
				if len(m.changes) > maxChanges {
					t.Fatalf("one step changes %d rows", len(m.changes))
				}
				m.view(func(r *store.Reader) { _, sweeping = r.Sweep() })
			}

			look()
			if rows := int(m.meta().Rows["sessions"]); rows != c.left {
				t.Errorf("%d rows of sessions are left, want %d", rows, c.left)
			}
		})
	}
}
