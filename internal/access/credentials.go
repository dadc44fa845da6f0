package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// CredentialKind is one row of Credentials.
type CredentialKind struct {
	Type iam.CredentialType
	// Title and Plural name the kind for people.
	Title, Plural string
	// ForOthers and ForClients are the actions of MayActFor that create such a credential for another person and for a client. Where
	// both are empty, only its owner can create it.
	ForOthers, ForClients Action
	Strength              CredentialStrength
	Fates                 Fates
	MakerLockDown         MakerLockDown
	Activity              bool // using it keeps its owner from being disabled as inactive
	MailsOwner            bool // a person for whom somebody else makes it gets an email
	Restore               RestoreFate
	Exported, InFeed      bool // an export can contain it, and sites get it from their center

	// ownerIn returns the owner of the credentials of this kind that a stored row may hold.
	ownerIn func(row any) (iam.ID, bool)
	list    func(m Moment, owner iam.ID) []Credential
	// count returns how many credentials of this kind work now, over all owners. It is set only for kinds that a
	// restore does not keep.
	count func(m Moment) int
}

// CredentialStrength says what a credential proves.
type CredentialStrength string

// The strengths.
const (
	ProvesFirstFactor  CredentialStrength = "first_factor"
	ProvesSecondFactor CredentialStrength = "second_factor"
	ProvesBothFactors  CredentialStrength = "both_factors" // if it verifies its user, or its provider is trusted with that
	ProvesAsItsSignIn  CredentialStrength = "as_its_sign_in"
	SetsUpCredential   CredentialStrength = "sets_up_credential" //nolint:gosec // the name of a strength that signs nobody in
	ProvesClient       CredentialStrength = "client"
)

// MakerLockDown says what happens to a credential that was made for somebody else when its maker is locked down.
type MakerLockDown string

// The effects. A lock-down lists what it does not end, so that an administrator can review it.
const (
	EndedWithMaker  MakerLockDown = "ended"
	ListedForReview MakerLockDown = "listed"
	// EndedIfReset ends a temporary password, and a password that a person has set in place of the owner's. The first
	// passwords of accounts, and those that a provisioning service sends, are only listed, because ending them could
	// lock out a whole organization.
	EndedIfReset MakerLockDown = "ended_if_reset"
)

// RestoreFate says what a restore or a recovery does to a credential.
type RestoreFate string

// The fates.
const (
	RestoreKeeps    RestoreFate = "kept" // as it was at the time of the backup
	RestoreSuspends RestoreFate = "suspended"
	RestoreEnds     RestoreFate = "ended"
)

// Credentials returns the table of all kinds of credentials. Lock-downs, the record of makers, the lists of the API and the report of a
// restore loop over it. README.md has the checklist for a new kind.
func Credentials() []CredentialKind { return credentialKinds }

var credentialKinds = []CredentialKind{
	{
		Type:          iam.TypePassword,
		Title:         "Password",
		Plural:        "passwords",
		ForOthers:     SetPassword,
		Strength:      ProvesFirstFactor,
		MakerLockDown: EndedIfReset,
		Fates:         passwordFates,
		Activity:      true,
		Restore:       RestoreKeeps,
		Exported:      true,
		InFeed:        true,
		ownerIn:       ownerOfUserRow,
		list:          listPassword(false),
	},
	{
		Type:          iam.TypeSitePassword,
		Title:         "Site password",
		Plural:        "site passwords",
		ForOthers:     SetPassword,
		Strength:      ProvesFirstFactor,
		MakerLockDown: EndedIfReset,
		Fates:         passwordFates,
		Activity:      true,
		Restore:       RestoreKeeps,
		Exported:      true,
		ownerIn:       ownerOfUserRow,
		list:          listPassword(true),
	},
	factorKind(iam.FactorPasskey, CredentialKind{
		Type:     iam.TypePasskey,
		Title:    "Passkey",
		Plural:   "passkeys",
		Strength: ProvesBothFactors,
		Exported: true,
		InFeed:   true,
	}),
	factorKind(iam.FactorTOTP, CredentialKind{
		Type:     iam.TypeAuthenticatorApp,
		Title:    "Authenticator app",
		Plural:   "authenticator apps",
		Strength: ProvesSecondFactor,
		Exported: true,
	}),
	factorKind(iam.FactorRecovery, CredentialKind{
		Type:     iam.TypeRecoveryCodes,
		Title:    "Set of recovery codes",
		Plural:   "sets of recovery codes",
		Strength: ProvesSecondFactor,
		Exported: true,
	}),
	factorKind(iam.FactorEmail, CredentialKind{
		Type:     iam.TypeEmailCodes,
		Title:    "Email address for sign-in codes",
		Plural:   "email addresses for sign-in codes",
		Strength: ProvesSecondFactor,
		Exported: true,
	}),
	factorKind(iam.FactorSMS, CredentialKind{
		Type:     iam.TypeSMSCodes,
		Title:    "Phone number for sign-in codes",
		Plural:   "phone numbers for sign-in codes",
		Strength: ProvesSecondFactor,
		Exported: true,
	}),
	{
		Type:          iam.TypeConnectedAccount,
		Title:         "Connected account",
		Plural:        "connected accounts",
		Strength:      ProvesBothFactors,
		MakerLockDown: ListedForReview,
		Fates:         connectedAccountFates,
		Activity:      true,
		Restore:       RestoreKeeps,
		Exported:      true,
		ownerIn:       ownerOfLinkRow,
		list:          listLinks,
	},
	ticketKind(iam.SetupLink, CredentialKind{
		Type:      iam.TypeSetupLink,
		Title:     "Invitation or reset link",
		Plural:    "invitations and reset links",
		ForOthers: CreateSetupLink,
		Fates:     signInTicketFates,
	}),
	ticketKind(iam.FactorCode, CredentialKind{
		Type:      iam.TypeSetupCode,
		Title:     "Setup code",
		Plural:    "setup codes",
		ForOthers: CreateSetupCode,
		Fates:     setupCodeFates,
	}),
	ticketKind(iam.OneTimeCode, CredentialKind{
		Type:       iam.TypeOneTimeCode,
		Title:      "One-time code",
		Plural:     "one-time codes",
		ForOthers:  CreateOneTimeCode,
		Strength:   ProvesSecondFactor,
		Fates:      signInTicketFates,
		MailsOwner: true,
	}),
	invitationKind,
	{
		Type:          iam.TypeAPIKey,
		Title:         "API key",
		Plural:        "API keys",
		ForOthers:     CreateUserKey,
		ForClients:    CreateClientKey,
		Strength:      ProvesAsItsSignIn,
		Fates:         apiKeyFates,
		MakerLockDown: EndedWithMaker,
		Activity:      true,
		MailsOwner:    true,
		Restore:       RestoreSuspends,
		ownerIn:       ownerOfKeyRow,
		list:          listAPIKeys,
		count:         countKeys(iam.TypeAPIKey),
	},
	{
		Type:          iam.TypeDevicePassword,
		Title:         "Device password",
		Plural:        "device passwords",
		ForOthers:     CreateUserKey,
		Strength:      ProvesAsItsSignIn,
		Fates:         apiKeyFates,
		MakerLockDown: EndedWithMaker,
		Activity:      true,
		MailsOwner:    true,
		Restore:       RestoreSuspends,
		ownerIn:       ownerOfKeyRow,
		list:          listDevicePasswords,
		count:         countKeys(iam.TypeDevicePassword),
	},
	sshKeyKind,
	sshCertificateKind,
	{
		Type:          iam.TypeClientSecret,
		Title:         "Client secret",
		Plural:        "client secrets",
		ForClients:    RotateSecret,
		Strength:      ProvesClient,
		MakerLockDown: ListedForReview,
		Fates:         clientSecretFates,
		Restore:       RestoreKeeps,
		Exported:      true,
		ownerIn:       ownerOfClientRow,
		list:          listClientSecret,
	},
}

// KindOfCredential returns the row of Credentials for a type.
func KindOfCredential(t iam.CredentialType) (CredentialKind, bool) {
	i := slices.IndexFunc(credentialKinds, func(k CredentialKind) bool { return k.Type == t })
	if i < 0 {
		return CredentialKind{}, false
	}
	return credentialKinds[i], true
}

// OwnerIn returns the user or client whose credentials of this kind a change of the stored row may affect.
func (k CredentialKind) OwnerIn(row any) (iam.ID, bool) { return k.ownerIn(row) }

// List returns the credentials of this kind that a user or a client has.
func (k CredentialKind) List(m Moment, owner iam.ID) []Credential {
	all := k.list(m, owner)
	for i := range all {
		all[i].Type, all[i].Owner = k.Type, owner
	}
	return all
}

// Credential is one credential of a user or a client, without its secret.
type Credential struct {
	Type  iam.CredentialType
	Owner iam.ID
	ID    iam.ID // zero where an owner has only one of the type
	Name  string

	CreatedAt, ExpiresAt, LastUsed iam.Time // 0 where there is none, or it is not known
	Temporary, Suspended           bool

	Made *iam.MadeCredential // nil unless somebody else is known to have made it

	stamp string // changes with the secret
}

// Replaces tells whether a command at the time now has changed the credential's secret. old is the same credential
// before the command. A password that was only rehashed has not changed.
func (c Credential) Replaces(old Credential, now iam.Time) bool {
	rehashed := c.CreatedAt != 0 && c.CreatedAt == old.CreatedAt && c.CreatedAt != now
	return c.stamp != old.stamp && !rehashed
}

// CredentialsOf returns all credentials of a user or a client with their makers, in the order of Credentials.
func CredentialsOf(m Moment, owner iam.ID) (all []Credential) {
	for _, kind := range credentialKinds {
		all = append(all, kind.List(m, owner)...)
	}

	for _, made := range m.State.MadeFor(owner) {
		if i := slices.IndexFunc(all, func(c Credential) bool { return c.Type == made.Type && c.ID == made.ID }); i >= 0 {
			all[i].Made = &made
		}
	}

	if client, isClient := m.State.Client(owner); isClient {
		all = slices.DeleteFunc(all, func(c Credential) bool { return c.Type == iam.TypeClientSecret && !hasSecret(&client) })
		all = append(all, OldSecretsOf(&client, m.Now)...)
	}
	return all
}

// IsAmong tells whether a credential is in a list, with the same secret.
func (c Credential) IsAmong(all []Credential) bool {
	return slices.ContainsFunc(all, func(o Credential) bool { return o.Type == c.Type && o.ID == c.ID && o.stamp == c.stamp })
}

// FindMade returns the credential that an iam.MadeCredential refers to, unless it has ended.
func FindMade(m Moment, made iam.MadeCredential) (Credential, bool) {
	if kind, known := KindOfCredential(made.Type); known {
		for _, c := range kind.List(m, made.Owner) {
			if c.ID == made.ID {
				c.Made = &made
				return c, true
			}
		}
	}
	return Credential{}, false
}

// CredentialsMadeBy returns up to most credentials that a user or a client has made for others, and whether there are more. Those that
// a lock-down would not end come first, because they need a review.
func CredentialsMadeBy(m Moment, maker iam.ID, most int) (all []Credential, more bool) {
	rows := slices.Concat(m.State.MadeBy(maker, false, most+1), m.State.MadeBy(maker, true, most+1))
	for _, made := range rows[:min(most, len(rows))] {
		if c, exists := FindMade(m, made); exists {
			all = append(all, c)
		}
	}
	return all, len(rows) > most
}

// RestoreEffect is how many credentials of a kind a restore or a recovery suspends or ends.
type RestoreEffect struct {
	Type   iam.CredentialType `json:"type"`
	Plural string             `json:"name"`
	Fate   RestoreFate        `json:"fate"`
	Count  int                `json:"count"`
}

// RestoreEffects says what a restore or a recovery will do to the credentials of a state. Call it before the new epoch begins.
func RestoreEffects(m Moment) (all []RestoreEffect) {
	for _, kind := range credentialKinds {
		if kind.Restore == RestoreKeeps {
			continue
		}

		effect := RestoreEffect{kind.Type, kind.Plural, kind.Restore, kind.count(m)}
		if effect.Count > 0 {
			all = append(all, effect)
		}
	}
	return all
}
