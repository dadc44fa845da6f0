package fsm

import (
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/iam"
)

// kinds draws the commands; those about sessions come more often. TestSitesHold adds those of sites.
var kinds = func() []Kind {
	all := slices.DeleteFunc(slices.Sorted(maps.Keys(registry)), func(kind Kind) bool { return hasOwnProperty(kind) })
	for range 9 {
		all = append(all, kindStartSession, kindRotateSession, kindRotateSession)
	}
	all = append(all, kindStartBrowser, kindStartBrowser, kindStartBrowser, kindProveBrowser, kindProveBrowser, kindRedeemCode, kindRedeemCode, kindRedeemCode, kindRedeemCode, kindOpenConsole, kindOpenConsole, kindStartDevice, kindAnswerDevice, kindAddFactor, kindRemoveFactor, kindAddFactor, kindRemoveFactor, kindRenameFactor, kindRequestEmail, kindChangeEmail, kindChangeEmail, kindIssueEmailToken, kindConfirmEmail, kindConfirmEmail)
	all = append(all, kindRememberDevice, kindRememberDevice, kindLinkIdentity, kindUnlinkIdentity, kindAnswerDevice, kindRedeemLegacy)
	all = append(all, kindStartDevice, kindAnswerDevice, kindAnswerDevice, kindRotateSession, kindRotateSession, kindRotateSession, kindRotateSession, kindPutStream)
	all = append(all, kindIssueEmailToken, kindIssueEmailToken, kindIssueEmailToken, kindResetPassword, kindResetPassword, kindResetPassword, kindConfirmEmail)
	all = append(all, kindImportBatch, kindImportBatch, kindImportBatch, kindRedeemLegacy, kindRedeemLegacy, kindDeleteRole, kindDeleteRole, kindDeleteScope, kindDeleteScope)
	all = append(all, kindIssueSetupLink, kindRedeemSetupLink, kindRedeemSetupLink, kindFinishSignInStep, kindFinishSignInStep)
	all = append(all, kindSignAudit, kindSignAudit, kindRotateSecret, kindRotateSecret, kindDeleteStream, kindDeleteStream)
	return append(all, kindCreateUser, kindUpdateUser, kindUpdateUser, kindCreateClient, kindUpdateClient)
}()

// sequels are accepted only soon after another kind, which chance alone brings about too rarely among so many.
var sequels = map[Kind]Kind{
	kindStartSession:    kindRotateSession,
	kindCreateAPIKey:    kindRevokeAPIKey,
	kindImportBatch:     kindForgetImport,
	kindPutStream:       kindMoveStream,
	kindIssueEmailToken: kindResetPassword,
	kindAddSSHKey:       kindRemoveSSHKey,
	kindLinkIdentity:    kindExcludeGuest,
	kindAddFactor:       kindRenameFactor,

	kindListUndoneChanges: kindSettleUndoneChanges,
}

// episodes end with a kind that needs several certain commands before it.
var episodes = map[Kind]func(user iam.ID, now iam.Time) []Command{
	kindConfirmSignIn: ownedEpisode,
	kindChangeEmail: func(user iam.ID, _ iam.Time) []Command {
		return []Command{
			&RequestEmail{User: user, Email: "moved@x", Digest: digest(92)},
			&ChangeEmail{User: user, Digest: digest(92), ByHolder: true},
		}
	},
	kindRedeemLegacy: func(user iam.ID, now iam.Time) []Command {
		old := iam.LegacySession{ID: id('l', 9), UserID: user, TokenHash: "token", IssuedAt: now, ExpiresAt: now.Add(time.Hour)}
		next := iam.Session{ID: id('s', 200), UserID: user, Family: digest(94), Refresh: digest(95), TokenID: "legacy", ExpiresAt: old.ExpiresAt}
		return []Command{
			&ImportBatch{Source: "sessions", Cursor: "a", OnConflict: iam.ConflictSkip, Sessions: []iam.LegacySession{old}},
			&RedeemLegacy{ID: old.ID, TokenHash: old.TokenHash, Session: next},
		}
	},
	kindPutConsent: func(user iam.ID, _ iam.Time) []Command {
		app := iam.Client{ID: id('c', 8), ClientID: "diary", Name: "Diary", Type: iam.Confidential, Active: true, SecretDigest: digest(93)}
		return []Command{&CreateClient{Client: app}, &PutConsent{User: user, Client: app.ID, Scopes: []string{iam.ScopeOpenID}}}
	},
	kindIssueOneTimeCode: func(user iam.ID, _ iam.Time) []Command {
		return []Command{&AddFactor{Factor: authenticator(user, 5)}, &IssueOneTimeCode{
			User:    user,
			Digest:  digest(16),
			Seconds: 60,
		}}
	},
	kindRecordDeviceSignIn: func(user iam.ID, _ iam.Time) []Command {
		nas := iam.Client{
			ID:           id('c', 9),
			ClientID:     "nas",
			Name:         "NAS",
			Type:         iam.Confidential,
			Active:       true,
			SecretDigest: digest(90),
			SignIn:       iam.SignIn{Protocol: iam.ProtocolLDAP},
		}
		password := iam.APIKey{ID: id('k', 10), Owner: user, ClientID: "nas", Name: "Phone", Digest: digest(91), Device: true}
		return []Command{&CreateClient{Client: nas}, &CreateAPIKey{
			Key:  password,
			Days: 1,
		}, &RecordDeviceSignIn{Password: password.ID}}
	},
}

// drawCommand draws any command, or now and then one that follows from the one before, which may be nil.
func drawCommand(t *rapid.T, h *hints, previous Command) Command {
	if len(h.queued) > 0 {
		next := h.queued[0]
		h.queued = h.queued[1:]
		return next
	}

	if previous != nil && between(t, "sequel", 0, 3) == 3 {
		if KindOf(previous) == kindRotateSession { // as from two tabs
			return previous
		}
		if kind, has := sequels[KindOf(previous)]; has {
			return generators[kind](t, h)
		}
	}

	kind := one(t, "kind", kinds)
	if episode, has := episodes[kind]; has && between(t, "episode", 0, 3) < 3 {
		h.queued = episode(h.latest(t, h.people, []iam.ID{ann, bob}), h.now)
		return drawCommand(t, h, previous)
	}
	return generators[kind](t, h)
}

func TestEveryKindIsGenerated(t *testing.T) {
	for kind, registered := range registry {
		if generators[kind] == nil {
			t.Errorf("kind %d, %T, has no generator", kind, registered.build())
		}
		if got := KindOf(registered.build()); got != kind {
			t.Errorf("%T is registered as kind %d and says it is %d", registered.build(), kind, got)
		}
	}

	if len(generators) != len(registry) {
		t.Errorf("%d generators for %d kinds", len(generators), len(registry))
	}
}
