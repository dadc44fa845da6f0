package fsm

import (
	"time"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/iam"
)

// generators has one for every kind of the registry; TestEveryKindIsGenerated proves it.
var generators = map[Kind]func(*rapid.T, *hints) Command{
	kindInitialize:  genInitialize,
	kindSetSettings: func(t *rapid.T, _ *hints) Command { return &SetSettings{Settings: genSettings(t)} },
	kindChangeSettings: func(t *rapid.T, _ *hints) Command {
		s := settings()
		s.AccessSeconds, s.DeviceDays = rapid.Int64Range(1, 86400).Draw(t, "seconds"), 30
		s.Passwords, s.Lockout = iam.PasswordRules{MinLength: 8, MaxLength: 128}, iam.LockoutRule{Attempts: 5, Minutes: 15}
		s.Accounts = genAccountRules(t)
		return &ChangeSettings{Settings: s, Was: one(t, "was", []uint64{0, 0, 0, 7})}
	},
	kindCreateUser:    func(t *rapid.T, h *hints) Command { return &CreateUser{User: h.holder(t, h.user(t))} },
	kindUpdateUser:    func(t *rapid.T, h *hints) Command { return &UpdateUser{User: h.holder(t, genUser(t))} },
	kindDeleteUser:    func(t *rapid.T, _ *hints) Command { return &DeleteUser{ID: genID(t, 'u', 3)} },
	kindLockUser:      genLockUser,
	kindPutRole:       genPutRole,
	kindDeleteRole:    func(t *rapid.T, h *hints) Command { return &DeleteRole{ID: h.latest(t, h.roles, own.roles)} },
	kindPutScope:      genPutScope,
	kindDeleteScope:   func(t *rapid.T, h *hints) Command { return &DeleteScope{ID: h.latest(t, h.scopes, own.scopes)} },
	kindCreateClient:  func(t *rapid.T, h *hints) Command { return &CreateClient{Client: h.client(t)} },
	kindUpdateClient:  func(t *rapid.T, h *hints) Command { return &UpdateClient{Client: h.client(t)} },
	kindDeleteClient:  func(t *rapid.T, _ *hints) Command { return &DeleteClient{ID: genID(t, 'c', 2)} },
	kindStartSession:  genStartSession,
	kindRotateSession: genRotateSession,
	kindEndSessions:   genEndSessions,
	kindRevokeToken: func(t *rapid.T, _ *hints) Command {
		return &RevokeToken{Jti: genJti(t), User: one(t, "user", []iam.ID{{}, ann})}
	},
	kindRevokeIssued:     genRevokeIssued,
	kindAddKey:           genAddKey,
	kindExpire:           func(t *rapid.T, _ *hints) Command { return &Expire{Most: between(t, "most", 1, 4)} },
	kindRecordAudit:      genRecordAudit,
	kindResealKeys:       genResealKeys,
	kindIssueSetupLink:   genIssueSetupLink,
	kindRevokeSetupLink:  genRevokeSetupLink,
	kindRedeemSetupLink:  genRedeemSetupLink,
	kindRecordDelivery:   genRecordDelivery,
	kindIssueOneTimeCode: genIssueOneTimeCode,
	kindOffboardUser:     genOffboardUser,
	kindFinishSignInStep: genFinishSignInStep,
	kindDisableInactive:  genDisableInactive,
	kindRecordSignIn:     genRecordSignIn,
	kindReviewSessions:   func(*rapid.T, *hints) Command { return &ReviewSessions{} },
	kindSignOutExpired:   func(*rapid.T, *hints) Command { return &SignOutExpired{} },

	kindCreateAPIKey:       genCreateAPIKey,
	kindRevokeAPIKey:       genRevokeAPIKey,
	kindRecordKeyUse:       genRecordKeyUse,
	kindResumeAPIKeys:      genResumeAPIKeys,
	kindNoteSignIns:        genNoteSignIns,
	kindRecordDeviceSignIn: func(_ *rapid.T, h *hints) Command { return &RecordDeviceSignIn{Password: h.apiKey.ID} },

	kindSuspendCacheLease: genSuspendCacheLease,

	kindUseProxySession: func(t *rapid.T, h *hints) Command {
		return &UseProxySession{Session: h.session(t).ID, ExpiresAt: h.now.Add(time.Hour)}
	},

	kindCreateInvitation:    genCreateInvitation,
	kindRevokeInvitation:    genRevokeInvitation,
	kindAcceptInvitation:    genAcceptInvitation,
	kindRequestAccess:       genRequestAccess,
	kindAnswerAccessRequest: genAnswerAccessRequest,

	kindPutSiteProfile:         genPutSiteProfile,
	kindDeleteSiteProfile:      genDeleteSiteProfile,
	kindPutSite:                genPutSite,
	kindRetireSite:             genRetireSite,
	kindPutFeedSource:          genPutFeedSource,
	kindRecordFeed:             genRecordFeed,
	kindRecordSiteReport:       genRecordSiteReport,
	kindNoteLostPassword:       genNoteLostPassword,
	kindNoteDirectoryFaults:    genNoteDirectoryFaults,
	kindNoteSubgroups:          genNoteSubgroups,
	kindAdoptAuditedOrigins:    genAdoptAuditedOrigins,
	kindSetLeaverBrake:         genSetLeaverBrake,
	kindFollowDirectory:        genFollowDirectory,
	kindNoteDirectoryAnswer:    genNoteDirectoryAnswer,
	kindChoosePasswordForSites: genChoosePasswordForSites,
	kindEndSiteCredentials:     genEndSiteCredentials,
	kindRestoreBlocks:          genRestoreBlocks,
	kindEndSiteReview:          genEndSiteReview,
	kindNoteSentKeys:           genNoteSentKeys,
	kindTakeClientFromSite:     genTakeClientFromSite,
	kindPutCenter:              genPutCenter,
	kindStageFeed:              genStageFeed,
	kindBeginFeed:              genBeginFeed,
	kindBlockUser:              genBlockUser,
	kindIssueFactorCode:        genIssueFactorCode,
	kindBeginKeyReplacement:    genBeginKeyReplacement,
	kindInstallKeys:            genInstallKeys,
	kindResealSecrets:          genResealSecrets,
	kindEndKeyReplacement:      genEndKeyReplacement,
	kindConfirmDate:            genConfirmDate,
	kindExtendFeed:             genExtendFeed,
	kindRecordExtensionCode:    genRecordExtensionCode,
	kindDisableSiteAccount:     genDisableSiteAccount,
	kindAdvanceFeed:            func(*rapid.T, *hints) Command { return &AdvanceFeed{} },

	kindTrimAudit:    genTrimAudit,
	kindEraseResults: genEraseResults,
	kindRecordAlerts: genRecordAlerts,
	kindSignAudit:    genSignAudit,

	kindChangePassword:    genChangePassword,
	kindSetPassword:       genSetPassword,
	kindIssueEmailToken:   genIssueTicket,
	kindResetPassword:     genResetPassword,
	kindConfirmEmail:      genConfirmEmail,
	kindCancelEmailChange: genCancelEmailChange,
	kindRequestEmail:      genRequestEmail,
	kindChangeEmail:       genChangeEmail,
	kindRotateSecret:      genRotateSecret,
	kindRecordUse:         genRecordUse,

	kindLockDownUser:   func(t *rapid.T, _ *hints) Command { return &LockDownUser{ID: genID(t, 'u', 3)} },
	kindLockDownClient: func(t *rapid.T, _ *hints) Command { return &LockDownClient{ID: genID(t, 'c', 2)} },
	kindRevokeAll:      genRaiseEpoch,

	kindImportBatch:  genImportBatch,
	kindForgetImport: genForgetImport,
	kindRedeemLegacy: genRedeemLegacy,
	kindEndLegacy:    genEndLegacy,

	kindPutACME:     genPutACME,
	kindDeleteACME:  func(t *rapid.T, _ *hints) Command { return &DeleteACME{Key: genACMEKey(t)} },
	kindTakeLock:    genTakeLock,
	kindReleaseLock: func(t *rapid.T, _ *hints) Command { return &ReleaseLock{Name: "l", Holder: genID(t, 'h', 2)} },

	kindActivate: func(*rapid.T, *hints) Command { return &Activate{Version: Version()} },

	kindStartBrowser: genStartBrowser,
	kindProveBrowser: genProveBrowser,
	kindEndBrowsers:  genEndBrowsers,
	kindRedeemCode:   genRedeemCode,
	kindOpenConsole:  genOpenConsole,
	kindWithdrawKey:  genWithdrawKey,
	kindPutConsent: func(t *rapid.T, _ *hints) Command {
		return &PutConsent{
			User:   genID(t, 'u', 3),
			Client: genID(t, 'c', 2),
			Scopes: one(t, "scopes", [][]string{nil, {"a"}, {"b", "c"}}),
		}
	},
	kindEndConsent: func(t *rapid.T, _ *hints) Command {
		return &EndConsent{User: genID(t, 'u', 3), Client: genID(t, 'c', 2)}
	},
	kindSettleNotices: genSettleNotices,
	kindAddFactor:     genAddFactor,
	kindRemoveFactor:  genRemoveFactor,
	kindRenameFactor:  genRenameFactor,
	kindIssueCode:     genIssueCode,
	kindResetFactors:  func(t *rapid.T, _ *hints) Command { return &ResetFactors{User: genID(t, 'u', 3)} },
	kindStartDevice:   genStartDevice,
	kindAnswerDevice:  genAnswerDevice,

	kindPutGroup:      genPutGroup,
	kindDeleteGroup:   func(t *rapid.T, _ *hints) Command { return &DeleteGroup{ID: genID(t, 'g', 3)} },
	kindChangeMembers: genChangeMembers,

	kindPutOrganization:    genPutOrganization,
	kindDeleteOrganization: func(t *rapid.T, _ *hints) Command { return &DeleteOrganization{ID: genID(t, 'o', 3)} },
	kindContinueOrganizationSignOut: func(t *rapid.T, _ *hints) Command {
		return &ContinueOrganizationSignOut{ID: genID(t, 'o', 3)}
	},

	kindPutStream:    genPutStream,
	kindMoveStream:   genMoveStream,
	kindDeleteStream: func(t *rapid.T, _ *hints) Command { return &DeleteStream{ID: genID(t, 'E', 2)} },

	kindRememberDevice: genRememberDevice,
	kindForgetDevices: func(t *rapid.T, _ *hints) Command {
		return &ForgetDevices{User: genID(t, 'u', 3), ID: one(t, "device", []iam.ID{{}, id('k', 1), id('k', 2)})}
	},
	kindPutProvider:         genPutProvider,
	kindSetPosix:            genSetPosix,
	kindAssignPosix:         func(*rapid.T, *hints) Command { return &AssignPosix{} },
	kindPutSAMLKey:          genPutSAMLKey,
	kindPutAuthority:        genPutAuthority,
	kindListUndoneChanges:   genListUndoneChanges,
	kindSettleUndoneChanges: genSettleUndoneChanges,

	kindPutAppCertificate:    genPutAppCertificate,
	kindRetireAppCertificate: genRetireAppCertificate,
	kindDeleteProvider:       genDeleteProvider,
	kindLinkIdentity:         genLinkIdentity,
	kindUnlinkIdentity:       genUnlinkIdentity,
	kindExcludeGuest:         genExcludeGuest,
	kindFollowProvider:       genFollowProvider,
	kindConfirmSignIn:        genConfirmSignIn,
	kindInheritAccounts:      genInheritAccounts,
	kindChangeProviderTokens: genChangeProviderTokens,
	kindNoteKeyWarnings:      genNoteKeyWarnings,
	kindAddSSHKey:            genAddSSHKey,
	kindRemoveSSHKey:         genRemoveSSHKey,
	kindPutSSHAuthority:      genPutSSHAuthority,
	kindIssueSSHCertificate:  genIssueSSHCertificate,
	kindContinueSignOut:      func(t *rapid.T, _ *hints) Command { return &ContinueSignOut{Provider: genID(t, 'I', 2)} },
	kindPutLook: func(t *rapid.T, _ *hints) Command {
		return &PutLook{Look: iam.Look{
			Client: genID(t, 'c', 2),
			Colour: one(t, "colour", []string{"", "#284ea7", "#ffffff"}),
		}}
	},
	kindPutDataKey: func(t *rapid.T, _ *hints) Command {
		return &PutDataKey{
			Key: iam.DataKey{Name: "k", Sealed: digest(between(t, "key", 1, 3))},
			Was: digest(between(t, "was", 1, 3)),
		}
	},
}
