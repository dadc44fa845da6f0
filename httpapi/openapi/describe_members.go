package openapi

import (
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

// The rules, examples and descriptions of fields are looked up by "Type.field", and then by "field" alone. An entry is
// skipped if the field has another kind of value, so that one name can mean different things.

var (
	uuid  = engine.Object{{"format", "uuid"}}
	email = engine.Object{{"format", "email"}, {"maxLength", 254}}
	count = engine.Object{{"minimum", 0}}
	uri   = engine.Object{{"format", "uri"}, {"maxLength", 1000}}
	rowID = engine.Object{}

	optionalEmail = engine.Object{{"pattern", "^$|@"}, {"maxLength", 254}} // "" is none

	feedAge = engine.Object{{"minimum", int(iam.MinFeedAge.Seconds())}, {"maximum", int(iam.MaxFeedAge.Seconds())}}

	tokenType = engine.Object{{"enum", []string{"Bearer", "DPoP"}}}
)

const shortCode = "BCDF-GHJK-LMNP"

// rules are a field's constraints beyond its type. For a list, they apply to the items.
var rules = map[string]engine.Object{
	// A row without a UUID is refused on its own, and does not fail the batch.
	"ImportGroup.id": rowID, "ImportFormerPosix.id": rowID, "Claim.type": {{"enum", []string{"string", "list", "boolean", "number"}}},
	"ImportScope.id": rowID, "ImportRole.id": rowID, "ImportUser.id": rowID, "ImportClient.id": rowID, "ImportSession.id": rowID, "ImportDeleted.id": rowID,
	"ImportNote.id": rowID, "ImportUser.email": {}, "on_conflict": {{"enum", []string{"skip", "rename", "fail"}}},
	"ImportPerson.email": {}, "ImportInvitation.email": {},
	"ImportNote.outcome": {{"enum", []string{"created", "updated", "unchanged", "deleted", "refused", "kept"}}},

	"id": uuid, "session_id": uuid, "request_id": {{"maxLength", 64}}, "email": email,

	"GroupMember.email": optionalEmail,
	"User.email":        optionalEmail, "UpdateUserRequest.email": optionalEmail, "SetupLink.purpose": {{"enum", []string{"invitation", "reset"}}},
	"User.username": {{"minLength", 2}, {"maxLength", 50}}, "RegisterRequest.username": username, "CreateUserRequest.username": username,
	"RegisterRequest.password": newPassword, "CreateUserRequest.password": newPassword, "new_password": newPassword,
	"password": secretText, "current_password": secretText, "client_secret": secretText,

	"TokenRequest.grant_type":        {{"enum", []string{"password"}}},
	"RefreshRequest.grant_type":      {{"enum", []string{"refresh_token"}}},
	"ServiceTokenRequest.grant_type": {{"enum", []string{"client_credentials"}}},
	"GrantRequest.grant_type":        {{"enum", []string{"authorization_code", "refresh_token", "client_credentials", "password", iam.GrantDeviceCode, iam.GrantTokenExchange}}},
	"TokenResponse.token_type":       tokenType,
	"Introspection.token_type":       tokenType,
	"token_type_hint":                {{"examples", []any{"access_token", "refresh_token"}}},
	"expires_in":                     count, "exp": count, "iat": count, "nbf": count, "sessions_terminated": count,

	"SavedFile.kind":        {{"enum", []string{api.SavedKit, api.SavedBackup, api.SavedDownload}}},
	"client_type":           {{"enum", []string{"confidential", "public"}}},
	"access_token_lifetime": count, "refresh_token_lifetime": count, "rate_limit_per_minute": count, "rate_limit_per_hour": count, "total_requests": count,
	"CreateClientRequest.access_token_lifetime": {{"minimum", 0}, {"maximum", 86400}},
	"grace_seconds": count, "user_count": count,
	"token_format": {{"enum", append([]string{""}, iam.TokenFormats...)}}, "token_algorithm": {{"enum", append([]string{""}, iam.ClientAlgorithms...)}},

	"redirect_uris": uri, "post_logout_redirect_uris": uri,
	"grant_types": {{"enum", iam.GrantTypes}}, "id_token_signed_response_alg": {{"enum", append([]string{""}, iam.ClientAlgorithms...)}},
	"Client.id_token_signed_response_alg": {{"enum", iam.ClientAlgorithms}},

	"ConfirmDateRequest.date": {{"format", "date"}},

	"phone": {{"pattern", `^(\+[1-9][0-9]{6,14})?$`}}, "locale": {{"maxLength", 35}},

	"total": count, "page": {{"minimum", 1}}, "per_page": {{"minimum", 1}, {"maximum", 100}}, "pages": count,

	"Health.status": {{"enum", []string{"healthy", "unhealthy"}}},
	"Health.role":   roleOfNode, "Node.role": roleOfNode,
	"Node.state":  {{"enum", []string{"alive", "dead", "unknown"}}},
	"Live.status": {{"const", "alive"}},

	"Webhook.state":  {{"enum", []string{"active", "paused", "behind"}}},
	"Receiver.state": {{"enum", []string{"active", "paused", "off", "behind"}}}, "Receiver.delivery": {{"enum", []string{"push", "poll"}}},

	"Provider.kind": providerKind, "ProviderRequest.kind": providerKind, "Provider.issuer": uri, "callback_url": {{"maxLength", 1000}},

	"Finding.severity": {{"enum", []string{"critical", "warning", "next"}}},
	"Alert.severity":   {{"enum", []string{"critical", "warning"}}},
	"Attention.status": {{"enum", []string{"ok", "attention", "unknown"}}},

	"Site.state": {{"enum", []string{api.SiteActive, api.SiteExpired, api.SiteUnconfirmed, api.SitePaused, api.SiteRetired}}}, "SiteEvent.break": {{"enum", []string{iam.BreakGap, iam.BreakFork}}},
	"SiteStatus.state": {{"enum", []string{
		api.FeedValid, api.FeedEnding, api.FeedExpired, api.FeedClockBehind, api.FeedRetired, api.FeedNone, api.FeedRequested, api.FeedApplying,
	}}},
	"Site.max_age": feedAge, "SiteSpec.max_age": feedAge, "ExposedPerson.email": optionalEmail, "SiteBlock.user_id": uuid,

	"Key.status":        {{"enum", []string{"published", "signing", "retired"}}},
	"AuditEvent.result": {{"enum", []string{iam.AuditSuccess, iam.AuditRefused}}},
}

var (
	username    = engine.Object{{"minLength", 2}, {"maxLength", 50}}
	newPassword = engine.Object{{"format", "password"}, {"minLength", 1}}
	secretText  = engine.Object{{"format", "password"}}

	providerKind = engine.Object{{"enum", []string{"oidc", "google", "microsoft", "apple", "github", "gitlab", "ldap", "saml"}}}
	roleOfNode   = engine.Object{{"enum", []string{"", "leader", "follower", "candidate", "nonvoter", "forming"}}}
)

// samples are example values.
var samples = map[string]any{ //nolint:gosec // they are made up
	"id": engine.SampleID, "session_id": engine.SampleID, "jti": engine.SampleID, "request_id": engine.SampleID, "username": "alice", "email": "alice@example.com",
	"Group.name": "Sales Team", "GroupSpec.name": "Sales Team", "ImportGroup.name": "Sales Team", "groups": []string{}, "parents": []string{}, "member_count": 12,
	"organization": leftOut{}, "Organization.name": "acme", "OrganizationSpec.name": "acme", "Organization.group": "org/acme",
	"Organization.title": "Acme Ltd", "OrganizationSpec.title": "Acme Ltd", "Organization.provider": "", "OrganizationSpec.provider": "",
	"Organization.admins": []string{}, "OrganizationSpec.admins": []string{}, "Organization.disabled": false, "OrganizationSpec.disabled": false,
	"Group.provider": "", "GroupSpec.provider": "", "Group.external_id": "", "GroupSpec.external_id": "", "add": []string{"alice"}, "remove": []string{},
	"allowed_roles": []string{}, "allowed_groups": []string{}, "admit": []string{}, "claims": map[string]api.Claim{"policy": {From: "attributes.policy"}}, "groups_claim": "",
	"package_name": "com.example.app", "sha256_cert_fingerprints": []string{"14:6D:E9:83:C5:73:06:50:D8:EE:B9:95:2F:34:FC:64:16:A0:83:42:E6:1D:BE:A8:8A:04:96:B2:3F:CF:44:E5"},
	"ConfirmDateRequest.date": "2027-03-01",
	"SetTimeRequest.time":     "2027-03-01T14:30:00Z",

	"team_id": "ABCDE12345", "bundle_id": "com.example.app", "passkey_origins": []string{}, "origins": []string{"https://auth.example"},
	"SettingsPreview.changed": []string{"KEYSTONE_PUBLIC_URL"}, "SettingEffect.code": "issuer_stays", "SettingEffect.summary": "JWT_ISSUER stays https://auth.example.com.",
	"SettingEffect.remedy": "To move the issuer too, run: keystone settings unset JWT_ISSUER", "SettingEffect.subjects": []string{}, "SettingEffect.blocks": false,
	"open_paths": []string{}, "routes": []string{}, "ProxyConfig.proxy": "nginx", "ProxyConfig.file_name": "nginx.conf", "ProxyConfig.text": "# nginx: include this file in the http block.",
	"web_origins": []string{}, "default_scopes": []string{}, "token_roles": []string{}, "service_roles": []string{}, "role_names": map[string]api.RoleName{},
	"workload": leftOut{}, "Workload.issuer": "https://kubernetes.default.svc.cluster.local", "Workload.subject": "system:serviceaccount:shop:billing",
	"Workload.claims": leftOut{}, "Workload.jwks": leftOut{}, "Workload.jwks_uri": leftOut{}, "Workload.ca": leftOut{}, "Workload.bearer_token": leftOut{}, "has_bearer_token": leftOut{},
	"TokenQuestion.token": "eyJhbGciOiJFUzI1NiJ9.e30.c2lnbmF0dXJl", "TokenExplanation.active": false, "TokenExplanation.reason": "revoked", "TokenExplanation.explanation": "The token was revoked.",
	"TokenExplanation.remedy": "Get a new token.", "TokenExplanation.notes": []string{}, "genuine": true, "TokenExplanation.claims": leftOut{}, "TokenExplanation.answer": leftOut{},
	"ClientSpec.kind":    leftOut{},
	"RecordedCheck.node": "n1", "RecordedCheck.request_id": "7f3c9a1e5b2d4c68", "RecordedCheck.trace_id": leftOut{}, "RecordedCheck.endpoint": "/oauth2/introspect",
	"RecordedCheck.subject": engine.SampleID, "RecordedCheck.duration_ms": 0.2, "RecordedCheck.reason": "revoked", "RecordedCheck.explanation": "The token was revoked.",
	"RecordedCheck.phases": leftOut{}, "RecordedCheck.remedy": "Get a new token.", "RefusalCount.reason": "revoked", "TokenRefusals.silent_nodes": []string{},
	"AuditEvent.site": leftOut{}, "site_break": leftOut{},
	"protocol": leftOut{}, "ClientOptions.passwords": leftOut{}, "ClientDetails.passwords": leftOut{}, "ClientOptions.radius": leftOut{}, "ClientDetails.radius": leftOut{}, "DevicePassword.password": "ks-abcd-efgh-jkmn-pqrs-tuvw",
	"linux": leftOut{}, "sudo_group": leftOut{},
	"RoleName.name": "admin", "RoleName.client": "shop", "refresh_expires_in": 1800,
	"namespace": "android_app", "relation": []string{"delegate_permission/common.get_login_creds"}, "AppleWebCredentials.apps": []string{"ABCDE12345.com.example.app"},
	"effective_groups": []string{}, "effective_roles": []string{"user"}, "decision": "admitted",
	"password": "Correct-horse-7", "current_password": "Correct-horse-7", "new_password": "Other-zebra-21",
	"first_name": "Alice", "last_name": "Liddell", "display_name": "Alice", "full_name": "Alice Liddell", "bio": "Fond of rabbits.",
	"phone": "+4930123456", "phone_verified": false, "locale": "en-GB", "attributes": map[string]string{"department": "sales"},
	"file_name": "people.csv", "ImportFileReport.source": "file-people", "ImportFileReport.format": "csv", "ImportFileReport.encoding": "utf-8", "ImportRequest.partial": leftOut{},
	"ImportFactor.kind": "passkey", "registrant": "registration",
	"most_suspended": leftOut{}, "at_brake": leftOut{}, "strict_factors": leftOut{}, "exact_roles": leftOut{}, "count_sign_ins": leftOut{}, "access_changes": leftOut{}, "ImportResponse.sign_ins": leftOut{}, "expected_suspensions": leftOut{}, "keep_factor_owners": leftOut{}, "unreadable_fields": leftOut{},
	"withhold_gains": leftOut{}, "trust_passwords": leftOut{}, "confirmed_copy": leftOut{}, "ImportRequest.sync": leftOut{}, "ImportState.sync": leftOut{},
	"ImportRequest.restrictions": leftOut{}, "ImportState.restrictions": leftOut{},
	"ImportSync.state": "running", "ImportSync.doubts": leftOut{},
	"ImportResponse.restricted": leftOut{}, "ImportResponse.suspended": leftOut{}, "ImportCounts.restricted": leftOut{}, "ImportCounts.suspended": leftOut{},
	"is_active": true, "is_verified": true, "is_superuser": false, "is_outsider": false, "is_trusted": false, "is_locked": false, "current": true,
	"roles": []string{"user"}, "scopes": []string{"read:profile", "write:profile"}, "ip_address": "203.0.113.7",
	"user_agent": "Mozilla/5.0", "token": "ksr_0Zr3Nq8u", "scope": "read:profile", "subject": "alice",

	"logo": "iVBORw0KGgo=", "color": "#284ea7", "client_name": "Billing", "client_id": "billing", "client_secret": "ksc_5f0c9a", "Client.name": "Billing", "Client.environment": []string{"OIDC_ISSUER=https://auth.example", "OIDC_CLIENT_ID=billing"}, "CreateClientRequest.name": "Billing", "client_type": "confidential",
	"Client.scopes": []string{"read:reports"}, "CreateClientRequest.scopes": []string{"read:reports"},
	"audiences": []string{"https://reports.example"}, "access_token_lifetime": 900, "refresh_token_lifetime": 2592000,
	"token_format": "jwt", "token_algorithm": "RS256",
	"rate_limit_per_minute": 600, "rate_limit_per_hour": 10000, "allowed_ips": []string{"10.0.0.0/8", "2001:db8::/32"},
	"contact_email": "billing@example.com", "website_url": "https://billing.example", "webhook_url": "https://billing.example/hook",
	"total_requests": 12345, "grace_seconds": 3600,
	"redirect_uris": []string{"https://billing.example/callback"}, "first_party": false, "requestable_scopes": []string{"read:reports"},
	"grant_types": []string{"authorization_code", "refresh_token"}, "require_pkce": true, "id_token_signed_response_alg": "RS256",
	"post_logout_redirect_uris": []string{"https://billing.example"}, "backchannel_logout_uri": "https://billing.example/logout",

	"Scope.name": "read:reports", "CreateScopeRequest.name": "read:reports", "resource": "reports", "action": "read",
	"description": "A human-readable description.", "Role.name": "editor", "user_count": 3, "RoleRequest.name": "editor", "PatchRoleRequest.name": "editor", "PatchScopeRequest.name": "read:reports",
	"ReplaceClientRequest.name": "Billing", "PatchClientRequest.name": "Billing",
	"allowed": true, "sequence": 1042,

	"Webhook.title": "CRM", "WebhookSecret.title": "CRM", "WebhookSettings.title": "CRM", "Webhook.state": "active", "Receiver.state": "active", "Receiver.delivery": "push", "Receiver.failing_status": 503, "WebhookSecret.state": "active", "Webhook.failing_status": 503, "WebhookSecret.failing_status": 503,
	"failing_cause": leftOut{}, "BackupStatus.failures": leftOut{},

	"Provider.name": "google", "ProviderRequest.name": "google", "ProviderUpdate.name": "google", "Provider.kind": "google", "ProviderRequest.kind": "google", "title": "Google",
	"domains": []string{"example.org"}, "button": false, "ProviderUpdate.issuer": leftOut{}, "idp": leftOut{}, "AccessPreviewRequest.create": leftOut{},
	"AuditEvent.provider": leftOut{}, "Session.provider": leftOut{}, "UserSession.provider": leftOut{}, "Browser.provider": leftOut{},
	"Provider.issuer": "https://accounts.google.com", "ProviderRequest.issuer": "", "callback_url": "https://auth.example/login/with/google/callback", "has_client_secret": true,
	"apple_team_id": "", "apple_key_id": "", "organizations": []string{}, "base_dn": "", "user_filter": "", "group_roles": []string{},
	"session_limit_seconds": 43200, "key_limit_seconds": 2592000, "site_limit_seconds": 15552000,
	"AccountsRequest.after": engine.SampleID, "AccountsChanged.next": engine.SampleID, "AccountsChanged.changed": 100,
	"AccountsRequest.dry_run": leftOut{}, "AccountsChanged.losing_credentials": leftOut{},
	"SkippedAccount.reason": "has the protected role admin",
	"addresses":             []string{}, "group_base_dn": "", "ProviderTestStep.step": "discovery", "ProviderTestStep.result": "https://accounts.google.com",
	"Provider.metadata_url": "", "saml_metadata_url": "", "saml_metadata": "", "saml_attributes": []string{}, "saml_sign_out": false, "saml_encryption": false, "sign_up": true, "trust_mfa": false, "trust_email": false, "enabled": true, "works": true, "problem": "",

	"message": "Done.", "sessions_terminated": 1, "total": 1, "page": 1, "per_page": 20, "pages": 1, "next_cursor": nil,
	"status": "healthy", "Live.status": "alive", "version": "v1.0.0", "node": "node-1", "name": "node-1", "role": "leader", "leader": "node-1",
	"applied_index": 1042, "cluster_id": engine.SampleID, "term": 3, "address": "10.0.0.7:7400", "http": "10.0.0.7:8000", "state": "alive", "lag": 0,
	"state_hash": "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08", "state_hash_index": 1000, "agrees": true,

	"issuer": "keystone-auth", "token_endpoint": "https://auth.example/oauth2/token", "revocation_endpoint": "https://auth.example/oauth2/revoke",
	"introspection_endpoint": "https://auth.example/oauth2/introspect", "jwks_uri": "https://auth.example/.well-known/jwks.json",
	"grant_types_supported": []string{"authorization_code", "refresh_token", "client_credentials", iam.GrantDeviceCode, iam.GrantTokenExchange}, "response_types_supported": []string{"code"},
	"token_endpoint_auth_methods_supported":         []string{"client_secret_basic", "client_secret_post", "none"},
	"revocation_endpoint_auth_methods_supported":    []string{"client_secret_basic", "client_secret_post", "none"},
	"introspection_endpoint_auth_methods_supported": []string{"client_secret_basic", "client_secret_post"},
	"ResourceMetadata.resource":                     "https://auth.example", "authorization_servers": []string{"https://auth.example"}, "resource_name": "Keystone",
	"resource_documentation": "https://auth.example/docs", "ResourceMetadata.scopes_supported": []string{"read:profile", "write:profile"}, "bearer_methods_supported": []string{"header"},
	"subject_types_supported": []string{"public"}, "id_token_signing_alg_values_supported": []string{"ES256"}, "email_verified": true,

	"ClientMetadata.jwks": leftOut{}, "ClientMetadata.jwks_uri": leftOut{}, "ClientInformation.jwks": leftOut{}, "ClientInformation.jwks_uri": leftOut{}, "ClientInformation.client_secret": leftOut{}, "client_secret_expires_at": leftOut{},
	"client_uri": "https://notes.example", "token_endpoint_auth_method": "none", "response_types": []string{"code"}, "client_id_issued_at": 1798000000,
	"registration_access_token": "ksm_5f0c9a", "registration_client_uri": "https://auth.example/oauth2/register/app-m2x7", "registration_endpoint": leftOut{}, "client_id_metadata_document_supported": leftOut{},
	"Client.jwks": leftOut{}, "SignIn.jwks": leftOut{}, "PatchClientRequest.jwks": leftOut{}, "Client.jwks_uri": leftOut{}, "SignIn.jwks_uri": leftOut{}, "PatchClientRequest.jwks_uri": leftOut{}, "Introspection.cnf": leftOut{}, "Introspection.act": leftOut{}, "require_pushed_authorization_requests": false, "dpop_bound_access_tokens": false,
	"pushed_authorization_request_endpoint": "https://auth.example/oauth2/par", "token_endpoint_auth_signing_alg_values_supported": []string{"ES256", "PS256", "EdDSA"},
	"introspection_endpoint_auth_signing_alg_values_supported": []string{"ES256", "PS256", "EdDSA"}, "revocation_endpoint_auth_signing_alg_values_supported": []string{"ES256", "PS256", "EdDSA"},
	"dpop_signing_alg_values_supported": []string{"ES256", "PS256", "EdDSA"}, "request_object_signing_alg_values_supported": []string{"ES256", "PS256", "EdDSA"},
	"authorization_signing_alg_values_supported": []string{"ES256", "EdDSA", "RS256", "PS256"}, "introspection_signing_alg_values_supported": []string{"ES256"}, "request_uri": "urn:ietf:params:oauth:request_uri:AQAHm8k", "dpop_jkt": "0ZcOCORZNYy-DWpqq30jZyJGHTN0d2HglBV3uiguA4I",
	"code_challenge": "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM", "code_challenge_method": "S256", "PushedRequest.response_type": "code", "PushedRequest.redirect_uri": "https://shop.example/callback", "PushedRequest.request": leftOut{}, "PushedRequest.state": "af0ifjsldkj",

	"without_password": false, "must_change_password": false, "no_password": leftOut{}, "setup_link_expires_at": leftOut{}, "send_email": false,
	"MembersRequest.only_shorten": leftOut{}, "suspended_api_keys": leftOut{},
	"MembersRequest.keep_longer": leftOut{}, "MembersRequest.permanent": leftOut{}, "email_in_doubt": leftOut{},
	"SitePreview.ends_client_keys": leftOut{},

	"is_robot": leftOut{}, "robots": leftOut{}, "paused_robot_keys": leftOut{}, "ended_keys": leftOut{},

	"expire_sooner": leftOut{}, "account_expires_at": leftOut{}, "closed_to_outsiders": leftOut{},

	"MembersRequest.until": leftOut{}, "UpdateUserRequest.role_ends": leftOut{}, "ImportUser.memberships": leftOut{},
	"offboarded_at": leftOut{}, "second_factor_was_required": leftOut{}, "ClusterSetting.pending": leftOut{},
	"Membership.role": leftOut{}, "Membership.group": "Engineering", "Membership.source": "administrator", "Membership.state": "active", "Membership.provider": leftOut{},
	"GroupMember.source": "administrator", "GroupMember.state": "active", "GroupMember.provider": leftOut{}, "GroupMember.no_access": leftOut{},
	"User.expires_at": leftOut{}, "CreateUserRequest.expires_at": leftOut{}, "UpdateUserRequest.expires_at": leftOut{}, "SetupLinkRequest.expires_in": 86400,
	"APIKeyRequest.name": "Nightly export", "APIKeyRequest.scopes": []string{"read:orders"}, "APIKeyRequest.expires_in_days": 90, "APIKeyRequest.application": leftOut{},
	"Credential.type": "api_key", "Credential.title": "API key", "Credential.name": "Nightly export", "CredentialParty.kind": "user", "CredentialParty.name": "ada",
	"SuspendedAPIKeys.warning": leftOut{}, "SuspendedAPIKeysRequest.ids": leftOut{}, "SuspendedAPIKeysRequest.all": true, "SessionsEnded.made_for_others": leftOut{},
	"SSHKeyRequest.public_key": sampleSSHKey, "SSHKey.public_key": sampleSSHKey, "SSHCertificateRequest.public_key": sampleSSHKey, "SSHAuthority.public_key": sampleSSHKey,
	"secret_fingerprint": "5f3a9c1e", "daily_folder": "/var/lib/keystone-backups/daily", "kit_outdated": "the cluster secret has changed",
	"SSHKey.fingerprint": sampleSSHFingerprint, "SSHCertificate.fingerprint": sampleSSHFingerprint, "SSHAuthority.fingerprint": sampleSSHFingerprint,
	"SSHKeyRequest.name": "Work laptop", "SSHKey.name": "Work laptop", "SSHKey.suspended": leftOut{}, "SSHKey.fed": leftOut{}, "ImportUser.ssh_keys": leftOut{},
	"ImportRequest.api_keys": leftOut{}, "ImportAPIKey.key_hash": strings.Repeat("5f3a9c1e", 8),
	"keys_end_for_good": leftOut{}, "ImportAPIKey.organization": leftOut{}, "ImportAPIKey.organization_title": leftOut{}, "ImportAPIKey.roles": leftOut{},
	"APIKey.paused_since": leftOut{}, "SuspendedAPIKeysRequest.limit": leftOut{}, "SuspendedAPIKeysRequest.after": leftOut{},
	"ImportRequest.former_posix": leftOut{}, "name_digests": []string{}, "ImportFormerPosix.numbers": []int{5001}, "ImportFormerPosix.is_group": false,
	"SSHLoginRequest.client_id": "servers", "SSHCertificate.client_id": "servers", "SSHCertificate.serial": 4711, "SSHCertificate.posix_name": "ada",
	"SSHCertificate.principal": "keystone:servers:ada", "SSHCertificate.certificate": "ssh-ed25519-cert-v01@openssh.com AAAA…", "SSHCertificateRequest.device_code": "ksd_AQAHm8k",
	"Listeners.ldap": "ldap://auth.example.com:389", "Listeners.ldaps": "ldaps://auth.example.com:636", "Listeners.radius": "auth.example.com:1812",
	"Listeners.radsec": "auth.example.com:2083", "Listeners.server_name": "keystone.internal", "Listeners.cluster_authority": true,
	"Listeners.ca_certificate": "-----BEGIN CERTIFICATE-----\n…", "Listeners.ca_fingerprint": "14:6D:E9:83:…",
	"AppCertificate.names": []string{"wiki.ship.example"}, "AppCertificate.serial": "5F3A9C1E", "AppCertificate.issued_by": "operator", "AppCertificate.state": "valid",
	"AppCertificates.domains": []string{"ship.example"}, "root_file_name": "keystone-ca-k7q2mx.crt", "csr": "-----BEGIN CERTIFICATE REQUEST-----\n…",
	"AppCertificateRequest.names": []string{"wiki.ship.example"}, "AppCertificateRequest.replace": false, "AppCertificateRenewal.force": false,
	"chain_pem": "-----BEGIN CERTIFICATE-----\n…", "root_pem": "-----BEGIN CERTIFICATE-----\n…", "AppDomainRequest.domain": "ship.example", "AppDomainRequest.dry_run": true,
	"AppDomainChange.domain": "ship.example", "AppDomainChange.effects": []string{"Every device needs the new root before it can open an application in that domain."},
	"NodeListener.node": "a", "NodeListener.protocol": "ldaps", "NodeListener.address": "10.0.0.7:636", "NodeListener.node_setting": false, "NodeListener.problem": leftOut{},
	"ClusterListeners.silent_nodes": []string{}, "BackupKey.recipient": "age1…", "BackupKey.identity": "AGE-SECRET-KEY-1…",
	"Listeners.https_ca_certificate": "-----BEGIN CERTIFICATE-----\n…", "Listeners.https_ca_fingerprint": "14:6D:E9:83:…",
	"posix_name": leftOut{}, "uid_number": leftOut{}, "gid_number": leftOut{}, "PosixRequest.posix_name": "alovelace", "PosixRequest.uid_number": 5001,
	"AccessLoss.device_passwords": leftOut{}, "GracePeriodLoss.device_passwords": leftOut{},
	"UndoneChange.change": "deleted", "UndoneChange.effect": "suspended", "UndoneChange.subject_type": "user", "UndoneChange.name": "ada",
	"UndoneChange.subject_id": "0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d", "UndoneChange.detail": leftOut{}, "UndoneChange.actor": "operator",
	"UndoneChange.actor_name": leftOut{}, "UndoneChange.may_be_stolen": leftOut{},
	"UndoneGroup.change": "deleted", "UndoneGroup.effect": "suspended", "UndoneGroup.actor": "operator", "UndoneGroup.actor_name": leftOut{},
	"UndoneChangesRequest.change": "deleted", "UndoneChangesRequest.numbers": leftOut{}, "UndoneChangesRequest.names": leftOut{},
	"UndoneChangesRequest.actor": leftOut{}, "UndoneChangesRequest.all": leftOut{}, "UndoneChangesRequest.dry_run": leftOut{},
	"APIKeysChanged.ids": []string{"0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d"}, "APIKey.suspended": leftOut{},
	"APIKey.last_four": "x7Qk", "APIKey.rotated": leftOut{}, "APIKey.paused": leftOut{}, "APIKeyRotation.grace_seconds": 86400,
	"APIKey.name": "Nightly export", "APIKey.scopes": []string{"read:orders"}, "APIKey.key": "ksk_…", "APIKey.application": leftOut{},
	"delivery": "queued", "setup_link_delivery": "queued", "delivery_problem": "The mail server was unreachable, or it temporarily refused the email.", "UnsentEmail.purpose": "setup_link",
	"managed_by": []string{}, "allow_requests": false, "require_second_person": false, "max_membership": 0, "MembersChanged.until": leftOut{},
	"MembersRequest.reason": leftOut{}, "CreateUserRequest.reason": leftOut{}, "UpdateUserRequest.reason": leftOut{},
	"manager_ids": leftOut{}, "code_url": "https://auth.example.com/join", "SetupLink.code": shortCode, "ImportInvitation.code": shortCode,
	"GroupInvitationRequest.groups": []string{"Sales Team"}, "GroupInvitation.groups": []string{"Sales Team"}, "GroupInvitationRequest.note": "Open day", "GroupInvitation.note": "Open day",
	"max_uses": 20, "uses": 3, "GroupInvitationRequest.expires_in": 86400, "GroupInvitation.made_by": "ada", "GroupInvitation.code": shortCode,
	"GroupInvitation.url": "https://auth.example.com/join?token=…", "GroupInvitation.qr_svg": "<svg>…</svg>", "GroupInvitationRequest.until": leftOut{}, "AccessApproval.until": leftOut{},
	"NewAccessRequest.application": "wiki", "NewAccessRequest.group": leftOut{}, "NewAccessRequest.reason": "For the release notes",
	"AccessRequest.application": "wiki", "AccessRequest.group": "Sales Team", "AccessRequest.reason": "For the release notes", "AccessRequest.state": "waiting",
	"may_approve": true, "may_decline": true,
	"SetupLink.purpose": "invitation", "SetupLink.url": "https://auth.example.com/setup?token=…", "SetupLink.qr_svg": "<svg>…</svg>", "SetupLink.sent_to": leftOut{},
	"Client.client_secret": leftOut{}, "User.locked_until": leftOut{}, "User.external_id": leftOut{}, "external_id": "4711", "ignore_rate_limits": false, "AuditEvent.count": leftOut{}, "AuditEvents.partial": leftOut{},
	"AuditCheckpoints.next": leftOut{}, "notice": leftOut{}, "trouble": leftOut{}, "PasswordSet.temporary_password": leftOut{}, "Stats.active_users": 1150, "Stats.users": 1200,
	"Stats.clients": 12, "Stats.roles": 5, "Stats.scopes": 20, "Stats.sessions": 800, "Stats.revocations": 3, "Stats.keys": 2, "remembered_tokens": 640,
	"store_bytes": 8388608, "log_index": 1042, "uptime_seconds": 86400, "Key.kid": "k1", "Key.algorithm": "ES256", "Key.status": "signing",
	"AuditEvent.client_id": leftOut{}, "AuditEvent.user_id": leftOut{}, "AuditEvent.username": leftOut{}, "AuditEvent.cause": leftOut{},
	"AuditEvent.explanation": leftOut{}, "AuditEvent.other_request_ids": leftOut{}, "AuditEvent.routine": leftOut{}, "AuditEvent.import": leftOut{}, "Session.application": leftOut{}, "UserSession.application": leftOut{},
	"AuditEvent.type": "user.created", "actor": engine.SampleID, "target": engine.SampleID, "AuditEvent.result": iam.AuditSuccess, "AuditEvent.reason": "",
	"hash":                      "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
	"previous_hash":             "60303ae22b998861bce3b28f33eec1be758a213c86c93c076dbe9f558c11c752",
	"AuditCheckpoint.key":       "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a",
	"AuditCheckpoint.signature": "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e065224901555fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b",
	"AuthzVerdict.reason":       "granted_by_role", "AuthzCheck.subject": engine.SampleID, "AuthzCheck.scope": "read:reports", "immediately": false,

	"Finding.code": "node_down", "Finding.summary": "Nodes that do not answer: 1.", "Finding.remedy": "Start them, or remove them from the cluster.",
	"Finding.command": "keystone cluster status", "Finding.subjects": []string{"node-3"}, "Finding.manual": "/docs/guide/run/recover.html",
	"Alert.code": "node_down", "Alert.node": "node-3", "Alert.summary": `The node "node-3" does not answer.`, "Alert.remedy": "Start it, or remove it from the cluster.",
	"Alert.manual": "/docs/guide/run/recover.html", "Alert.reported_by": []string{"node-1", "node-2"}, "Attention.status": "attention", "Node.down_since": leftOut{},

	"SiteProfile.name": "ships", "SiteProfileSpec.name": "ships", "Site.profile": "ships", "SiteSpec.profile": "ships", "admin_groups": []string{"Officers"},
	"SiteProfile.clients": []string{"billing"}, "SiteProfileSpec.clients": []string{"billing"}, "SiteSelection.clients": []string{"billing"},
	"max_extension": 1209600, "emergency_extension": 0, "variables": map[string]string{"domain": "ship7.example"}, "Site.format": 2,
	"Site.settings": sampleSiteSettings, "SiteSpec.settings": leftOut{}, "SiteProfile.settings": sampleSiteSettings, "SiteProfileSpec.settings": sampleSiteSettings,
	"Site.attention": []string{api.AttentionEnding}, "AttentionCount.reason": api.AttentionEnding, "Site.warnings": []string{}, "SitePreview.warnings": []string{},
	"Client.ended": leftOut{}, "WebhookSecret.ended": leftOut{},
	"SitePreview.losses": []string{}, "SiteLoss.text": "Feeds expire sooner", "SiteLoss.count": 1, "SiteLoss.sites": []string{"ship7"}, "site_rights": leftOut{},
	"SiteSettingDifference.name": "MAX_LOGIN_ATTEMPTS", "SiteSettingDifference.required": "5", "SiteSettingDifference.at_site": "3",
	"Site.name": "ship7", "SiteSpec.name": "ship7", "SiteStatus.name": "ship7", "FeedImport.name": "ship7", "PendingSite.name": "ship7", "SitePreviewRequest.site": leftOut{},
	"Site.url": sampleSite, "SiteSpec.url": sampleSite, "SitePreview.url": sampleSite, "Site.state": api.SiteActive, "SiteStatus.state": api.FeedValid, "max_age": 1209600,
	"Site.clients": []string{"billing"}, "SiteSpec.clients": []string{"billing"}, "SitePreview.clients": []string{"billing"}, "clients_without_secret": []string{"billing"},
	"center_url": "https://auth.example", "SiteStatus.link": "https://auth.example", "SiteLinkRequest.link": "https://auth.example", "link_problem": "",
	"fingerprint": sampleFingerprint, "center_fingerprint": sampleFingerprint, "usernames": []string{"alice"}, "SomePeople.count": 1, "PendingSites.count": 1,
	"SiteSpec.request": "keystone-site-request.…", "SiteEnrollment.request": "keystone-site-request.…", "SiteFile.file_name": "ship7-20270301T120000Z.feed",
	"SiteBlock.reason": "Lost their badge.", "BlockRequest.reason": "Lost their badge.", "SetupCode.code": "k3fa-x7qm-2dnb-w5rt", "ResetExposedRequest.cursor": leftOut{},
	"SiteReadiness.site": "ship7", "SiteReadiness.ready": 21, "not_ready": 1, "UnreadyPerson.reason": api.NotReadyNeedsSetupCode, "PersonSite.name": "ship7", "PersonSite.url": sampleSite,
	"UnreadyPerson.advice": "This person needs a second factor at the site. Create a setup code there.", "PersonSite.reason": leftOut{}, "PersonSite.advice": leftOut{}, "ExposedPerson.directory": leftOut{},
	"ReviewedPerson.sites": []string{"ship7"}, "EndSiteReviewRequest.users": []string{"alice"}, "EndSiteReviewRequest.everybody": leftOut{},
	"HeldClient.addresses": []string{"https://wiki.ship7.auth.example/callback"}, "other_addresses": []string{"https://wiki.example/callback"},
	"ExtensionCode.site": "ship7", "ExtensionCode.code": sampleExtensionCode, "ExtendFeedRequest.code": sampleExtensionCode, "ExtensionCode.duration": 432000,
	"ExtensionCodeRequest.duration": 432000, "PendingRevocation.kind": "user", "PendingRevocation.name": "alice", "PendingRevocation.change": "disabled",
	"SiteAccountRequest.account": "officer", "SiteMembership.kind": "group", "SiteMembership.name": "Bridge", "emergency_requested_by": leftOut{}, "site_users": leftOut{},
	"SiteAccessUser.site": "ship7",
	"SiteEvent.break":     leftOut{}, "ExposedPerson.problem": leftOut{}, "reset_url": leftOut{}, "pending_sites": leftOut{},
	"on_device": []string{"password", "passkey"}, "changed_at_provider": false, "AccountRecovery.next_steps": []string{},
	"reset_mailbox": "alice@example.com", "ended_renewals": leftOut{}, "EndedRenewals.names": []string{"wiki.example.com"},
	"OneTimeCode.code": "k3fa-x7qm-2dnb", "OneTimeCodeRequest.expires_in": 3600, "User.locked_by": leftOut{}, "User.protected_because": leftOut{},
	"obstacle": leftOut{}, "AccessLoss.credentials": leftOut{}, "AccessLoss.clients": leftOut{}, "AccessLoss.sentences": leftOut{}, "afterward": leftOut{},
	"User.no_access": leftOut{}, "User.suspended_by": leftOut{}, "User.credentials_kept_until": leftOut{},
	"AccessLoss.suspended": leftOut{}, "suspended_device_passwords": leftOut{}, "unconfirmed_leavers": leftOut{}, "unchecked": leftOut{},
	"password_lost": leftOut{}, "email_reset_held": leftOut{}, "SetupLink.warning": leftOut{}, "PasswordSet.warning": leftOut{}, "sheet": leftOut{},

	"Sheet.language": "en", "Sheet.direction": "ltr", "Sheet.heading": "Set up your account", "Sheet.recipient": "Your username is alice.",
	"Sheet.above_code": "Open https://auth.example.com/join and enter this code:", "Sheet.above_link": "You can also scan this QR code or open the link below it:",
	"Sheet.terms": "This invitation can be used once, until 5 March 2026, 14:30 UTC.",

	"fed": leftOut{}, "User.site_password": leftOut{}, "User.blocked": leftOut{}, "User.left_directory": leftOut{}, "User.needs_setup_code": leftOut{}, "SessionsEnded.setup_code": leftOut{},

	"Problem.rule": leftOut{}, "FieldProblem.rule": "email", "ImportNote.rule": leftOut{}, "ImportFileNote.rule": leftOut{},
	"error": "not_found", "error_description": "There is no such user.", "path": "/api/v1/users/me", "field": "email", "retry_after": 12,
}

var sampleSiteSettings = map[string]string{"MAX_LOGIN_ATTEMPTS": "3"}

const sampleExtensionCode = "06DN-3T8W-QG0N-0K7P-2XRM-9BVA"

const sampleSite, sampleFingerprint = "https://ship7.auth.example", "9f86-d081-884c-7d65-9a2f-eaa0-c55a-d015"

// commonDoc describes the fields that have no comment of their own.
var commonDoc = map[string]string{ //nolint:gosec // words about secrets
	"id": "The ID, which never changes.", "username": "The name used to sign in.", "email": "The email address.", "password": "The password.",
	"first_name": "The given name.", "last_name": "The family name.", "display_name": "The display name.", "full_name": "Given and family name.",
	"bio": "A few words about the person.", "phone": "The phone number in E.164 format.", "phone_verified": "Whether the phone number is verified.",
	"locale": "The language of the person as a BCP 47 tag.", "attributes": "Custom attributes: up to 50 names with their values, 4096 bytes in total.", "is_active": "Whether the account or client is enabled, so that it can sign in or get tokens.", "is_verified": "Whether the email address is verified.",
	"is_superuser": "Whether the person is a superuser, who has every scope.", "created_at": "When it was created.", "updated_at": "When the resource was last changed.",
	"last_activity": "The time of the last use.", "expires_at": "When it expires.", "ip_address": "The IP address of the sign-in.", "user_agent": "The browser or program that was used to sign in.",
	"name": "The name.", "description": "A human-readable description.", "is_trusted": "Whether the client is trusted. A trusted client may check the permissions of other users and clients, and introspect every " +
		"token. If an administrator signs in through a trusted client, the token can carry the administrator's " +
		"permissions.", "client_id": "The ID of the client (application or service).",
	"client_secret": "The client's secret.", "scope": "Scopes, separated by spaces.", "scopes": "Names of scopes.", "roles": "Names of roles.",
	"audiences": "The audiences that the client's tokens may have.", "audience": "The audience of the token. It must be one of the client's audiences.", "allowed_ips": "IP ranges from which the client may authenticate. Empty means all.",
	"contact_email": "The email address for questions about the client.", "website_url": "The URL of the client's home page.", "webhook_url": "A URL that is stored with the client for your information only. " +
		"Keystone never sends anything to it. To receive events, create a webhook instead.",
	"access_token_lifetime": "Lifetime of access tokens in seconds. 0 means the cluster's setting.", "refresh_token_lifetime": "Lifetime of refresh tokens in seconds. 0 means the cluster's setting.",
	"token_format": "The `typ` header of the client's tokens: at+jwt (RFC 9068), or jwt for libraries that reject at+jwt. Empty " +
		"means the cluster's setting.",
	"token_algorithm":       "The signature algorithm of the client's tokens. Empty means the cluster's setting.",
	"rate_limit_per_minute": "The maximum number of API calls and introspections per minute, not counting requests for tokens. 0 means that the client has no limit of its own.", "rate_limit_per_hour": "The " +
		"maximum number of API calls and introspections per hour, not counting requests for tokens. 0 means that the client has no limit of its own.",
	"redirect_uris": "URLs to which people return after signing in. The redirect_uri of a request must match one of these URLs exactly. " +
		"For http://127.0.0.1 and http://[::1], the port may differ. So may that of http://localhost, if you register it without a port. " +
		"Each URL must use https, http on the same machine, or a custom scheme that contains a dot.",
	"first_party": "Whether the application belongs to your own organization. Such an application does not need its users' consent, " +
		"and can get every scope that the user has.",
	"requestable_scopes":                    "Scopes that a third-party application can ask people for, in addition to openid, profile, email, phone, address, groups and offline_access.",
	"grant_types":                           "The grant types that the client can use.",
	"require_pkce":                          "Whether authorization requests need a code_challenge (RFC 7636).",
	"post_logout_redirect_uris":             "The URLs to which people can be redirected after signing out.",
	"backchannel_logout_uri":                "Where logout tokens are sent (OpenID Connect Back-Channel Logout).",
	"id_token_signed_response_alg":          "The algorithm that signs the client's ID tokens.",
	"require_pushed_authorization_requests": "Whether authorization requests must be pushed (RFC 9126).",
	"dpop_bound_access_tokens":              "Whether all of the client's access tokens must be bound to a key with DPoP (RFC 9449).",
	"jwks":                                  "The public keys with which the client signs, as a JWK Set. The client authenticates by private_key_jwt and has no secret.",
	"last_used":                             "When the client last got a token, or null if it never did.", "total_requests": "How many tokens have been issued to the client.", "resource": "A label that says what this scope gives access to, such as `orders` for the scope `read:orders`.", "action": "A label that says what this scope allows, such as `read` for the scope `read:orders`.",
	"access_token": "The token to send in the Authorization header.", "refresh_token": "A single-use token that the client can exchange " +
		"for new tokens.", "jti": "The ID of the access token.",
	"token": "An access token or a refresh token.", "message": "A message for people to read.", "sessions_terminated": "How many sessions were ended.",
	"total": "The total number of results.", "page": "The number of this page.", "per_page": "Number of results on a page.", "pages": "The total number of pages.",
	"sequence": "The sequence number of the event in the audit log.", "hash": "The hash of the event.", "time": "When it happened.", "checkpoints": "Signed hashes of audit events, with which you can verify that the audit log was not altered. " +
		"The oldest comes first.",
	"groups": "Names of groups.", "members": "The members.", "add": "The users to add to the group.", "remove": "The users to remove from the group.",
	"added": "How many people were added to the group.", "removed": "How many people were removed from the group.",
	"events": "The events.", "checks": "The permission checks.", "results": "One result for each token or permission check that you sent, in the order of the request.", "allowed": "Whether access is allowed.", "current_password": "The current password.",
	"new_password": "The new password.", "client_type": "Whether the client is confidential (it has a secret) or public (it has none).", "clients": "The clients.", "users": "The users.",
	"keys": "The keys.", "nodes": "The nodes.", "cluster_id": "The ID of the cluster.", "leader": "The name of the leader. Empty if no leader is known.",
	"term": "The Raft term.", "version": "The version of Keystone.", "node": "The name of the node that answered.", "applied_index": "The position in the cluster's log up to which the node has applied all changes.",
	"state_hash_index": "The position in the cluster's log at which the hash of the node's data was computed.", "http": "The address of the API. It begins with https:// if the API uses TLS.",
	"token_type": "The type of the token: Bearer, or DPoP for a token that is bound to a key.", "exp": "When the token expires, in seconds since 1970.", "iat": "When the token was issued, in seconds since 1970.",
	"nbf": "When the token becomes valid, in seconds since 1970.", "sub": "The subject of the token: a user ID or a client_id.", "aud": "The audience of the token.",
	"iss": "The issuer of the token.", "sid": "The ID of the session.", "auth_time": "When the person last signed in, in seconds since 1970.", "session_id": "The ID of the session.", "sessions": "The sessions.", "kid": "The ID of the key.",
	"algorithm": "The signature algorithm of the key.", "created": "When it was created.", "sign_from": "When Keystone starts signing with the key.", "all_sessions": "Whether to end all of the person's sessions.",
	"issuer": "The iss claim of tokens.", "token_endpoint": "The URL of the token endpoint.", "revocation_endpoint": "The URL of the revocation endpoint.",
	"introspection_endpoint": "The URL of the introspection endpoint.", "jwks_uri": "The URL of the public keys.", "grant_types_supported": "The grant types that the token endpoint supports.",
	"response_types_supported":                      "The response types that the authorization endpoint supports.",
	"token_endpoint_auth_methods_supported":         "How clients authenticate to the token endpoint.",
	"revocation_endpoint_auth_methods_supported":    "How clients authenticate to the revocation endpoint.",
	"introspection_endpoint_auth_methods_supported": "How clients authenticate to the introspection endpoint.",
	"subject_types_supported":                       "Always \"public\": all clients get the same `sub` for a user.",
	"id_token_signing_alg_values_supported":         "The algorithms with which Keystone can sign ID tokens.",
	"email_verified":                                "Whether the email address is verified.",
	"active_users":                                  "The number of users who are not disabled.", "revocations": "The number of stored token revocations. " +
		"Keystone needs each one only until the revoked tokens have expired.", "uptime_seconds": "Seconds since this node was started.",
	"sites": "The sites.", "blocks": "The users who are blocked at the site.", "blocked_at": "When the user was blocked from signing in at the remote site.", "retired_at": "When the site was retired, or null if it is not retired.",
	"as_of": "The data includes the changes that were made up to this time.", "valid_until": "When the remote site's copy of users and applications (its feed) expires.", "center_url": "The public URL of the center (your main cluster).", "usernames": "The usernames of the people who are counted in the field `count`. " +
		"Only the first 100 are listed.",
	"all_roles": "Whether users are copied to the remote site with all of their roles and groups. " +
		"If false, a role or group is copied only if you selected it for the site, or if one of the site's applications uses it.", "no_passwords": "True if no password hashes are sent to the site.", "block_count": "How many people the site has blocked.",
	"timestamp": "When the error occurred.", "field": "The name of the request field that has the problem.", "grant_type": "The grant type.", "active": "Whether the token is valid.",
}

// refusalSamples are the messages in the examples of errors.
var refusalSamples = map[iam.Code]string{
	iam.ValidationError: "The request has fields that are not valid.", iam.InvalidRequest: "The body is not valid JSON in UTF-8.",
	iam.UnsupportedGrantType: "This endpoint accepts only grant_type=password. For other grant types, use /oauth2/token.", iam.UnsupportedResponseType: "The response_type must be code.",
	iam.UnauthorizedClient: "The client may not use this grant type, or may not revoke this token.", iam.InvalidScope: "None of the requested scopes can be granted.",
	iam.InvalidTarget: "The requested audience is not one of the client's audiences.", iam.InvalidGrant: "The credentials are not valid.",
	iam.InvalidClient: "The client's credentials are not valid.", iam.Unauthorized: "An access token is needed: log in and send it as a bearer token in the Authorization header.",
	iam.InvalidToken: "The access token is invalid, expired or revoked.", iam.InsufficientScope: "The token does not have the scope that this call needs.",
	iam.InvalidProof:       "The DPoP proof is not valid: its htm or htu does not match this request.",
	iam.InvalidRedirectURI: "Each URI in redirect_uris must begin with https://.", iam.InvalidClientMetadata: "The field grant_types must include authorization_code.",
	iam.Forbidden: "You don't have permission to do this.", iam.AccountDisabled: "The account is disabled.", iam.PasswordExpired: "The password is temporary or has expired: choose a new one on the sign-in page.", iam.ClientDisabled: "The client is disabled.",
	iam.NotFound: "The resource does not exist.", iam.Conflict: "That name is already in use.", iam.PreconditionFailed: "The resource was changed in the meantime: read it again.",
	iam.PayloadTooLarge: "The body is larger than the 32 KiB that this path accepts.", iam.UnsupportedMediaType: "The body must be application/json.",
	iam.AccountLocked: "The account is locked after too many failures.", iam.RateLimitExceeded: "Too many requests: the limit is 5/minute.",
	iam.InternalError:          "An unexpected error occurred. Search the server's log for the request_id.",
	iam.TemporarilyUnavailable: "The cluster has no leader at the moment, so nothing can be changed.",
}

const (
	sampleSSHKey         = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI…"
	sampleSSHFingerprint = "SHA256:uNiVztksCsDhcc0u9e8B…"
)
