package fsm

// registry makes an empty command of each kind, for the decoder to fill.
var registry = map[Kind]func() Command{
	kindInitialize:    func() Command { return new(Initialize) },
	kindSetSettings:   func() Command { return new(SetSettings) },
	kindCreateUser:    func() Command { return new(CreateUser) },
	kindUpdateUser:    func() Command { return new(UpdateUser) },
	kindDeleteUser:    func() Command { return new(DeleteUser) },
	kindLockUser:      func() Command { return new(LockUser) },
	kindPutRole:       func() Command { return new(PutRole) },
	kindDeleteRole:    func() Command { return new(DeleteRole) },
	kindPutScope:      func() Command { return new(PutScope) },
	kindDeleteScope:   func() Command { return new(DeleteScope) },
	kindCreateClient:  func() Command { return new(CreateClient) },
	kindUpdateClient:  func() Command { return new(UpdateClient) },
	kindDeleteClient:  func() Command { return new(DeleteClient) },
	kindStartSession:  func() Command { return new(StartSession) },
	kindRotateSession: func() Command { return new(RotateSession) },
	kindEndSessions:   func() Command { return new(EndSessions) },
	kindRevokeToken:   func() Command { return new(RevokeToken) },
	kindRevokeIssued:  func() Command { return new(RevokeIssued) },
	kindAddKey:        func() Command { return new(AddKey) },
	kindExpire:        func() Command { return new(Expire) },
	kindRecordAudit:   func() Command { return new(RecordAudit) },
	kindResealKeys:    func() Command { return new(ResealKeys) },

	kindChangeSettings: func() Command { return new(ChangeSettings) },

	kindTrimAudit: func() Command { return new(TrimAudit) },
	kindSignAudit: func() Command { return new(SignAudit) },

	kindChangePassword:  func() Command { return new(ChangePassword) },
	kindSetPassword:     func() Command { return new(SetPassword) },
	kindIssueEmailToken: func() Command { return new(IssueEmailToken) },
	kindResetPassword:   func() Command { return new(ResetPassword) },
	kindConfirmEmail:    func() Command { return new(ConfirmEmail) },
	kindRequestEmail:    func() Command { return new(RequestEmail) },
	kindChangeEmail:     func() Command { return new(ChangeEmail) },
	kindRotateSecret:    func() Command { return new(RotateSecret) },
	kindRecordUse:       func() Command { return new(RecordUse) },

	kindLockDownUser:   func() Command { return new(LockDownUser) },
	kindLockDownClient: func() Command { return new(LockDownClient) },
	kindRevokeAll:      func() Command { return new(RevokeAll) },

	kindImportBatch:  func() Command { return new(ImportBatch) },
	kindForgetImport: func() Command { return new(ForgetImport) },
	kindRedeemLegacy: func() Command { return new(RedeemLegacy) },
	kindEndLegacy:    func() Command { return new(EndLegacy) },

	kindPutACME:     func() Command { return new(PutACME) },
	kindDeleteACME:  func() Command { return new(DeleteACME) },
	kindTakeLock:    func() Command { return new(TakeLock) },
	kindReleaseLock: func() Command { return new(ReleaseLock) },

	kindActivate: func() Command { return new(Activate) },

	kindStartBrowser:  func() Command { return new(StartBrowser) },
	kindProveBrowser:  func() Command { return new(ProveBrowser) },
	kindEndBrowsers:   func() Command { return new(EndBrowsers) },
	kindRedeemCode:    func() Command { return new(RedeemCode) },
	kindPutConsent:    func() Command { return new(PutConsent) },
	kindEndConsent:    func() Command { return new(EndConsent) },
	kindSettleNotices: func() Command { return new(SettleNotices) },

	kindAddFactor:    func() Command { return new(AddFactor) },
	kindRemoveFactor: func() Command { return new(RemoveFactor) },
	kindResetFactors: func() Command { return new(ResetFactors) },
	kindPutDataKey:   func() Command { return new(PutDataKey) },
	kindRenameFactor: func() Command { return new(RenameFactor) },
	kindIssueCode:    func() Command { return new(IssueCode) },

	kindStartDevice:  func() Command { return new(StartDevice) },
	kindAnswerDevice: func() Command { return new(AnswerDevice) },

	kindPutGroup:      func() Command { return new(PutGroup) },
	kindDeleteGroup:   func() Command { return new(DeleteGroup) },
	kindChangeMembers: func() Command { return new(ChangeMembers) },

	kindReviewSessions: func() Command { return new(ReviewSessions) },
	kindSignOutExpired: func() Command { return new(SignOutExpired) },

	kindPutLook: func() Command { return new(PutLook) },

	kindOpenConsole: func() Command { return new(OpenConsole) },

	kindUseProxySession: func() Command { return new(UseProxySession) },
	kindWithdrawKey:     func() Command { return new(WithdrawKey) },

	kindPutProvider:    func() Command { return new(PutProvider) },
	kindDeleteProvider: func() Command { return new(DeleteProvider) },
	kindLinkIdentity:   func() Command { return new(LinkIdentity) },
	kindUnlinkIdentity: func() Command { return new(UnlinkIdentity) },

	kindContinueSignOut: func() Command { return new(ContinueSignOut) },

	kindPutStream:    func() Command { return new(PutStream) },
	kindMoveStream:   func() Command { return new(MoveStream) },
	kindDeleteStream: func() Command { return new(DeleteStream) },

	kindRememberDevice: func() Command { return new(RememberDevice) },
	kindForgetDevices:  func() Command { return new(ForgetDevices) },
	kindPutSAMLKey:     func() Command { return new(PutSAMLKey) },

	kindCreateAPIKey: func() Command { return new(CreateAPIKey) },
	kindRevokeAPIKey: func() Command { return new(RevokeAPIKey) },
	kindRecordKeyUse: func() Command { return new(RecordKeyUse) },

	kindRecordDelivery: func() Command { return new(RecordDelivery) },

	kindResumeAPIKeys: func() Command { return new(ResumeAPIKeys) },

	kindRecordDeviceSignIn: func() Command { return new(RecordDeviceSignIn) },

	kindPutAuthority: func() Command { return new(PutAuthority) },

	kindAddSSHKey:           func() Command { return new(AddSSHKey) },
	kindRemoveSSHKey:        func() Command { return new(RemoveSSHKey) },
	kindPutSSHAuthority:     func() Command { return new(PutSSHAuthority) },
	kindIssueSSHCertificate: func() Command { return new(IssueSSHCertificate) },

	kindSuspendCacheLease: func() Command { return new(SuspendCacheLease) },

	kindIssueSetupLink:   func() Command { return new(IssueSetupLink) },
	kindRevokeSetupLink:  func() Command { return new(RevokeSetupLink) },
	kindRedeemSetupLink:  func() Command { return new(RedeemSetupLink) },
	kindFinishSignInStep: func() Command { return new(FinishSignInStep) },
	kindDisableInactive:  func() Command { return new(DisableInactive) },

	kindRecordSignIn: func() Command { return new(RecordSignIn) },

	kindIssueOneTimeCode: func() Command { return new(IssueOneTimeCode) },
	kindOffboardUser:     func() Command { return new(OffboardUser) },

	kindCreateInvitation:    func() Command { return new(CreateInvitation) },
	kindRevokeInvitation:    func() Command { return new(RevokeInvitation) },
	kindAcceptInvitation:    func() Command { return new(AcceptInvitation) },
	kindRequestAccess:       func() Command { return new(RequestAccess) },
	kindAnswerAccessRequest: func() Command { return new(AnswerAccessRequest) },

	kindPutSiteProfile:    func() Command { return new(PutSiteProfile) },
	kindDeleteSiteProfile: func() Command { return new(DeleteSiteProfile) },

	kindNoteDirectoryAnswer:    func() Command { return new(NoteDirectoryAnswer) },
	kindChoosePasswordForSites: func() Command { return new(ChoosePasswordForSites) },
	kindEndSiteCredentials:     func() Command { return new(EndSiteCredentials) },
	kindRestoreBlocks:          func() Command { return new(RestoreBlocks) },
	kindEndSiteReview:          func() Command { return new(EndSiteReview) },
	kindNoteSentKeys:           func() Command { return new(NoteSentKeys) },
	kindTakeClientFromSite:     func() Command { return new(TakeClientFromSite) },

	kindPutSite:          func() Command { return new(PutSite) },
	kindRetireSite:       func() Command { return new(RetireSite) },
	kindPutFeedSource:    func() Command { return new(PutFeedSource) },
	kindRecordFeed:       func() Command { return new(RecordFeed) },
	kindRecordSiteReport: func() Command { return new(RecordSiteReport) },
	kindPutCenter:        func() Command { return new(PutCenter) },
	kindStageFeed:        func() Command { return new(StageFeed) },
	kindBeginFeed:        func() Command { return new(BeginFeed) },
	kindAdvanceFeed:      func() Command { return new(AdvanceFeed) },
	kindBlockUser:        func() Command { return new(BlockUser) },
	kindIssueFactorCode:  func() Command { return new(IssueFactorCode) },

	kindSetPosix:    func() Command { return new(SetPosix) },
	kindAssignPosix: func() Command { return new(AssignPosix) },

	kindExtendFeed:          func() Command { return new(ExtendFeed) },
	kindRecordExtensionCode: func() Command { return new(RecordExtensionCode) },
	kindDisableSiteAccount:  func() Command { return new(DisableSiteAccount) },
}
