package iam

// A log entry from before the previous release is applied by that release's rules. This file lists the exceptions: rules
// that must not apply to entries from before them, because a confirmed change or a revocation would be lost, or a refused
// credential accepted. No new entry is old enough for any of them.

// Migration is such a rule. Its value is the command version that introduced it.
type Migration uint64

// Predates reports whether an entry of this version must be applied without the rule.
func (v CommandVersion) Predates(rule Migration) bool { return uint64(v) < uint64(rule) }

// These rules would refuse or undo a change that was confirmed.
const (
	NamesIgnoreCase             Migration = 2 // of clients, roles and scopes
	BackupScopeIsKept           Migration = 2 // it can't be deleted, or taken from the role admin
	SignOutsVoidNewAddresses    Migration = 2 // an address that awaits its confirmation
	RotationsDetectRetries      Migration = 2 // by the token, and not by the request id
	UnusableHashesGiveWay       Migration = 2 // an import replaces them even if the source is unchanged
	IdentityScopesAreReserved   Migration = 3 // no scope can be named like one of OpenID Connect
	UnaskedMailWaits            Migration = 3 // for the delivery of the mail before it
	MailboxesAreProven          Migration = 3 // proving an address removes what a stranger may have added
	MailboxesAreClaimed         Migration = 4 // access.ClaimMailbox decides that instead
	AccountsHaveOwners          Migration = 4 // a directory's account has no password here, and needs the directory
	SignInsCheckTheirOrigin     Migration = 4 // they need a confirmed address, and the provider that they came from
	RemovalsVoidPending         Migration = 4 // codes, links and unfinished sign-ins end with a credential
	RemovalsEndSignIns          Migration = 4 // so do the sessions that it has opened
	ImportsHeedHolds            Migration = 4 // they don't enable whom an administrator has disabled
	OnlyPasskeyStays            Migration = 4 // if the account has no other way in
	UnlockIsAChange             Migration = 4 // it raises the user's version, which later commands compare
	ProviderDeletionIsBounded   Migration = 4 // by its work, so that it may have to be repeated
	ChangesAreFollowedUp        Migration = 5 // keys, links and invitations end when their account outgrows them
	OnlyAdmittedAreUsable       Migration = 5 // an expired or blocked account can't change its credentials
	LinksFollowStaffRules       Migration = 5 // a setup link needs all that its creation needs
	KeysCountAsActivity         Migration = 5 // their owner is not disabled as inactive
	FeedsCheckTheClock          Migration = 5 // a site refuses a feed from its future
	MembershipsHaveTerms        Migration = 5 // those from a provider count only while it is enabled
	VerificationsHaveOneAddress Migration = 5 // an import verifies only the address that its source has
	LeakedSecretsAreNoted       Migration = 5 // no client gets a secret of a locked-down client again
	LeakedKeysStayVoid          Migration = 6 // nor its keys and certificates
	RecoveryEndsCredentials     Migration = 6 // a new password ends what somebody else may have added
	ProtectionLimitsStaff       Migration = 6 // their links and invitations can't lead to protected or lasting access
	OriginsAreChecked           Migration = 7 // links and setup codes end with their maker's rights
	ReplacedSecretsEnd          Migration = 7 // a secret doesn't return when the keys that replaced it are removed
	ReplacedHashesEnd           Migration = 7 // an imported password ends if its source has an unsupported hash
	ImportsKeepGroupsApart      Migration = 7 // an import can't take over another import's group
	BanOutlastsClient           Migration = 8 // the disabled client of "keystone login" leaves a ban behind
	SetupCodesIgnoreHistory     Migration = 8 // at a site, whoever is shut out needs a code for a new factor
	PasswordDatesMayLapse       Migration = 8 // an import follows a password whose source has dropped its date
	SuccessorsKeepRoles         Migration = 9 // an import doesn't delete a role that another of its rows has taken over
)

// These rules would likewise refuse or undo a change, or give an account other limits than it got.
const (
	MailboxesHaveOneAccount          Migration = 11 // an address is also taken in the other spelling of its domain
	FreedUsernamesAreRemembered      Migration = 11 // an organization can't take a former username of others
	LockDownStays                    Migration = 11 // until a recovery, or the declaration of a false alarm
	LastAdminCanSignIn               Migration = 11 // one who has no way to sign in yet can't replace them
	DeviceAdministratorsAreProtected Migration = 11 // the roles and groups that let people administer network devices
	InvitedAreOutsiders              Migration = 11 // if an invitation to groups creates their account
	ProvidersOwnAccounts             Migration = 11 // the ones that they create or open first
	ProvisionersAreRecorded          Migration = 11 // an account from SCIM has limits once its client has stopped
	LinksAreRemembered               Migration = 11 // an account that ever had a link gets no automatic one
	ReplacedSecretsStayOut           Migration = 11 // a client can't get one back
	OwnExternalIDsStay               Migration = 11 // an import replaces one only if the source has changed it
)

// These rules would leave something valid that was revoked, or do what was refused.
const (
	LostAnswersAreRepeated   Migration = 2 // a reused refresh token need not end its session
	SessionsOutlastRights    Migration = 2 // losing a role doesn't sign a user out
	LastAdminCanBeLockedDown Migration = 2 // which would leave nobody to administer the cluster
	DirectoriesCanMove       Migration = 4 // to another server, which then gets people's passwords
	RestoresSuspendKeys      Migration = 5 // instead of ending them
	LocalUsersOutlastFeeds   Migration = 5 // they keep the center's applications after a feed's deadline
	SitesKeepCredentials     Migration = 5 // of a person or client that a feed removes
	ImportsFollowAccess      Migration = 6 // they lift locks and holds, and apply parts of refused rows
	GapsInTimeDontAge        Migration = 6 // expired credentials stay until a jump of the clock is confirmed
	RefusedRowsOnlyNarrow    Migration = 7 // such rows change fewer fields
	DoubtSuspends            Migration = 7 // a person whose entry is missing or unreadable is not disabled
	KeysOutlastDoubt         Migration = 7 // API keys return after an inferred loss of access
	StaffDoOrdinaryWork      Migration = 8 // their end date limits only what leads to protected access
	StaffReplaceFactors      Migration = 9 // staff with an end date may create codes for protected users

	GracePeriodsOverlap        Migration = 11 // a rotation doesn't end the grace periods of earlier secrets
	AutomaticLinkStays         Migration = 11 // after a reset of second factors
	OwnTenantIsListed          Migration = 11 // giving a provider of one Microsoft tenant a list signs nobody out
	MissingUsersYieldAddresses Migration = 11 // to an imported row that needs them
	UnusedIssuersChange        Migration = 11 // while no account is linked to the provider
)

// These rules would refuse a confirmed change, or leave people with other memberships, keys and end dates than they got.
const (
	MembershipsNeedRules      Migration = 12 // a provider's roles and groups go with the rule that gave them
	KeysOutlastSignInChanges  Migration = 12 // removing a client's redirect URI or grant type ends none of people's keys
	MembersAskForRenewal      Migration = 12 // a member whose membership has an end can request the group
	AccountsFollowMemberships Migration = 12 // extending a visitor's membership extends the account that ends with it
	InvitationsCanBeCorrected Migration = 12 // an organization's administrators delete or readdress only unused accounts
	OneWayToChange            Migration = 12 // a change of a user or a client has the same consequences by every writer
	SixImportRules            Migration = 12 // those of docs/reference/imports.md, with a mark for each field
)

// With these rules too, entries of version 10 reach their state hash, by which a continuous backup of format 1 is checked.
// The changed rows of format 2, which can follow such entries, fit no other state.
const (
	AuditNamesProviders      Migration = 11 // in the entries of sign-ins, links and new accounts
	AwaitedDeletionsAreDated Migration = 11 // an import records since when a row awaits deletion
	GrantsAreAccountable     Migration = 12 // the audit log has a request's reason, and imports mark a group's rules
	ValuesAreAudited         Migration = 12 // the old and new values of settings, rules and mapped attributes
	RADIUSTextsAreHidden     Migration = 12 // in the audit log, because they can be secrets
)

// NodesAreAnnounced writes audit entries about members. A new cluster's first members come before any version, and
// its log must lead to the same state hash in every release.
const NodesAreAnnounced Migration = 7
