package store

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/keystone-auth/keystone/internal/iam"
)

// The bucket tree. Every bucket is at the top; a test compares this list with a real file.
//
//	meta                     "state" → Meta
//	seal                     "seal" → checksum of all other buckets, see package boltfile
//	backlog                  sequence → entries on their way into an index, see backlog.go
//	users                    id → iam.User
//	users_by_username        folded username → id
//	users_by_email           folded e-mail → id
//	users_by_role            role id, user id → user id
//	users_by_created         time, user id → user id
//	users_by_login           time of the last login, user id → user id
//	users_by_provider        id of the provider that owns the account, id → id
//	users_by_superuser       1, user id → user id, of superusers alone
//	users_by_external        SHA-256 of the external id, user id → user id
//	users_by_directory_name  organization's id if there is one, folded name in the directory → id
//	users_by_group           group id, user id → user id
//	users_by_condition       role or group id, user id → user id, if the membership has an end or a provider;
//	                         iam.RobotsMark, user id → user id, for each robot
//	users_by_end             time, user id → user id, until the user was signed out for it
//	tickets                  purpose, user id → iam.Ticket
//	tickets_by_digest        SHA-256 of the ticket, or HMAC of its short code → purpose, user id
//	tickets_by_expiry        time, purpose, user id → purpose, user id
//	roles                    id → iam.Role
//	roles_by_name            name → id
//	roles_by_scope           scope id, role id → role id
//	scopes                   id → iam.Scope
//	scopes_by_name           name → id
//	clients                  id → iam.Client
//	clients_by_client_id     client_id → id
//	clients_by_scope         scope id, client id → id
//	clients_by_rule          id of a role or group that its access rules name, client id → id
//	clients_by_association   zero id, id of a client that names apps or websites → id
//	clients_by_organization  organization's id, client id → id
//	sessions                 id → iam.Session
//	sessions_by_user         user id, session id → session id
//	sessions_by_client       SHA-256 of the client_id, session id → session id
//	sessions_by_expiry       time, session id → session id
//	legacy                   id → iam.LegacySession
//	legacy_by_user           user id, legacy session id → legacy session id
//	legacy_by_expiry         time, legacy session id → legacy session id
//	revocations              kind, subject → iam.Revocation
//	revocations_by_expiry    time, kind, subject → kind, subject
//	keys                     kid → iam.Key
//	keys_by_expiry           time, kid → kid
//	settings                 "settings" → iam.Settings
//	epoch                    "epoch" → iam.Epoch
//	audit                    sequence → iam.AuditEntry
//	audit_by_term            kind, range of sequence numbers, term → part of the index, see auditsegment.go
//	checkpoints              sequence → iam.AuditCheckpoint
//	outcomes                 request id → Outcome
//	outcomes_by_expiry       time, request id → request id
//	imports                  source → iam.Import
//	imported                 kind, id at the source → iam.Imported
//	imported_by_expiry       time, kind, id at the source → kind, id at the source
//	acme                     key → iam.ACMEItem
//	locks                    name → iam.Lock
//	locks_by_expiry          time, name → name
//	sweep                    "sweep" → iam.Sweep
//	browsers                 id → iam.Browser
//	browsers_by_user         user id, browser id → browser id
//	browsers_by_end          time, browser id → browser id
//	browsers_by_saml         SHA-256 of provider id and name ID, browser id → browser id
//	codes                    SHA-256 of the code → iam.SpentCode
//	codes_by_expiry          time, SHA-256 of the code → SHA-256 of the code
//	consents                 user id, client's row id → iam.Consent
//	consents_by_expiry       time, user id, client's row id → user id, client's row id
//	notices                  client's row id, sid → iam.LogoutNotice
//	notices_by_next          client's row id, time, client's row id, sid → client's row id, sid
//	factors                  user id, factor id → iam.Factor
//	factors_by_credential    SHA-256 of the credential id → user id, factor id
//	known_devices            user id, device id → iam.KnownDevice
//	known_devices_by_expiry  time, user id, device id → user id, device id
//	data_keys                name → iam.DataKey
//	key_replacement          "only" → iam.KeyReplacement
//	alerts                   "only" → iam.Alerts
//	looks                    client's row id → iam.Look
//	activity                 time → iam.Activity
//	activity_by_expiry       time, time → time
//	devices                  id → iam.DeviceRequest
//	devices_by_code          SHA-256 of the user code → id
//	devices_by_expiry        time, id → id
//	providers                id → iam.Provider
//	providers_by_name        name → id
//	providers_by_domain      domain → id
//	providers_by_trait       ProviderTrait, id → id
//	links                    user id, provider id → iam.Link
//	links_by_provider        provider id, user id, provider id → user id, provider id
//	links_by_subject         SHA-256 of provider id and subject → user id, provider id
//	provider_tokens          provider id, slot, user id → iam.ProviderToken
//	api_keys                 id → iam.APIKey
//	api_keys_by_digest       SHA-256 of the key → id
//	api_keys_by_owner        id of a user or of a client's row, key id → key id
//	api_keys_by_expiry       time, key id → key id
//	api_keys_by_client       SHA-256 of the client_id, key id → key id
//	api_keys_by_serial       serial number of an SSH certificate, key id → key id
//	ssh_keys                 user id, key id → iam.SSHKey
//	ssh_authority            one key → iam.SSHAuthority
//	made                     owner's id, credential's id, type → iam.MadeCredential
//	made_by_maker            maker's id, 1 if it ends with the maker, key → key
//	made_by_expiry           time, key → key
//	rule_marks               id of a user, group, role or client's row, digest of a name, or zero → iam.RuleMarks
//	leaked_secrets           SHA-256 of a client secret, or of a replaced secret with its owner → iam.LeakedSecret
//	streams                  id → iam.Stream
//	saml_keys                id → iam.SAMLKey
//	authority                "only" or "https" → iam.Authority
//	app_certificates         id → iam.AppCertificate
//	undone                   number → iam.UndoneChange
//	undone_by_subject        id of the subject, number → number
//	posix                    id of a user or group → iam.PosixIdentity
//	posix_by_name            u or g, digest of a present or former name → id
//	posix_by_number          u or g, present or former number → id
//	posix_by_primary_group   g, number, user id → user id
//	posix_state              "only" → iam.PosixState
//	groups                   id → iam.Group
//	groups_by_name           folded name → id
//	groups_by_role           role id, group id → group id
//	groups_by_parent         parent's id, group id → group id
//	groups_by_manager        id of a group in managed_by, group id → group id
//	groups_by_requests       organization's id or zero, id of a group that allows requests → group id
//	groups_by_source         SHA-256 of provider id and folded key there → id
//	groups_by_organization   organization's id, group id → group id
//	organizations            id → iam.Organization
//	organizations_by_name    name → id
//	organizations_by_provider  provider id → id
//	organizations_by_sign_out  1, id → id, while its people are being signed out
//	invitations              id → iam.Invitation
//	invitations_by_digest    SHA-256 of the token, or HMAC of the short code → id
//	invitations_by_group     group id, id → id
//	invitations_by_maker     maker's id, id → id
//	invitations_by_expiry    time, id → id
//	requests                 id → iam.AccessRequest
//	requests_by_user         user id, id → id
//	requests_by_group        group id, id → id, until it is declined
//	requests_by_expiry       time, id → id
//	reviews                  client's row id → iam.Review
//	past_access              kind, id, log index → iam.PastAccess
//	sites                    id → iam.Site
//	sites_by_name            SHA-256 of the name, id → id
//	sites_by_host            SHA-256 of the host, id → id
//	sites_by_selection       id of a role, group or profile, site's id → site's id
//	site_profiles            id → iam.SiteProfile
//	site_profiles_by_name    SHA-256 of the name, id → id
//	site_profiles_by_selection  id of a role or group, id → id
//	feed_source              "only" → iam.FeedSource
//	site_status              site's id → iam.SiteStatus
//	sent_rows                site's id, last byte of ids → iam.SentRows
//	site_entries             site's id, number → iam.SiteEntry
//	site_entries_by_expiry   time, site's id, number → site's id, number
//	withdrawals              id of the subject → iam.Withdrawal
//	withdrawals_by_index     log index, id → id
//	withdrawals_by_expiry    time, id → id
//	center                   "only" → iam.Center
//	feed_term                "only" → iam.FeedTerm
//	feed_parts               number → iam.FeedPart
//	fed_rows                 kind, id → iam.FedRow
//	blocks                   user id → iam.Block
//	site_people              user id, or zero → iam.SitePerson
//	dormant                  user id → iam.DormantAccount
//	dormant_by_expiry        time, user id → user id
//	deleted_clients          id → iam.DeletedClient
//	deleted_clients_by_name  digest of the client_id, id → id
//	deleted_clients_by_expiry time, id → id
//	blocked_names            id of a deleted user → iam.BlockedNames
//	blocked_names_by_name    SHA-256 of the folded username or email address, user id → user id
//	reported_blocks          site's id, or zero → iam.ReportedBlocks
//	site_protection          site's id → iam.SiteProtection
//	site_protection_by_subject  id of a user or group, site's id → site's id
var (
	users = table[iam.User]{
		bucket: "users",
		key:    func(u *iam.User) []byte { return u.ID[:] },
		indexes: []index[iam.User]{
			{bucket: "users_by_username", unique: true, keys: func(u *iam.User) [][]byte { return folded(u.Username) }},
			{bucket: "users_by_email", unique: true, keys: emailKey},
			{bucket: "users_by_role", keys: func(u *iam.User) [][]byte { return ids(u.Roles) }},
			{bucket: "users_by_created", keys: func(u *iam.User) [][]byte { return [][]byte{timeKey(u.CreatedAt)} }},
			{bucket: "users_by_login", keys: func(u *iam.User) [][]byte { return [][]byte{timeKey(u.LastLogin)} }, since: 1},
			{bucket: "users_by_provider", keys: ownerKeys, since: 4},
			{bucket: "users_by_superuser", keys: func(u *iam.User) [][]byte { return flagged(u.Superuser) }},
			{bucket: "users_by_external", keys: func(u *iam.User) [][]byte { return digested(u.ExternalID) }, since: 2},
			{bucket: "users_by_directory_name", unique: true, since: 2, keys: func(u *iam.User) [][]byte {
				return directoryNameKeys(u.Organization, u.DirectoryName)
			}},
			{bucket: "users_by_group", keys: func(u *iam.User) [][]byte { return ids(u.Groups) }, since: 3},
			{bucket: "users_by_condition", keys: conditionKeys, since: 4},
			{bucket: "users_by_end", keys: endKeys, since: 3},
		},
	}
	tickets = table[iam.EmailToken]{
		bucket: "tickets",
		key:    func(t *iam.EmailToken) []byte { return ticketKey(t.Purpose, t.User) },
		indexes: []index[iam.EmailToken]{
			{bucket: "tickets_by_digest", unique: true, keys: func(t *iam.EmailToken) [][]byte { return withCode(t.Digest, t.CodeDigest) }},
			{bucket: "tickets_by_expiry", keys: func(t *iam.EmailToken) [][]byte { return instant(t.ExpiresAt) }},
		},
	}
	roles = table[iam.Role]{
		bucket: "roles", common: true,
		key: func(r *iam.Role) []byte { return r.ID[:] },
		indexes: []index[iam.Role]{
			{bucket: "roles_by_name", unique: true, keys: func(r *iam.Role) [][]byte { return plain(r.Name) }},
			{bucket: "roles_by_scope", keys: func(r *iam.Role) [][]byte { return ids(r.Scopes) }},
		},
	}
	groups = table[iam.Group]{
		bucket: "groups", common: true,
		key: func(g *iam.Group) []byte { return g.ID[:] },
		indexes: []index[iam.Group]{
			{bucket: "groups_by_name", unique: true, keys: func(g *iam.Group) [][]byte { return folded(g.Name) }},
			{bucket: "groups_by_role", keys: func(g *iam.Group) [][]byte { return ids(g.Roles) }},
			{bucket: "groups_by_parent", keys: func(g *iam.Group) [][]byte { return ids(g.Parents) }},
			{bucket: "groups_by_source", unique: true, keys: sourceKeys},
			// It needs no new layout: a program without this index refuses every state in which a group has managers.
			{bucket: "groups_by_manager", keys: func(g *iam.Group) [][]byte { return ids(g.ManagedBy) }},
			{bucket: "groups_by_organization", keys: organizationKeys}, // needs no new layout either
			{bucket: "groups_by_requests", keys: requestKeys, since: 5},
		},
	}
	scopes = table[iam.Scope]{
		bucket: "scopes", common: true,
		key: func(s *iam.Scope) []byte { return s.ID[:] },
		indexes: []index[iam.Scope]{
			{bucket: "scopes_by_name", unique: true, keys: func(s *iam.Scope) [][]byte { return plain(s.Name) }},
		},
	}
	clients = table[iam.Client]{
		bucket: "clients", common: true,
		key: func(c *iam.Client) []byte { return c.ID[:] },
		indexes: []index[iam.Client]{
			{bucket: "clients_by_client_id", unique: true, keys: func(c *iam.Client) [][]byte { return plain(c.ClientID) }},
			{bucket: "clients_by_scope", keys: func(c *iam.Client) [][]byte { return ids(c.Scopes) }},
			{bucket: "clients_by_rule", keys: ruleKeys, since: 3},
			{bucket: "clients_by_association", keys: associationKeys, since: 3},
			// It needs no new layout: a program without this index refuses every state that has organizations.
			{bucket: "clients_by_organization", keys: func(c *iam.Client) [][]byte { return optionalID(c.Organization) }},
		},
	}
	sessions = table[iam.Session]{
		bucket: "sessions",
		reread: true,
		key:    func(s *iam.Session) []byte { return s.ID[:] },
		indexes: []index[iam.Session]{
			{bucket: "sessions_by_user", keys: func(s *iam.Session) [][]byte { return [][]byte{s.UserID[:]} }},
			{bucket: "sessions_by_client", keys: func(s *iam.Session) [][]byte { return digested(s.ClientID) }},
			{bucket: "sessions_by_expiry", keys: func(s *iam.Session) [][]byte { return instant(s.ExpiresAt) }},
		},
	}
	legacy = table[iam.LegacySession]{
		bucket: "legacy",
		key:    func(s *iam.LegacySession) []byte { return s.ID[:] },
		indexes: []index[iam.LegacySession]{
			{bucket: "legacy_by_user", keys: func(s *iam.LegacySession) [][]byte { return [][]byte{s.UserID[:]} }},
			{bucket: "legacy_by_expiry", keys: func(s *iam.LegacySession) [][]byte { return instant(s.ExpiresAt) }},
		},
	}
	revocations = table[iam.Revocation]{
		bucket: "revocations",
		key:    func(r *iam.Revocation) []byte { return revocationKey(r.Kind, r.Subject) },
		indexes: []index[iam.Revocation]{
			{bucket: "revocations_by_expiry", keys: func(r *iam.Revocation) [][]byte { return instant(r.ExpiresAt) }},
		},
	}
	keys = table[iam.Key]{
		bucket: "keys",
		key:    func(k *iam.Key) []byte { return []byte(k.ID) },
		indexes: []index[iam.Key]{
			{bucket: "keys_by_expiry", keys: func(k *iam.Key) [][]byte { return instant(k.VerifyUntil) }},
		},
	}
	settings = table[iam.Settings]{
		bucket: "settings",
		key:    func(*iam.Settings) []byte { return []byte("settings") },
	}
	epoch = table[iam.Epoch]{
		bucket: "epoch", common: true,
		key: func(*iam.Epoch) []byte { return []byte("epoch") },
	}
	audit = table[iam.AuditEntry]{
		bucket: "audit",
		key:    func(e *iam.AuditEntry) []byte { return sequenceKey(e.Sequence) },
	}
	checkpoints = table[iam.AuditCheckpoint]{
		bucket: "checkpoints",
		key:    func(c *iam.AuditCheckpoint) []byte { return sequenceKey(c.Sequence) },
	}
	outcomes = table[Outcome]{
		bucket: "outcomes",
		key:    func(o *Outcome) []byte { return o.RequestID[:] },
		indexes: []index[Outcome]{
			{bucket: "outcomes_by_expiry", keys: func(o *Outcome) [][]byte { return instant(o.ExpiresAt) }},
		},
		counts: (*Outcome).withoutText,
	}
	imports = table[iam.Import]{
		bucket: "imports",
		key:    func(i *iam.Import) []byte { return []byte(i.Source) },
	}
	imported = table[iam.Imported]{
		bucket: "imported",
		key:    func(i *iam.Imported) []byte { return importedKey(i.Kind, i.ID) },
		indexes: []index[iam.Imported]{
			{bucket: "imported_by_expiry", keys: func(i *iam.Imported) [][]byte { return instant(i.Expires) }},
		},
	}
	acme = table[iam.ACMEItem]{
		bucket: "acme",
		key:    func(i *iam.ACMEItem) []byte { return []byte(i.Key) },
	}
	locks = table[iam.Lock]{
		bucket: "locks",
		key:    func(l *iam.Lock) []byte { return []byte(l.Name) },
		indexes: []index[iam.Lock]{
			{bucket: "locks_by_expiry", keys: func(l *iam.Lock) [][]byte { return instant(l.ExpiresAt) }},
		},
	}

	sweep = table[iam.Sweep]{
		bucket: "sweep",
		key:    func(*iam.Sweep) []byte { return sweepKey },
	}
	browsers = table[iam.Browser]{
		bucket: "browsers",
		key:    func(b *iam.Browser) []byte { return b.ID[:] },
		indexes: []index[iam.Browser]{
			{bucket: "browsers_by_user", keys: func(b *iam.Browser) [][]byte { return [][]byte{b.UserID[:]} }},
			// Not by_expiry: applications are told when a login ends, so a command of its own ends them.
			{bucket: "browsers_by_end", keys: func(b *iam.Browser) [][]byte { return instant(b.ExpiresAt) }},
			{bucket: "browsers_by_saml", keys: func(b *iam.Browser) [][]byte {
				if b.SAML == nil {
					return nil
				}
				return samlName(b.SAML.Provider, b.SAML.Subject.NameID)
			}},
		},
	}
	codes = table[iam.SpentCode]{
		bucket: "codes",
		key:    func(c *iam.SpentCode) []byte { return c.Digest },
		indexes: []index[iam.SpentCode]{
			{bucket: "codes_by_expiry", keys: func(c *iam.SpentCode) [][]byte { return instant(c.ExpiresAt) }},
		},
	}
	consents = table[iam.Consent]{
		bucket: "consents",
		key:    func(c *iam.Consent) []byte { return pair(c.User, c.Client) },
		indexes: []index[iam.Consent]{
			{bucket: "consents_by_expiry", keys: func(c *iam.Consent) [][]byte { return instant(c.ExpiresAt) }},
		},
	}
	notices = table[iam.LogoutNotice]{
		bucket: "notices",
		key:    func(n *iam.LogoutNotice) []byte { return pair(n.Client, n.SID) },
		indexes: []index[iam.LogoutNotice]{
			// Sorted by client first, so that an unresponsive client does not delay the others.
			{bucket: "notices_by_next", keys: func(n *iam.LogoutNotice) [][]byte {
				return [][]byte{append(n.Client[:len(n.Client):len(n.Client)], timeKey(n.Next)...)}
			}},
		},
	}
	factors = table[iam.Factor]{
		bucket: "factors",
		key:    func(f *iam.Factor) []byte { return pair(f.User, f.ID) },
		indexes: []index[iam.Factor]{
			{bucket: "factors_by_credential", unique: true, keys: func(f *iam.Factor) [][]byte { return digested(string(f.Credential)) }},
		},
	}
	knownDevices = table[iam.KnownDevice]{
		bucket: "known_devices",
		key:    func(d *iam.KnownDevice) []byte { return pair(d.User, d.ID) },
		indexes: []index[iam.KnownDevice]{
			{bucket: "known_devices_by_expiry", keys: func(d *iam.KnownDevice) [][]byte { return instant(d.ExpiresAt) }},
		},
	}
	dataKeys = table[iam.DataKey]{
		bucket: "data_keys",
		key:    func(k *iam.DataKey) []byte { return []byte(k.Name) },
	}
	looks = table[iam.Look]{
		bucket: "looks",
		key:    func(l *iam.Look) []byte { return l.Client[:] },
	}
	activity = table[iam.Activity]{
		bucket: "activity",
		reread: true,
		key:    func(a *iam.Activity) []byte { return timeKey(a.Hour) },
		indexes: []index[iam.Activity]{
			{bucket: "activity_by_expiry", keys: func(a *iam.Activity) [][]byte { return instant(a.ExpiresAt) }},
		},
	}
	providers = table[iam.Provider]{
		bucket: "providers",
		key:    func(p *iam.Provider) []byte { return p.ID[:] },
		indexes: []index[iam.Provider]{
			{bucket: "providers_by_name", unique: true, keys: func(p *iam.Provider) [][]byte { return plain(p.Name) }},
			// It needs no new layout: a program without this index refuses every state in which a provider has domains.
			{bucket: "providers_by_domain", unique: true, keys: domainKeys},
			{bucket: "providers_by_trait", keys: traitKeys, since: 4},
		},
	}
	links = table[iam.Link]{
		bucket: "links",
		key:    func(l *iam.Link) []byte { return pair(l.User, l.Provider) },
		indexes: []index[iam.Link]{
			{bucket: "links_by_provider", keys: func(l *iam.Link) [][]byte { return [][]byte{l.Provider[:]} }},
			{bucket: "links_by_subject", unique: true, keys: func(l *iam.Link) [][]byte { return subjectKey(l.Provider, l.Subject) }},
		},
	}
	streams = table[iam.Stream]{
		bucket: "streams",
		key:    func(s *iam.Stream) []byte { return s.ID[:] },
	}

	samlKeys = table[iam.SAMLKey]{
		bucket: "saml_keys",
		key:    func(k *iam.SAMLKey) []byte { return k.ID[:] },
	}

	devices = table[iam.DeviceRequest]{
		bucket: "devices",
		key:    func(d *iam.DeviceRequest) []byte { return d.ID[:] },
		indexes: []index[iam.DeviceRequest]{
			{bucket: "devices_by_code", unique: true, keys: func(d *iam.DeviceRequest) [][]byte { return [][]byte{d.UserCode} }},
			{bucket: "devices_by_expiry", keys: func(d *iam.DeviceRequest) [][]byte { return instant(d.ExpiresAt) }},
		},
	}

	// tables in the order in which Check and Load walk them.
	tables = []anyTable{&users, &roles, &scopes, &clients, &sessions, &revocations, &keys, &settings, &epoch, &audit, &outcomes, &checkpoints, &tickets, &legacy, &imports, &imported, &acme, &locks, &sweep, &browsers, &codes, &consents, &notices, &factors, &dataKeys, &looks, &activity, &devices, &providers, &links, &streams, &knownDevices, &samlKeys, &groups, &apiKeys, &reviews, &pastAccess, &sites, &feedSource, &siteStatus, &sentRows, &siteEntries, &withdrawals, &center, &feedTerm, &feedParts, &fedRows, &blocks, &madeCredentials, &ruleMarks, &leakedSecrets, &siteProfiles, &invitations, &accessRequests, &sitePeople, &dormantAccounts, &blockedNames, &reportedBlocks, &authority, &posixIdentities, &posixState, &sshKeys, &sshAuthority, &siteProtection, &keyReplacement, &deletedClients, &alerts, &appCertificates, &undoneChanges, &providerTokens, &organizations}
)

const metaBucket = "meta"

// sweepKey is the one key of the bucket of iam.Sweep.
var sweepKey = []byte("sweep")

func plain(s string) [][]byte { return [][]byte{[]byte(s)} }

// digested hashes a string to the fixed length that a non-unique index needs. An empty string is not indexed.
func digested(s string) [][]byte {
	if s == "" {
		return nil
	}
	sum := sha256.Sum256([]byte(s))
	return [][]byte{sum[:]}
}

// samlName is the index key for a name ID at a SAML identity provider.
func samlName(provider iam.ID, nameID string) [][]byte { return digested(string(provider[:]) + nameID) }

func folded(s string) [][]byte { return plain(iam.Fold(s)) }

// named is like folded, but for optional names: an empty name is not indexed.
func named(s string) [][]byte {
	if s == "" {
		return nil
	}
	return folded(s)
}

func ids(all []iam.ID) [][]byte {
	out := make([][]byte, len(all))
	for i := range all {
		out[i] = all[i][:]
	}
	return out
}

// instant is the sortable form of a time; the unset time is in no index.
func instant(t iam.Time) [][]byte {
	if t == 0 {
		return nil
	}
	return [][]byte{timeKey(t)}
}

func timeKey(t iam.Time) []byte { return binary.BigEndian.AppendUint64(nil, uint64(t)) }

func sequenceKey(sequence uint64) []byte { return binary.BigEndian.AppendUint64(nil, sequence) }

// flagged puts the rows that have a mark into an index, and no others.
func flagged(marked bool) [][]byte {
	if !marked {
		return nil
	}
	return [][]byte{{1}}
}

func ticketKey(purpose iam.EmailTokenPurpose, user iam.ID) []byte {
	return append([]byte{byte(purpose)}, user[:]...)
}

func revocationKey(kind iam.RevocationKind, subject string) []byte {
	return append([]byte{byte(kind)}, subject...)
}

// pair is the key of a row that belongs to two others.
func pair(a, b iam.ID) []byte { return append(a[:len(a):len(a)], b[:]...) }

// subjectKey is the index key for a subject at an identity provider.
func subjectKey(provider iam.ID, subject string) [][]byte {
	return digested(string(provider[:]) + subject)
}

func importedKey(kind iam.ImportKind, id iam.ID) []byte { return append([]byte{byte(kind)}, id[:]...) }
