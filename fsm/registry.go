package fsm

import "sync"

// registration describes one kind of command.
type registration struct {
	// build makes an empty command, for the decoder to fill.
	build func() Command
	// version is higher than OldestVersion for a new kind. An older node can't apply such a command, so the leader
	// keeps it out of the log until every member can.
	version uint64
	skips   optionalSteps
	fields  func() versionedTypes
}

func (r registration) skipping(steps optionalSteps) registration {
	r.skips = steps
	return r
}

func (r registration) since(version uint64) registration {
	r.version = version
	return r
}

// command registers the command C.
func command[C any, P interface {
	*C
	Command
}]() registration {
	return registration{
		build:   func() Command { return P(new(C)) },
		version: OldestVersion,
		fields:  sync.OnceValue(versionedFieldsOf[C]),
	}
}

// registry lists every kind of command.
var registry = map[Kind]registration{
	kindInitialize:    command[Initialize](),
	kindSetSettings:   command[SetSettings](),
	kindCreateUser:    command[CreateUser](),
	kindUpdateUser:    command[UpdateUser](),
	kindDeleteUser:    command[DeleteUser](),
	kindLockUser:      command[LockUser](),
	kindPutRole:       command[PutRole](),
	kindDeleteRole:    command[DeleteRole](),
	kindPutScope:      command[PutScope](),
	kindDeleteScope:   command[DeleteScope](),
	kindCreateClient:  command[CreateClient](),
	kindUpdateClient:  command[UpdateClient](),
	kindDeleteClient:  command[DeleteClient](),
	kindStartSession:  command[StartSession]().skipping(siteRules | followUps),
	kindRotateSession: command[RotateSession]().skipping(siteRules | followUps),
	kindEndSessions:   command[EndSessions](),
	kindRevokeToken:   command[RevokeToken]().skipping(siteRules | followUps),
	kindRevokeIssued:  command[RevokeIssued](),
	kindAddKey:        command[AddKey](),
	kindExpire:        command[Expire]().skipping(siteRules | followUps),
	kindRecordAudit:   command[RecordAudit]().skipping(siteRules | followUps),
	kindResealKeys:    command[ResealKeys](),

	kindChangeSettings: command[ChangeSettings](),

	kindTrimAudit: command[TrimAudit](),
	kindSignAudit: command[SignAudit](),

	kindChangePassword:  command[ChangePassword](),
	kindSetPassword:     command[SetPassword](),
	kindIssueEmailToken: command[IssueEmailToken](),
	kindResetPassword:   command[ResetPassword](),
	kindConfirmEmail:    command[ConfirmEmail](),
	kindRequestEmail:    command[RequestEmail](),
	kindChangeEmail:     command[ChangeEmail](),
	kindRotateSecret:    command[RotateSecret](),
	kindRecordUse:       command[RecordUse]().skipping(followUps),

	kindLockDownUser:   command[LockDownUser](),
	kindLockDownClient: command[LockDownClient](),
	kindRevokeAll:      command[RevokeAll](),

	kindImportBatch:  command[ImportBatch](),
	kindForgetImport: command[ForgetImport](),
	kindRedeemLegacy: command[RedeemLegacy](),
	kindEndLegacy:    command[EndLegacy](),

	kindPutACME:     command[PutACME](),
	kindDeleteACME:  command[DeleteACME](),
	kindTakeLock:    command[TakeLock](),
	kindReleaseLock: command[ReleaseLock](),

	kindActivate: command[Activate](),

	kindStartBrowser:  command[StartBrowser]().skipping(siteRules | followUps),
	kindProveBrowser:  command[ProveBrowser]().skipping(siteRules | followUps),
	kindEndBrowsers:   command[EndBrowsers](),
	kindRedeemCode:    command[RedeemCode]().skipping(siteRules | followUps),
	kindPutConsent:    command[PutConsent](),
	kindEndConsent:    command[EndConsent](),
	kindSettleNotices: command[SettleNotices](),

	kindAddFactor:    command[AddFactor](),
	kindRemoveFactor: command[RemoveFactor](),
	kindResetFactors: command[ResetFactors](),
	kindPutDataKey:   command[PutDataKey](),
	kindRenameFactor: command[RenameFactor](),
	kindIssueCode:    command[IssueCode](),

	kindStartDevice:  command[StartDevice](),
	kindAnswerDevice: command[AnswerDevice](),

	kindPutGroup:      command[PutGroup](),
	kindDeleteGroup:   command[DeleteGroup](),
	kindChangeMembers: command[ChangeMembers](),

	kindReviewSessions: command[ReviewSessions](),
	kindSignOutExpired: command[SignOutExpired](),

	kindPutLook: command[PutLook](),

	kindOpenConsole: command[OpenConsole](),

	kindUseProxySession: command[UseProxySession]().skipping(siteRules | followUps),
	kindWithdrawKey:     command[WithdrawKey](),

	kindPutProvider:    command[PutProvider](),
	kindDeleteProvider: command[DeleteProvider](),
	kindLinkIdentity:   command[LinkIdentity](),
	kindUnlinkIdentity: command[UnlinkIdentity](),
	kindExcludeGuest:   command[ExcludeGuest](),

	kindFollowProvider:  command[FollowProvider](),
	kindConfirmSignIn:   command[ConfirmSignIn](),
	kindInheritAccounts: command[InheritAccounts](),

	kindContinueSignOut: command[ContinueSignOut](),

	kindPutOrganization:             command[PutOrganization](),
	kindDeleteOrganization:          command[DeleteOrganization](),
	kindContinueOrganizationSignOut: command[ContinueOrganizationSignOut](),

	kindPutStream:    command[PutStream](),
	kindMoveStream:   command[MoveStream](),
	kindDeleteStream: command[DeleteStream](),

	kindRememberDevice: command[RememberDevice](),
	kindForgetDevices:  command[ForgetDevices](),
	kindPutSAMLKey:     command[PutSAMLKey](),

	kindCreateAPIKey: command[CreateAPIKey](),
	kindRevokeAPIKey: command[RevokeAPIKey](),
	kindRecordKeyUse: command[RecordKeyUse]().skipping(followUps),

	kindRecordDelivery: command[RecordDelivery](),

	kindResumeAPIKeys: command[ResumeAPIKeys](),

	kindRecordDeviceSignIn: command[RecordDeviceSignIn](),

	kindPutAuthority:         command[PutAuthority](),
	kindPutAppCertificate:    command[PutAppCertificate](),
	kindRetireAppCertificate: command[RetireAppCertificate](),

	kindAddSSHKey:           command[AddSSHKey](),
	kindRemoveSSHKey:        command[RemoveSSHKey](),
	kindPutSSHAuthority:     command[PutSSHAuthority](),
	kindIssueSSHCertificate: command[IssueSSHCertificate](),

	kindSuspendCacheLease: command[SuspendCacheLease](),

	kindIssueSetupLink:   command[IssueSetupLink](),
	kindRevokeSetupLink:  command[RevokeSetupLink](),
	kindRedeemSetupLink:  command[RedeemSetupLink](),
	kindFinishSignInStep: command[FinishSignInStep](),
	kindDisableInactive:  command[DisableInactive](),

	kindRecordSignIn: command[RecordSignIn]().skipping(followUps),
	kindNoteSignIns:  command[NoteSignIns]().skipping(followUps),

	kindIssueOneTimeCode: command[IssueOneTimeCode](),
	kindOffboardUser:     command[OffboardUser](),

	kindCreateInvitation:    command[CreateInvitation](),
	kindRevokeInvitation:    command[RevokeInvitation](),
	kindAcceptInvitation:    command[AcceptInvitation](),
	kindRequestAccess:       command[RequestAccess](),
	kindAnswerAccessRequest: command[AnswerAccessRequest](),

	kindPutSiteProfile:    command[PutSiteProfile](),
	kindDeleteSiteProfile: command[DeleteSiteProfile](),

	kindFollowDirectory:        command[FollowDirectory](),
	kindSetLeaverBrake:         command[SetLeaverBrake](),
	kindNoteLostPassword:       command[NoteLostPassword](),
	kindNoteDirectoryFaults:    command[NoteDirectoryFaults](),
	kindNoteSubgroups:          command[NoteSubgroups](),
	kindAdoptAuditedOrigins:    command[AdoptAuditedOrigins](),
	kindNoteDirectoryAnswer:    command[NoteDirectoryAnswer](),
	kindChoosePasswordForSites: command[ChoosePasswordForSites](),
	kindEndSiteCredentials:     command[EndSiteCredentials](),
	kindRestoreBlocks:          command[RestoreBlocks](),
	kindEndSiteReview:          command[EndSiteReview](),
	kindNoteSentKeys:           command[NoteSentKeys](),
	kindTakeClientFromSite:     command[TakeClientFromSite](),

	kindPutSite:          command[PutSite](),
	kindRetireSite:       command[RetireSite](),
	kindPutFeedSource:    command[PutFeedSource](),
	kindRecordFeed:       command[RecordFeed]().skipping(siteRules | followUps),
	kindRecordSiteReport: command[RecordSiteReport]().skipping(siteRules | followUps),
	kindPutCenter:        command[PutCenter](),
	kindStageFeed:        command[StageFeed]().skipping(siteRules | followUps),
	kindBeginFeed:        command[BeginFeed]().skipping(siteRules),
	kindAdvanceFeed:      command[AdvanceFeed]().skipping(siteRules),
	kindBlockUser:        command[BlockUser](),
	kindIssueFactorCode:  command[IssueFactorCode](),

	kindBeginKeyReplacement: command[BeginKeyReplacement](),
	kindInstallKeys:         command[InstallKeys](),
	kindResealSecrets:       command[ResealSecrets]().skipping(siteRules | followUps),
	kindEndKeyReplacement:   command[EndKeyReplacement](),

	kindConfirmDate: command[ConfirmDate](),

	kindRecordAlerts: command[RecordAlerts](),

	kindListUndoneChanges:   command[ListUndoneChanges](),
	kindSettleUndoneChanges: command[SettleUndoneChanges](),

	kindChangeProviderTokens: command[ChangeProviderTokens](),
	kindNoteKeyWarnings:      command[NoteKeyWarnings]().since(12),

	kindEraseResults: command[EraseResults](),

	kindSetPosix:    command[SetPosix](),
	kindAssignPosix: command[AssignPosix](),

	kindExtendFeed:          command[ExtendFeed](),
	kindRecordExtensionCode: command[RecordExtensionCode](),
	kindDisableSiteAccount:  command[DisableSiteAccount](),
}
