package iam

import (
	"reflect"
)

// ScopeFields classifies the fields of a scope. Only the name has an effect, and that cannot change.
var ScopeFields = Fields[Scope]{
	{Go: "Name", Name: "name"},
	{Go: "Description", Name: "description"},
	{Go: "Resource", Name: "resource"},
	{Go: "Action", Name: "action"},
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
	OpensAccounts = Need{
		Scope: allRights,
		Why:   "is restricted, because it could be misused to get into other people's accounts or data",
	}
	HearsAudit   = Need{ScopeReadAudit, "sends the audit log to another system", InsufficientScope}
	DivertsAudit = Need{ScopeAdminAudit, "affects the delivery of audit events", InsufficientScope}
)

// ProviderFields classifies the fields of a new or existing identity provider. access.WithdrawnByChange says which
// changes end sessions.
var ProviderFields = Fields[Provider]{
	{Go: "Title", Name: "title"},
	{Go: "Kind", Name: "kind", Needs: AffectsSignIn},
	{Go: "Name", Name: "name", Needs: AffectsSignIn}, // it is in the callback URL
	{Go: "Issuer", Name: "issuer", Needs: AffectsSignIn},
	{Go: "ClientID", Name: "client_id", Needs: AffectsSignIn},
	{Go: "Secret", Name: "client_secret", Needs: AffectsSignIn},
	{Go: "AppleTeam", Name: "apple_team_id", Needs: AffectsSignIn},
	{Go: "AppleKey", Name: "apple_key_id", Needs: AffectsSignIn},
	{Go: "Organizations", Name: "organizations", Needs: AffectsSignIn},
	{Go: "SignUp", Name: "sign_up", Needs: AffectsSignIn},
	{Go: "Disabled", Name: "enabled", Needs: AffectsSignIn},
	{Go: "TrustMFA", Name: "trust_mfa", Needs: OpensAccounts},
	{Go: "TrustEmail", Name: "trust_email", Needs: OpensAccounts},
	{Go: "SyncGroups", Name: "sync_groups", Needs: OpensAccounts},         // groups give roles
	{Go: "CachePasswords", Name: "cache_passwords", Needs: OpensAccounts}, // sites get the hashes
	{Go: "GroupsClaim", Name: "groups_claim", Needs: OpensAccounts},
	{Go: "Domains", Name: "domains", Needs: OpensAccounts},
	{Go: "HideButton", Name: "button", Needs: AffectsSignIn},
	{Go: "Recheck", Name: "recheck", Needs: AffectsSignIn},
	{Go: "Limits", Name: "the limits", Needs: AffectsSignIn},
	{
		Go:    "Directory",
		Name:  "the directory's addresses, base, filter or groups",
		Needs: OpensAccounts,
	}, // it gets passwords and gives roles
	{Go: "SAML", Name: "the SAML settings", Needs: OpensAccounts, When: changesWhoVouches},
	{Go: "ID"},
	{Go: "CreatedAt"},
	{Go: "Version"},
	{Go: "SignOut"},
	{Go: "RemovedRules"},
	{Go: "Brake"},
	{Go: "Faults"},
	{Go: "Outages"},
	{Go: "HasInherited"},
	{Go: "RefreshListsGroups"},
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
	{Go: "Title", Name: "title"},
	{Go: "URL", Name: "url", Needs: DivertsAudit},
	{Go: "Events", Name: "events", Needs: DivertsAudit},
	{Go: "State", Name: "enabled", Needs: DivertsAudit},
	{Go: "ID"},
	{Go: "Kind"},
	{Go: "CreatedAt"},
	{Go: "Version"},
	{Go: "Secret"},
	{Go: "OldSecret"},
	{Go: "OldUntil"},
	{Go: "OlderSecrets"},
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
	movesCluster = Need{
		Scope: allRights,
		Why:   "would change the address of the cluster. Links, secrets and tokens depend on that address",
	}
	erasesAudit     = Need{Scope: allRights, Why: "can erase the audit log"}
	affectsTokens   = Need{Scope: ScopeAdminTokens, Why: "affects everybody's tokens"}
	affectsAccounts = Need{
		Scope: ScopeAdminUsers,
		Why:   "can disable accounts, limit sessions, or change the text that people accept at sign-in",
	}
	affectsSessions = Need{Scope: AffectsSignIn.Scope, Why: "affects how long people stay signed in"}
	affectsUpkeep   = Need{Scope: ScopeAdminCluster, Why: "affects backups or upgrades"}
	affectsKeys     = Need{Scope: ScopeAdminKeys, Why: "affects the signing keys"}
	affectsClients  = Need{Scope: ScopeAdminClients, Why: "is only for administrators who manage clients"}
)

// SettingsFields classifies the settings of the cluster. The audit entry names each one that changed.
var SettingsFields = Fields[Settings]{
	{Go: "Brand", Name: "the brand"},
	{Go: "DefaultRole", Name: "DEFAULT_USER_ROLE"}, // needs the permission to give that role
	{Go: "URL", Name: "KEYSTONE_PUBLIC_URL", Needs: movesCluster},
	{Go: "Issuer", Name: "JWT_ISSUER", Needs: movesCluster},
	{Go: "KeepIssuer", Name: "KEYSTONE_OAUTH_ISSUER", Needs: movesCluster},
	{Go: "InternalURLs", Name: "KEYSTONE_INTERNAL_URLS", Needs: movesCluster},
	{Go: "MTLSURL", Name: "KEYSTONE_MTLS_URL", Needs: movesCluster},
	{Go: "AuditKeepDays", Name: "KEYSTONE_AUDIT_KEEP_DAYS", Needs: erasesAudit},
	{Go: "AuditKeepCount", Name: "KEYSTONE_AUDIT_KEEP_COUNT", Needs: erasesAudit},
	{Go: "AuditRefreshesDaily", Name: "KEYSTONE_AUDIT_REFRESHES", Needs: erasesAudit},
	{Go: "IgnoredFindings", Name: "KEYSTONE_IGNORE_FINDINGS", Needs: erasesAudit}, // it keeps events out of the audit log
	{Go: "SecondFactor", Name: "KEYSTONE_SECOND_FACTOR", Needs: OpensAccounts},
	{Go: "SecondFactorFrom", Name: "KEYSTONE_SECOND_FACTOR_FROM", Needs: OpensAccounts},
	{Go: "Mail", Name: "the mail server", Needs: OpensAccounts}, // it receives reset links
	{Go: "DailyBackups", Name: "KEYSTONE_DAILY_BACKUPS", Needs: affectsUpkeep},
	{Go: "HoldUpgrades", Name: "KEYSTONE_HOLD_UPGRADES", Needs: affectsUpkeep},
	{Go: "Backups", Name: "the backup schedule", Needs: OpensAccounts},
	{Go: "Authorities", Name: "the trusted authorities", Needs: OpensAccounts}, // they vouch for directories and providers
	{Go: "Domain", Name: "KEYSTONE_PASSKEY_DOMAIN", Needs: OpensAccounts},
	{Go: "DeviceDays", Name: "KEYSTONE_KNOWN_DEVICE_DAYS", Needs: AffectsSignIn},
	{Go: "EmailCodes", Name: "KEYSTONE_EMAIL_CODES", Needs: AffectsSignIn},
	{Go: "SMS", Name: "the SMS settings", Needs: AffectsSignIn},
	{Go: "Listeners", Name: "KEYSTONE_LISTENERS", Needs: AffectsSignIn},
	{Go: "WiFiClusterCertificate", Name: "KEYSTONE_WIFI_CERTIFICATE", Needs: AffectsSignIn},
	{Go: "Registration", Name: "KEYSTONE_REGISTRATION", Needs: AffectsSignIn},
	{Go: "ImportDefaultRole", Name: "KEYSTONE_IMPORT_DEFAULT_ROLE", Needs: AffectsSignIn},
	{Go: "Posix", Name: PosixRangeSetting, Needs: OpensAccounts}, // the numbers decide who owns files on hosts
	{Go: "NoPersonalKeys", Name: "KEYSTONE_PERSONAL_API_KEYS", Needs: AffectsSignIn},
	{Go: "NoPasswordGrant", Name: "KEYSTONE_PASSWORD_GRANT", Needs: AffectsSignIn},
	{Go: "NoCommandLineLogin", Name: CommandLineSetting, Needs: AffectsSignIn},
	{Go: "Passwords", Name: "the password rules", Needs: AffectsSignIn},
	{Go: "Accounts", Name: "the inactivity limit, session limit or notice", Needs: affectsAccounts},
	{Go: "InactiveFrom"},
	// Proxies vouch for the addresses of callers, and the pages receive reset tokens.
	{Go: "Web", Name: "the trusted proxies, the allowed origins and hosts, or the pages for links", Needs: OpensAccounts},
	{Go: "Lockout", Name: "the lockout", Needs: AffectsSignIn},
	{Go: "SignIn", Name: "the sign-in times", Needs: affectsSessions},
	{Go: "Rates", Name: "the rate limits", Needs: AffectsSignIn}, // each of them can keep people out
	{Go: "AccessSeconds", Name: "ACCESS_TOKEN_EXPIRE_MINUTES", Needs: affectsTokens},
	{Go: "RefreshSeconds", Name: "REFRESH_TOKEN_EXPIRE_DAYS", Needs: affectsTokens},
	{Go: "ServiceSeconds", Name: "SERVICE_TOKEN_EXPIRE_MINUTES", Needs: affectsTokens},
	{Go: "RetrySeconds", Name: "KEYSTONE_REFRESH_RETRY_MINUTES", Needs: affectsTokens},
	{Go: "TokenFormat", Name: "KEYSTONE_TOKEN_FORMAT", Needs: affectsTokens},
	{Go: "Algorithm", Name: "JWT_ALGORITHM", Needs: affectsKeys},
	{Go: "KeyDays", Name: "KEYSTONE_KEY_ROTATION_DAYS", Needs: affectsKeys},
	{Go: "KeyPublishSeconds", Name: "KEYSTONE_KEY_PUBLISH", Needs: affectsKeys},
	{Go: "EndpointAssertions", Name: "KEYSTONE_ASSERTION_AUDIENCE", Needs: affectsClients},
	{Go: "ClientRules", Name: "the rules for applications that register themselves", Needs: affectsClients},
	{Go: "Version"},
}

// Revision is the version of the settings, which have no id.
func (s Settings) Revision() (ID, uint64) { return ID{}, s.Version }
