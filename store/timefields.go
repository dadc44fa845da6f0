package store

// timeKind says what a clock repair does with a time that lies in the future.
type timeKind uint8

const (
	// byClock is a reading of this cluster's clock, or a fixed period after one. It is set back.
	byClock timeKind = iota + 1
	// chosen is a date that somebody chose. It stays.
	chosen
	// foreign is a time that came from another cluster, or that has been signed or sent with its current value. It
	// stays.
	foreign
	// perRow depends on the other fields of its row; see rewind.staying.
	perRow
)

// timeFields classifies every time in a stored row, as Type.Field. A field that holds structs can be classified as a whole, and so
// can a type. TestEveryTimeFieldIsClassified fails for a time that is missing here.
var timeFields = map[string]timeKind{
	"AuditEntry": foreign, "AuditCheckpoint": foreign,
	"Center": foreign, "FeedTerm": foreign, "FeedPart": foreign, "FedRow": foreign, "SiteStatus": foreign, "SiteEntry": foreign,

	"User.ExpiresAt": chosen, "MembershipTerms.Until": chosen, // but see rewind.moveEnds
	"User.DisabledUntil": chosen, "User.PasswordExpiresAt": chosen, "SecondList.DisabledUntil": chosen,
	"User.LockedUntil": perRow, "User.SignedOutAtEnd": perRow,
	"User.CreatedAt": byClock, "User.UpdatedAt": byClock, "User.LastLogin": byClock, "User.PasswordChangedAt": byClock,
	"User.Seen": byClock, "User.ConfirmedApart": byClock, "User.EnabledAt": byClock,
	"Suspension.Since": byClock,

	"Ownership.ConfirmedAt": byClock, "Ownership.InheritedAt": byClock, "Ownership.LinkAllowedAt": byClock,
	"Ownership.LinkWorkedAt": byClock, "Ownership.WarnedAt": byClock, "Outage.Since": byClock, "Outage.Until": byClock,

	"Invitation.Until": chosen, "Invitation.CreatedAt": byClock, "Invitation.ExpiresAt": byClock,
	"AccessRequest.CreatedAt": byClock, "AccessRequest.ExpiresAt": byClock,

	"MadeCredential.At": byClock, "MadeCredential.ExpiresAt": chosen, // so that the row lasts at least as long as its credential

	"APIKey.ExpiresAt": perRow, "APIKey.CreatedAt": byClock, "APIKey.LastUsed": byClock, "APIKey.InDoubtSince": byClock,
	"APIKey.PausedSince":   byClock,
	"Client.PreviousUntil": perRow, "Client.CreatedAt": byClock, "Client.UpdatedAt": byClock, "Client.LastUsed": byClock,
	"Client.CacheLeaseSuspendedUntil": byClock, "OldSecret.Until": perRow,
	"Consent.ExpiresAt": perRow, "Consent.GivenAt": byClock,
	"KnownDevice.ExpiresAt": perRow, "KnownDevice.CreatedAt": byClock,
	"SAMLKey.SignFrom": perRow, "SAMLKey.CreatedAt": byClock,

	"ACMEItem.ModifiedAt": byClock, "Lock.ExpiresAt": byClock,
	"Activity.Hour": byClock, "Activity.ExpiresAt": byClock,
	"Block.At":         byClock,
	"Browser.AuthTime": byClock, "Browser.CreatedAt": byClock, "Browser.LastActivity": byClock, "Browser.EndsAt": byClock, "Browser.ExpiresAt": byClock,
	"DeviceRequest.ExpiresAt": byClock,
	"EmailToken.ExpiresAt":    byClock, "EmailToken.Issued": byClock,
	"Epoch.At":         byClock,
	"Factor.CreatedAt": byClock, "Factor.LastUsed": byClock, "Answered.ExpiresAt": byClock,
	"Group.CreatedAt": byClock, "Group.UpdatedAt": byClock,
	"Import.StartedAt": byClock, "Import.UpdatedAt": byClock, "Import.SuspendedAt": byClock, "Imported.PasswordSet": byClock, "Imported.Expires": foreign, "Imported.LockedUntil": foreign,
	"Imported.PasswordDate": byClock, "Imported.UndatedRowTime": foreign, "Imported.AwaitsSince": byClock,
	"Key.CreatedAt": byClock, "Key.SignFrom": byClock, "Key.VerifyUntil": byClock,
	"LegacySession.IssuedAt": foreign, "LegacySession.ExpiresAt": foreign,
	"Link.LinkedAt": byClock, "Link.LastUsed": byClock, "ProviderToken.StoredAt": byClock,
	"LogoutNotice.Since": byClock, "LogoutNotice.Next": byClock,
	"DeletedClient.ExpiresAt": byClock,
	"Outcome.ExpiresAt":       byClock, "Error.LockedUntil": byClock,
	"Organization.CreatedAt": byClock, "Organization.UpdatedAt": byClock,
	"Provider.CreatedAt": byClock,
	"Restore.At":         byClock,
	"Revocation.Before":  byClock, "Revocation.ExpiresAt": byClock,
	"Role.CreatedAt": byClock, "Role.UpdatedAt": byClock,
	"RuleMarks.PasswordRemovedAt": byClock, "RuleMarks.LockedDownAt": byClock,
	"Scope.CreatedAt": byClock, "Scope.UpdatedAt": byClock,
	"RateBatch.At": byClock,

	"Session.AuthTime": byClock, "Session.CreatedAt": byClock, "Session.LastActivity": byClock, "Session.RotatedAt": byClock, "Session.ExpiresAt": byClock,
	"Settings.InactiveFrom": byClock, "Settings.SecondFactorFrom": chosen, "Browser.PreviousSignIn": byClock,
	"Site.CreatedAt": byClock, "Site.UpdatedAt": byClock, "Site.RetiredAt": byClock,
	"SiteProfile.CreatedAt": byClock, "SiteProfile.UpdatedAt": byClock,
	"SpentCode.ExpiresAt": byClock,
	"SSHKey.CreatedAt":    byClock, "SSHAuthority.CreatedAt": byClock,
	"Stream.CreatedAt": byClock, "Stream.OldUntil": byClock, "Stream.Failing": byClock, "Verification.At": byClock,
	"Withdrawal.ExpiresAt": byClock,

	"KeyReplacement.FinishedAt": byClock,

	"AppCertificate.ExpiresAt": foreign,

	"UndoneChange.At": byClock, "UndoneChange.KnownUntil": byClock, "UndoneChange.Until": chosen,

	"Alert.Since": byClock, "Alert.EndedAt": byClock,

	"RuleMarks.ProtectedUntil": byClock, "RuleMarks.OffboardedAt": byClock, "Provisioner.StoppedAt": byClock,

	"SitePerson.PasswordEndedAt": byClock, "SitePerson.UnusedSince": byClock, "KeptPassword.SetAt": byClock, "SiteUse.SignedInAt": byClock,
	"DormantAccount.PasswordChangedAt": byClock, "DormantAccount.ExpiresAt": perRow, "DormantAccount.LockedUntil": chosen, "ReportedBlocks": foreign,
}

// stays tells whether a clock repair leaves all times of this kind alone.
func (k timeKind) stays() bool { return k == chosen || k == foreign }
