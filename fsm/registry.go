package fsm

import (
	"reflect"
	"sync"
)

// registration describes one kind of command.
type registration struct {
	// build makes an empty command, for the decoder to fill.
	build func() Command
	// version is higher than OldestVersion for a new kind. An older node can't apply such a command, so the leader
	// keeps it out of the log until every member can.
	version uint64
	skips   optionalSteps
	revokes bool // always; see Revokes
	fields  func() versionedTypes
}

func (r registration) skipping(steps optionalSteps) registration {
	r.skips = steps
	return r
}

func (r registration) revoking() registration {
	r.revokes = true
	return r
}

func (r registration) since(version uint64) registration { //nolint:unused // until this release adds a command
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

// kindsByType has the number of each type in the registry.
var kindsByType = func() map[reflect.Type]Kind {
	byType := make(map[reflect.Type]Kind, len(registry))
	for kind, registered := range registry {
		byType[reflect.TypeOf(registered.build())] = kind
	}
	return byType
}()

// KindOf returns the command's number in the log.
func KindOf(cmd Command) Kind { return kindsByType[reflect.TypeOf(cmd)] }

// sometimesRevoking is a command whose fields decide whether it revokes.
type sometimesRevoking interface{ Revokes() bool }

// Revokes tells whether the command removes access that an existing token may grant. If so, success must not be
// reported before the other nodes know of the change.
func Revokes(cmd Command) bool {
	if c, ok := cmd.(sometimesRevoking); ok {
		return c.Revokes()
	}
	return registry[KindOf(cmd)].revokes
}

// registry lists every kind of command. A comment says why a command revokes or not, where that is not obvious.
var registry = map[Kind]registration{
	kindInitialize:  command[Initialize](),
	kindSetSettings: command[SetSettings](),
	kindCreateUser:  command[CreateUser](),
	// Whether something is taken away is known only where it is applied.
	kindUpdateUser: command[UpdateUser]().revoking(),
	kindDeleteUser: command[DeleteUser]().revoking(),
	kindLockUser:   command[LockUser](),
	// If the role loses a scope, permission checks must stop reporting it. Only new tokens reflect the change.
	kindPutRole:      command[PutRole]().revoking(),
	kindDeleteRole:   command[DeleteRole]().revoking(),
	kindPutScope:     command[PutScope](),
	kindDeleteScope:  command[DeleteScope]().revoking(),
	kindCreateClient: command[CreateClient](),
	// Whether something is taken away is known only where it is applied.
	kindUpdateClient: command[UpdateClient]().revoking(),
	kindDeleteClient: command[DeleteClient]().revoking(),
	kindStartSession: command[StartSession]().skipping(siteRules | followUps),
	// Only the outcome shows whether a rotation ended the session.
	kindRotateSession: command[RotateSession]().skipping(siteRules | followUps),
	kindEndSessions:   command[EndSessions]().revoking(),
	kindRevokeToken:   command[RevokeToken]().revoking().skipping(siteRules | followUps),
	kindRevokeIssued:  command[RevokeIssued]().revoking(),
	kindAddKey:        command[AddKey](),
	kindExpire:        command[Expire]().skipping(siteRules | followUps),
	kindRecordAudit:   command[RecordAudit]().skipping(siteRules | followUps),
	kindResealKeys:    command[ResealKeys](),

	kindChangeSettings: command[ChangeSettings](),

	kindTrimAudit: command[TrimAudit](),
	kindSignAudit: command[SignAudit](),

	kindChangePassword:    command[ChangePassword]().revoking(),
	kindSetPassword:       command[SetPassword]().revoking(),
	kindIssueEmailToken:   command[IssueEmailToken](),
	kindResetPassword:     command[ResetPassword]().revoking(),
	kindConfirmEmail:      command[ConfirmEmail]().revoking(),
	kindRequestEmail:      command[RequestEmail](),
	kindCancelEmailChange: command[CancelEmailChange](),
	kindChangeEmail:       command[ChangeEmail]().revoking(),
	// Without a grace period, the old secret must be invalid on all nodes before the response is sent. With one, that
	// applies to an older secret for which there is no room.
	kindRotateSecret: command[RotateSecret]().revoking(),
	kindRecordUse:    command[RecordUse]().skipping(followUps),

	kindLockDownUser:   command[LockDownUser]().revoking(),
	kindLockDownClient: command[LockDownClient]().revoking(),
	kindRevokeAll:      command[RevokeAll]().revoking(),

	// Most batches revoke nothing, and waiting for all nodes after each would slow large imports greatly. A batch that
	// does revoke access sets ImportOutcome.Revoked.
	kindImportBatch:  command[ImportBatch](),
	kindForgetImport: command[ForgetImport](),
	kindRedeemLegacy: command[RedeemLegacy](),
	kindEndLegacy:    command[EndLegacy]().revoking(),

	kindPutACME:     command[PutACME](),
	kindDeleteACME:  command[DeleteACME](),
	kindTakeLock:    command[TakeLock](),
	kindReleaseLock: command[ReleaseLock](),

	kindActivate: command[Activate](),

	kindStartBrowser: command[StartBrowser]().skipping(siteRules | followUps),
	kindProveBrowser: command[ProveBrowser]().skipping(siteRules | followUps),
	kindEndBrowsers:  command[EndBrowsers]().revoking(),
	// Only the outcome says whether a session ended.
	kindRedeemCode:    command[RedeemCode]().skipping(siteRules | followUps),
	kindPutConsent:    command[PutConsent](),
	kindEndConsent:    command[EndConsent]().revoking(),
	kindSettleNotices: command[SettleNotices](),

	kindAddFactor:    command[AddFactor](),
	kindRemoveFactor: command[RemoveFactor]().revoking(),
	kindResetFactors: command[ResetFactors]().revoking(),
	kindPutDataKey:   command[PutDataKey](),
	kindRenameFactor: command[RenameFactor](),
	kindIssueCode:    command[IssueCode](),

	kindStartDevice:  command[StartDevice](),
	kindAnswerDevice: command[AnswerDevice](),

	kindPutGroup:    command[PutGroup](),
	kindDeleteGroup: command[DeleteGroup]().revoking(),
	// Joining takes something away too: a role of the group may require a second factor.
	kindChangeMembers: command[ChangeMembers]().revoking(),

	// The change that began the review has revoked the tokens.
	kindReviewSessions: command[ReviewSessions](),
	kindSignOutExpired: command[SignOutExpired]().revoking(),

	kindPutLook: command[PutLook](),

	kindOpenConsole: command[OpenConsole](),

	kindUseProxySession: command[UseProxySession]().skipping(siteRules | followUps),
	kindWithdrawKey:     command[WithdrawKey]().revoking(),

	kindPutProvider:    command[PutProvider]().revoking(),
	kindDeleteProvider: command[DeleteProvider]().revoking(),
	kindLinkIdentity:   command[LinkIdentity](),
	kindUnlinkIdentity: command[UnlinkIdentity]().revoking(),
	kindExcludeGuest:   command[ExcludeGuest]().revoking(),

	kindFollowProvider: command[FollowProvider](),
	kindConfirmSignIn:  command[ConfirmSignIn](),
	// It suspends the people whose organization the provider has dropped.
	kindInheritAccounts: command[InheritAccounts]().revoking(),

	kindContinueSignOut: command[ContinueSignOut]().revoking(),

	kindPutOrganization:             command[PutOrganization](),
	kindDeleteOrganization:          command[DeleteOrganization]().revoking(),
	kindContinueOrganizationSignOut: command[ContinueOrganizationSignOut]().revoking(),

	kindPutStream:    command[PutStream](),
	kindMoveStream:   command[MoveStream](),
	kindDeleteStream: command[DeleteStream](),

	kindRememberDevice: command[RememberDevice](),
	kindForgetDevices:  command[ForgetDevices]().revoking(),
	kindPutSAMLKey:     command[PutSAMLKey](),

	kindCreateAPIKey: command[CreateAPIKey](),
	kindRevokeAPIKey: command[RevokeAPIKey]().revoking(),
	kindRecordKeyUse: command[RecordKeyUse]().skipping(followUps),

	kindRecordDelivery: command[RecordDelivery](),

	// No node accepts a suspended key, so revoking one takes nothing away.
	kindResumeAPIKeys: command[ResumeAPIKeys](),

	kindRecordDeviceSignIn: command[RecordDeviceSignIn](),

	kindPutAuthority:         command[PutAuthority](),
	kindPutAppCertificate:    command[PutAppCertificate](),
	kindRetireAppCertificate: command[RetireAppCertificate](),

	kindAddSSHKey:           command[AddSSHKey](),
	kindRemoveSSHKey:        command[RemoveSSHKey]().revoking(),
	kindPutSSHAuthority:     command[PutSSHAuthority](),
	kindIssueSSHCertificate: command[IssueSSHCertificate](),

	// Leases that were granted run out by themselves, and no token is affected.
	kindSuspendCacheLease: command[SuspendCacheLease](),

	kindIssueSetupLink: command[IssueSetupLink](),
	// Redeeming a link goes through the log, so no node can accept it afterwards.
	kindRevokeSetupLink:  command[RevokeSetupLink](),
	kindRedeemSetupLink:  command[RedeemSetupLink]().revoking(),
	kindFinishSignInStep: command[FinishSignInStep](),
	kindDisableInactive:  command[DisableInactive]().revoking(),

	kindRecordSignIn: command[RecordSignIn]().skipping(followUps),
	kindNoteSignIns:  command[NoteSignIns]().skipping(followUps),

	kindIssueOneTimeCode: command[IssueOneTimeCode](),
	kindOffboardUser:     command[OffboardUser]().revoking(),

	kindCreateInvitation: command[CreateInvitation](),
	// An invitation is used through the log, so no node can accept it afterwards.
	kindRevokeInvitation:    command[RevokeInvitation](),
	kindAcceptInvitation:    command[AcceptInvitation](),
	kindRequestAccess:       command[RequestAccess](),
	kindAnswerAccessRequest: command[AnswerAccessRequest](),

	// No node may send a site the earlier selection afterwards.
	kindPutSiteProfile:    command[PutSiteProfile]().revoking(),
	kindDeleteSiteProfile: command[DeleteSiteProfile](),

	kindFollowDirectory: command[FollowDirectory]().revoking(),
	// FollowDirectory suspends the people.
	kindSetLeaverBrake: command[SetLeaverBrake](),
	// The next reset may be planned on any node, which must know the mark by then.
	kindNoteLostPassword:    command[NoteLostPassword]().revoking(),
	kindNoteDirectoryFaults: command[NoteDirectoryFaults](),
	kindNoteSubgroups:       command[NoteSubgroups](),
	kindAdoptAuditedOrigins: command[AdoptAuditedOrigins]().revoking(),
	// It ends access only at sites, whose feeds are built from a strict read.
	kindNoteDirectoryAnswer:    command[NoteDirectoryAnswer](),
	kindChoosePasswordForSites: command[ChoosePasswordForSites]().revoking(),
	kindEndSiteCredentials:     command[EndSiteCredentials]().revoking(),
	kindRestoreBlocks:          command[RestoreBlocks]().revoking(),
	kindEndSiteReview:          command[EndSiteReview](),
	kindNoteSentKeys:           command[NoteSentKeys]().revoking(),
	kindTakeClientFromSite:     command[TakeClientFromSite]().revoking(),

	// Afterwards, no node may enroll a passkey that comes from the site's address (see store.Reader.IsHostOfSite), or
	// send the site an earlier selection.
	kindPutSite:          command[PutSite]().revoking(),
	kindRetireSite:       command[RetireSite]().revoking(),
	kindPutFeedSource:    command[PutFeedSource](),
	kindRecordFeed:       command[RecordFeed]().skipping(siteRules | followUps),
	kindRecordSiteReport: command[RecordSiteReport]().skipping(siteRules | followUps),
	kindPutCenter:        command[PutCenter](),
	kindStageFeed:        command[StageFeed]().skipping(siteRules | followUps),
	// The new feed may expire sooner than the previous one.
	kindBeginFeed:       command[BeginFeed]().revoking().skipping(siteRules),
	kindAdvanceFeed:     command[AdvanceFeed]().revoking().skipping(siteRules),
	kindBlockUser:       command[BlockUser]().revoking(),
	kindIssueFactorCode: command[IssueFactorCode](),

	kindBeginKeyReplacement: command[BeginKeyReplacement](),
	kindInstallKeys:         command[InstallKeys]().revoking(),
	kindResealSecrets:       command[ResealSecrets]().skipping(siteRules | followUps),
	kindEndKeyReplacement:   command[EndKeyReplacement](),

	kindConfirmDate: command[ConfirmDate](),

	kindRecordAlerts: command[RecordAlerts](),

	kindListUndoneChanges:   command[ListUndoneChanges]().revoking(),
	kindSettleUndoneChanges: command[SettleUndoneChanges]().revoking(),

	// FollowProvider suspends the people.
	kindChangeProviderTokens: command[ChangeProviderTokens](),
	kindNoteKeyWarnings:      command[NoteKeyWarnings](),

	kindEraseResults: command[EraseResults](),

	// The old name must no longer bind anywhere when the change is confirmed.
	kindSetPosix:    command[SetPosix]().revoking(),
	kindAssignPosix: command[AssignPosix](),

	// Every node must admit fed people before the answer says that they can sign in again.
	kindExtendFeed:          command[ExtendFeed]().revoking(),
	kindRecordExtensionCode: command[RecordExtensionCode](),
	// No node may send an earlier feed afterwards.
	kindDisableSiteAccount: command[DisableSiteAccount]().revoking(),
}
