package iam

import (
	"reflect"
)

// RoleFields classifies the fields of a role that exists. Tokens are worth what their roles hold now, so none is revoked.
var RoleFields = Fields[Role]{
	{Go: "Name", Name: "name", Effect: Gives, Needs: Need{Scope: ScopeAdminRoles, Why: "renames the role"}},
	{Go: "Description", Name: "description", Effect: Neutral},
	{
		Go: "Scopes", Name: "scopes", Effect: Gives, Narrows: addsNoScopeToRole, Needs: Need{ScopeAdminRoles, "takes access away", InsufficientScope}, Audit: "role.scopes_changed",
		When: func(old, next *Role) bool { return losesAny(old.Scopes, next.Scopes) },
	},
	{
		Go: "SecondFactor", Name: "second_factor", Effect: Gives, Narrows: roleNeedsFactor,
		Needs: Need{ScopeAdminRoles, "can weaken sign-in security for users with this role, or sign them out", InsufficientScope},
	},
	{Go: "Protected", Name: "protected", Effect: Gives, Narrows: protectsRole, Needs: decidesOnHelpDesk},
	{Go: "BuiltIn"},
	{Go: "DirectoryName", Name: "displayName", Effect: Gives},
	{Go: "ExternalID", Name: "externalId", Effect: Gives},
	{Go: "ID"},
	{Go: "CreatedAt"},
	{Go: "UpdatedAt"},
	{Go: "Version"},
	{Go: "Fed"},
}

// ScopeFields classifies the fields of a scope. Only the name has an effect, and that cannot change.
var ScopeFields = Fields[Scope]{
	{Go: "Name", Name: "name", Effect: Neutral},
	{Go: "Description", Name: "description", Effect: Neutral},
	{Go: "Resource", Name: "resource", Effect: Neutral},
	{Go: "Action", Name: "action", Effect: Neutral},
	{Go: "ID"},
	{Go: "CreatedAt"},
	{Go: "UpdatedAt"},
	{Go: "Version"},
	{Go: "Fed"},
}

// Needs that several kinds and operations share.
var (
	AffectsSignIn = Need{Scope: ScopeAdminUsers, Why: "affects how people sign in"}
	// OpensAccounts is for changes that affect administrators too, whose rights the caller could gain.
	OpensAccounts = Need{Scope: allRights, Why: "is restricted, because it could be misused to get into other people's accounts or data"}
	HearsAudit    = Need{ScopeReadAudit, "sends the audit log to another system", InsufficientScope}
	DivertsAudit  = Need{ScopeAdminAudit, "affects the delivery of audit events", InsufficientScope}
)

// ProviderFields classifies the fields of an identity provider, also of a new one. access.WithdrawnByChange says which end sessions.
var ProviderFields = Fields[Provider]{
	{Go: "Title", Name: "title", Effect: Neutral},
	{Go: "Kind", Name: "kind", Effect: Gives, Needs: AffectsSignIn},
	{Go: "Name", Name: "name", Effect: Gives, Needs: AffectsSignIn}, // it is in the callback URL
	{Go: "Issuer", Name: "issuer", Effect: Gives, Needs: AffectsSignIn},
	{Go: "ClientID", Name: "client_id", Effect: Gives, Needs: AffectsSignIn},
	{Go: "Secret", Name: "client_secret", Effect: Gives, Needs: AffectsSignIn},
	{Go: "AppleTeam", Name: "apple_team_id", Effect: Gives, Needs: AffectsSignIn},
	{Go: "AppleKey", Name: "apple_key_id", Effect: Gives, Needs: AffectsSignIn},
	{Go: "Organizations", Name: "organizations", Effect: Gives, Needs: AffectsSignIn},
	{Go: "SignUp", Name: "sign_up", Effect: Gives, Narrows: endsSignUp, Needs: AffectsSignIn},
	{Go: "Disabled", Name: "enabled", Effect: Gives, Narrows: disablesProvider, Needs: AffectsSignIn},
	{Go: "TrustMFA", Name: "trust_mfa", Effect: Gives, Needs: OpensAccounts},
	{Go: "TrustEmail", Name: "trust_email", Effect: Gives, Needs: OpensAccounts},
	{Go: "SyncGroups", Name: "sync_groups", Effect: Gives, Needs: OpensAccounts},         // groups give roles
	{Go: "CachePasswords", Name: "cache_passwords", Effect: Gives, Needs: OpensAccounts}, // sites get the hashes
	{Go: "GroupsClaim", Name: "groups_claim", Effect: Gives, Needs: OpensAccounts},
	{Go: "Directory", Name: "the directory's addresses, base, filter or groups", Effect: Gives, Needs: OpensAccounts}, // it gets passwords and gives roles
	{Go: "SAML", Name: "the SAML settings", Effect: Gives, Needs: OpensAccounts, When: changesWhoVouches},
	{Go: "ID"},
	{Go: "CreatedAt"},
	{Go: "Version"},
	{Go: "SignOut"},
	{Go: "Brake"},
}

// changesWhoVouches tells whether somebody else could answer for the people who are linked to a SAML provider.
func changesWhoVouches(old, next *Provider) bool {
	if old.SAML == nil || next.SAML == nil {
		return old.Version != 0
	}
	same := *next.SAML
	same.SignOut, same.Encrypted = old.SAML.SignOut, old.SAML.Encrypted
	return !reflect.DeepEqual(*old.SAML, same)
}

// WebhookFields classifies the fields of a webhook that exists.
var WebhookFields = Fields[Stream]{
	{Go: "Title", Name: "title", Effect: Neutral},
	{Go: "URL", Name: "url", Effect: Gives, Needs: DivertsAudit},
	{Go: "Events", Name: "events", Effect: Gives, Needs: DivertsAudit},
	{Go: "State", Name: "enabled", Effect: Gives, Narrows: pausesWebhook, Needs: DivertsAudit},
	{Go: "ID"},
	{Go: "Kind"},
	{Go: "CreatedAt"},
	{Go: "Version"},
	{Go: "Secret"},
	{Go: "OldSecret"},
	{Go: "OldUntil"},
	{Go: "Cursor"},
	{Go: "Pending"},
	{Go: "Sites"},
	{Go: "Failing"},
	{Go: "Status"},
	{Go: "Replayed"},
	{Go: "Client"},
	{Go: "Excluded"},
	{Go: "Verify"},
}

var (
	movesCluster    = Need{Scope: allRights, Why: "would change the address of the cluster. Links, secrets and tokens depend on that address"}
	erasesAudit     = Need{Scope: allRights, Why: "can erase the audit log"}
	affectsTokens   = Need{Scope: ScopeAdminTokens, Why: "affects everybody's tokens"}
	affectsAccounts = Need{Scope: ScopeAdminUsers, Why: "can disable accounts, limit sessions, or change the text that people accept at sign-in"}
	affectsSessions = Need{Scope: AffectsSignIn.Scope, Why: "affects how long people stay signed in"}
	affectsKeys     = Need{Scope: ScopeAdminKeys, Why: "affects the signing keys"}
	affectsClients  = Need{Scope: ScopeAdminClients, Why: "is only for administrators who manage clients"}
)

// SettingsFields classifies the settings of the cluster. The audit entry names each one that changed.
var SettingsFields = Fields[Settings]{
	{Go: "Brand", Name: "the brand", Effect: Neutral},
	{Go: "DefaultRole", Name: "DEFAULT_USER_ROLE", Effect: Gives}, // takes the right to give that role
	{Go: "URL", Name: "KEYSTONE_PUBLIC_URL", Effect: Gives, Needs: movesCluster},
	{Go: "Issuer", Name: "JWT_ISSUER", Effect: Gives, Needs: movesCluster},
	{Go: "KeepIssuer", Name: "KEYSTONE_OAUTH_ISSUER", Effect: Gives, Needs: movesCluster},
	{Go: "InternalURLs", Name: "KEYSTONE_INTERNAL_URLS", Effect: Gives, Needs: movesCluster},
	{Go: "MTLSURL", Name: "KEYSTONE_MTLS_URL", Effect: Gives, Needs: movesCluster},
	{Go: "AuditKeepDays", Name: "KEYSTONE_AUDIT_KEEP_DAYS", Effect: Gives, Needs: erasesAudit},
	{Go: "AuditKeepCount", Name: "KEYSTONE_AUDIT_KEEP_COUNT", Effect: Gives, Needs: erasesAudit},
	{Go: "IgnoredFindings", Name: "KEYSTONE_IGNORE_FINDINGS", Effect: Gives, Needs: erasesAudit}, // it keeps events out of the audit log
	{Go: "SecondFactor", Name: "KEYSTONE_SECOND_FACTOR", Effect: Gives, Needs: OpensAccounts},
	{Go: "SecondFactorFrom", Name: "KEYSTONE_SECOND_FACTOR_FROM", Effect: Gives, Needs: OpensAccounts},
	{Go: "Mail", Name: "the mail server", Effect: Gives, Needs: OpensAccounts}, // it receives reset links
	{Go: "Backups", Name: "the backup schedule", Effect: Gives, Needs: OpensAccounts},
	{Go: "Authorities", Name: "the trusted authorities", Effect: Gives, Needs: OpensAccounts}, // they vouch for directories and providers
	{Go: "Domain", Name: "KEYSTONE_PASSKEY_DOMAIN", Effect: Gives, Needs: OpensAccounts},
	{Go: "DeviceDays", Name: "KEYSTONE_KNOWN_DEVICE_DAYS", Effect: Gives, Narrows: loosensNothing, Needs: AffectsSignIn},
	{Go: "EmailCodes", Name: "KEYSTONE_EMAIL_CODES", Effect: Gives, Needs: AffectsSignIn},
	{Go: "SMS", Name: "the SMS settings", Effect: Gives, Needs: AffectsSignIn},
	{Go: "Listeners", Name: "KEYSTONE_LISTENERS", Effect: Gives, Needs: AffectsSignIn},
	{Go: "WiFiClusterCertificate", Name: "KEYSTONE_WIFI_CERTIFICATE", Effect: Gives, Needs: AffectsSignIn},
	{Go: "Registration", Name: "KEYSTONE_REGISTRATION", Effect: Gives, Narrows: endsRegistration, Needs: AffectsSignIn},
	{Go: "ImportDefaultRole", Name: "KEYSTONE_IMPORT_DEFAULT_ROLE", Effect: Gives, Needs: AffectsSignIn},
	{Go: "Posix", Name: PosixRangeSetting, Effect: Gives, Needs: OpensAccounts}, // the numbers decide who owns files on hosts
	{Go: "NoPersonalKeys", Name: "KEYSTONE_PERSONAL_API_KEYS", Effect: Gives, Narrows: loosensNothing, Needs: AffectsSignIn},
	{Go: "NoPasswordGrant", Name: "KEYSTONE_PASSWORD_GRANT", Effect: Gives, Narrows: loosensNothing, Needs: AffectsSignIn},
	{Go: "NoCommandLineLogin", Name: CommandLineSetting, Effect: Gives, Narrows: loosensNothing, Needs: AffectsSignIn},
	{Go: "Passwords", Name: "the password rules", Effect: Gives, Narrows: loosensNothing, Needs: AffectsSignIn},
	{Go: "Accounts", Name: "the inactivity limit, session limit or notice", Effect: Gives, Needs: affectsAccounts},
	{Go: "InactiveFrom"},
	{Go: "Lockout", Name: "the lockout", Effect: Gives, Narrows: loosensNothing, Needs: AffectsSignIn},
	{Go: "SignIn", Name: "the sign-in times", Effect: Gives, Narrows: loosensNothing, Needs: affectsSessions},
	{Go: "Rates", Name: "the rate limits", Effect: Gives, Needs: AffectsSignIn}, // each of them can keep people out
	{Go: "AccessSeconds", Name: "ACCESS_TOKEN_EXPIRE_MINUTES", Effect: Gives, Narrows: loosensNothing, Needs: affectsTokens},
	{Go: "RefreshSeconds", Name: "REFRESH_TOKEN_EXPIRE_DAYS", Effect: Gives, Narrows: loosensNothing, Needs: affectsTokens},
	{Go: "ServiceSeconds", Name: "SERVICE_TOKEN_EXPIRE_MINUTES", Effect: Gives, Narrows: loosensNothing, Needs: affectsTokens},
	{Go: "RetrySeconds", Name: "KEYSTONE_REFRESH_RETRY_MINUTES", Effect: Gives, Needs: affectsTokens},
	{Go: "TokenFormat", Name: "KEYSTONE_TOKEN_FORMAT", Effect: Gives, Needs: affectsTokens},
	{Go: "Algorithm", Name: "JWT_ALGORITHM", Effect: Gives, Needs: affectsKeys},
	{Go: "KeyDays", Name: "KEYSTONE_KEY_ROTATION_DAYS", Effect: Neutral, Needs: affectsKeys},
	{Go: "KeyPublishSeconds", Name: "KEYSTONE_KEY_PUBLISH", Effect: Neutral, Needs: affectsKeys},
	{Go: "EndpointAssertions", Name: "KEYSTONE_ASSERTION_AUDIENCE", Effect: Gives, Needs: affectsClients},
	{Go: "ClientRules", Name: "the rules for applications that register themselves", Effect: Gives, Needs: affectsClients},
	{Go: "Version"},
}

// Revision is the version of the settings, which have no id.
func (s Settings) Revision() (ID, uint64) { return ID{}, s.Version }
