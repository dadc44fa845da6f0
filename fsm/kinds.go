package fsm

// Kind numbers the commands in the log. The list is append-only: a number is never used again.
type Kind uint64

// The kinds.
const (
	kindInitialize    Kind = 1
	kindSetSettings   Kind = 2
	kindCreateUser    Kind = 3
	kindUpdateUser    Kind = 4
	kindDeleteUser    Kind = 5
	kindLockUser      Kind = 6
	kindPutRole       Kind = 7
	kindDeleteRole    Kind = 8
	kindPutScope      Kind = 9
	kindDeleteScope   Kind = 10
	kindCreateClient  Kind = 11
	kindUpdateClient  Kind = 12
	kindDeleteClient  Kind = 13
	kindStartSession  Kind = 14
	kindRotateSession Kind = 15
	kindEndSessions   Kind = 16
	kindRevokeToken   Kind = 17
	kindRevokeIssued  Kind = 18
	kindAddKey        Kind = 19
	kindExpire        Kind = 20
	kindRecordAudit   Kind = 21
	kindResealKeys    Kind = 22

	kindChangeSettings Kind = 23

	kindTrimAudit         Kind = 50
	kindSignAudit         Kind = 51
	kindChangePassword    Kind = 30
	kindSetPassword       Kind = 31
	kindIssueEmailToken   Kind = 32
	kindResetPassword     Kind = 33
	kindConfirmEmail      Kind = 34
	kindRequestEmail      Kind = 35
	kindChangeEmail       Kind = 36
	kindCancelEmailChange Kind = 37
	kindRotateSecret      Kind = 40
	kindRecordUse         Kind = 41

	kindLockDownUser   Kind = 60
	kindLockDownClient Kind = 61
	kindRevokeAll      Kind = 62

	kindImportBatch  Kind = 70
	kindForgetImport Kind = 73
	kindRedeemLegacy Kind = 71
	kindEndLegacy    Kind = 72

	kindPutACME     Kind = 80
	kindDeleteACME  Kind = 81
	kindTakeLock    Kind = 82
	kindReleaseLock Kind = 83

	kindActivate Kind = 90

	kindStartBrowser  Kind = 100
	kindProveBrowser  Kind = 101
	kindEndBrowsers   Kind = 102
	kindRedeemCode    Kind = 103
	kindPutConsent    Kind = 104
	kindEndConsent    Kind = 105
	kindSettleNotices Kind = 106

	kindAddFactor    Kind = 110
	kindRemoveFactor Kind = 111
	kindResetFactors Kind = 112
	kindPutDataKey   Kind = 113
	kindRenameFactor Kind = 114
	kindIssueCode    Kind = 115

	kindStartDevice  Kind = 120
	kindAnswerDevice Kind = 121

	kindPutLook Kind = 130

	kindOpenConsole Kind = 140

	kindWithdrawKey Kind = 150

	kindPutProvider    Kind = 160
	kindDeleteProvider Kind = 161
	kindLinkIdentity   Kind = 162
	kindUnlinkIdentity Kind = 163
	kindExcludeGuest   Kind = 235

	kindContinueSignOut Kind = 169

	kindPutStream    Kind = 170
	kindMoveStream   Kind = 171
	kindDeleteStream Kind = 172

	kindRememberDevice Kind = 210
	kindForgetDevices  Kind = 211
	kindPutSAMLKey     Kind = 180

	kindCreateAPIKey Kind = 270
	kindRevokeAPIKey Kind = 271
	kindRecordKeyUse Kind = 272

	kindRecordDelivery Kind = 320

	kindResumeAPIKeys Kind = 350

	kindRecordDeviceSignIn Kind = 480

	kindPutAuthority         Kind = 490
	kindPutAppCertificate    Kind = 491
	kindRetireAppCertificate Kind = 492

	kindAddSSHKey           Kind = 610
	kindRemoveSSHKey        Kind = 611
	kindPutSSHAuthority     Kind = 612
	kindIssueSSHCertificate Kind = 613

	kindSuspendCacheLease Kind = 460

	kindPutGroup      Kind = 220
	kindDeleteGroup   Kind = 221
	kindChangeMembers Kind = 222

	kindReviewSessions Kind = 223
	kindSignOutExpired Kind = 224

	kindIssueSetupLink   Kind = 230
	kindRevokeSetupLink  Kind = 231
	kindRedeemSetupLink  Kind = 232
	kindFinishSignInStep Kind = 233
	kindDisableInactive  Kind = 234

	kindRecordSignIn Kind = 330
	kindNoteSignIns  Kind = 780

	kindIssueOneTimeCode Kind = 400
	kindOffboardUser     Kind = 401

	kindCreateInvitation    Kind = 410
	kindRevokeInvitation    Kind = 411
	kindAcceptInvitation    Kind = 412
	kindRequestAccess       Kind = 413
	kindAnswerAccessRequest Kind = 414

	kindUseProxySession Kind = 250

	kindPutSite          Kind = 280
	kindRetireSite       Kind = 281
	kindPutFeedSource    Kind = 282
	kindRecordFeed       Kind = 283
	kindRecordSiteReport Kind = 284

	kindPutSiteProfile    Kind = 440
	kindDeleteSiteProfile Kind = 441

	kindFollowDirectory        Kind = 740
	kindSetLeaverBrake         Kind = 1180
	kindNoteLostPassword       Kind = 1500
	kindNoteDirectoryFaults    Kind = 1520
	kindNoteSubgroups          Kind = 1182
	kindAdoptAuditedOrigins    Kind = 1183
	kindNoteDirectoryAnswer    Kind = 430
	kindChoosePasswordForSites Kind = 431
	kindEndSiteCredentials     Kind = 432
	kindRestoreBlocks          Kind = 433
	kindEndSiteReview          Kind = 434
	kindNoteSentKeys           Kind = 435
	kindTakeClientFromSite     Kind = 436

	kindFollowProvider  Kind = 1610
	kindConfirmSignIn   Kind = 1611
	kindInheritAccounts Kind = 1612
	kindNoteKeyWarnings Kind = 1613

	kindChangeProviderTokens Kind = 1625

	kindPutOrganization             Kind = 1640
	kindDeleteOrganization          Kind = 1641
	kindContinueOrganizationSignOut Kind = 1642
	kindByAgent                     Kind = 1643 // no command, but a wrapper around one; see agentPayload

	kindConfirmDate Kind = 710

	kindRecordAlerts Kind = 1420

	kindListUndoneChanges   Kind = 1600
	kindSettleUndoneChanges Kind = 1601

	kindEraseResults Kind = 920

	kindSetPosix    Kind = 600
	kindAssignPosix Kind = 601

	kindBeginKeyReplacement Kind = 930
	kindInstallKeys         Kind = 931
	kindResealSecrets       Kind = 932
	kindEndKeyReplacement   Kind = 933

	kindPutCenter       Kind = 290
	kindStageFeed       Kind = 291
	kindBeginFeed       Kind = 292
	kindAdvanceFeed     Kind = 293
	kindBlockUser       Kind = 294
	kindIssueFactorCode Kind = 295

	kindExtendFeed          Kind = 450
	kindRecordExtensionCode Kind = 451
	kindDisableSiteAccount  Kind = 452
)
