package apply

import (
	"cmp"
	"errors"
	"math"
	"net/url"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

// sections returns the sections in the order in which they are applied: each refers only to earlier ones.
func sections(s *resource.Service) []section {
	return []section{
		scopes(s), roles(s),
		settingsSection{s.Settings("")},
		infrastructureSection{s.DeclaredInfrastructure()},
		providers(s), organizations(s), groups(s), clients(s), siteProfiles(s), sites(s), webhooks(s),
		looksSection{},
	}
}

// imported returns the reason for sparing a row that came from keystone import or keystone sync, which may still keep
// it up to date. It returns "" for other rows.
func imported(r *store.Reader, kind iam.ImportKind, id iam.ID) string {
	if _, known := r.Imported(kind, id); known {
		return "came from an import"
	}
	return ""
}

func scopes(s *resource.Service) section {
	return list[iam.Scope, api.PatchScopeRequest]{
		Kind:     s.Scopes(),
		noun:     "scope",
		read:     iam.ScopeReadScopes,
		write:    iam.ScopeWriteScopes,
		remove:   iam.ScopeAdminScopes,
		entries:  func(c *api.Configuration) *[]api.PatchScopeRequest { return &c.Scopes },
		rows:     func(r *store.Reader) []iam.Scope { return r.Scopes(iam.ID{}, math.MaxInt32) },
		delete:   s.DeleteScope,
		keyField: "name",
		key:      func(spec api.PatchScopeRequest) string { return spec.Name.Value },
		spared: func(r *store.Reader, _ Caller, scope iam.Scope) string {
			if ownScope(scope) {
				return builtIn
			}
			return imported(r, iam.ImportScope, scope.ID)
		},
		// Dumps leave out the help desk's scope, so an entry with the same name means an application's own scope.
		namesake: func(old iam.Scope, _, _ api.PatchScopeRequest) bool { return old.ID == iam.HelpDeskScopeID },
		hidden:   ownScope,
		fed:      func(scope iam.Scope) bool { return scope.Fed },
	}
}

// ownScope tells whether Keystone creates a scope by itself, at the start or when the scope is first granted.
func ownScope(scope iam.Scope) bool {
	_, own := iam.BuiltInScope(scope.Name)
	return own && (scope.Name != iam.ScopeSupportUsers || scope.ID == iam.HelpDeskScopeID)
}

// isNamesakeOfBuiltInRole tells whether an entry has the name of the role support or audit-reader, but none of its scopes.
func isNamesakeOfBuiltInRole(old iam.Role, stored, spec api.RoleSpec) bool {
	has := stored.Scopes.Value
	return old.BuiltIn && old.IsPermanent() && len(has) > 0 && len(iam.Without(has, spec.Scopes.Value)) == len(has)
}

func roles(s *resource.Service) section {
	return list[iam.Role, api.RoleSpec]{
		Kind:     s.Roles(),
		noun:     "role",
		read:     iam.ScopeReadRoles,
		write:    iam.ScopeWriteRoles,
		remove:   iam.ScopeAdminRoles,
		entries:  func(c *api.Configuration) *[]api.RoleSpec { return &c.Roles },
		rows:     func(r *store.Reader) []iam.Role { return r.Roles(iam.ID{}, math.MaxInt32) },
		delete:   s.DeleteRole,
		keyField: "name",
		key:      func(spec api.RoleSpec) string { return spec.Name.Value },
		stays:    []string{"directory_name", "external_id"},
		limits:   roleLimits,
		identify: checkRoleIdentity,
		namesake: isNamesakeOfBuiltInRole,
		complete: func(spec *api.RoleSpec, old iam.Role, stored api.RoleSpec) {
			if old.Name == iam.RoleAdmin { // it cannot lose these scopes, and a later release may add one that the file lacks
				kept := slices.DeleteFunc(slices.Clone(stored.Scopes.Value), func(name string) bool { return !iam.Administered(name) })
				spec.Scopes = api.To(slices.Concat(spec.Scopes.Value, kept))
			}
		},
		spared: func(r *store.Reader, _ Caller, role iam.Role) string {
			switch settings, _ := r.Settings(); {
			case role.BuiltIn, slices.Contains([]string{iam.RoleAdmin, iam.RoleUser, iam.RoleService, settings.DefaultRole}, role.Name):
				return builtIn
			case role.Provisioned():
				return "are managed by SCIM"
			}
			return imported(r, iam.ImportRole, role.ID)
		},
		hidden: func(role iam.Role) bool { return role.BuiltIn && role.UpdatedAt == role.CreatedAt }, // every cluster has it
		fed:    func(role iam.Role) bool { return role.Fed },
	}
}

func providers(s *resource.Service) section {
	key := func(spec api.ProviderRequest) string { return cmp.Or(spec.Name.Value, spec.Kind) }
	return list[iam.Provider, api.ProviderRequest]{
		Kind:     s.DeclaredProviders(),
		noun:     "provider",
		read:     iam.ScopeReadCluster,
		write:    iam.ScopeAdminCluster,
		remove:   iam.ScopeAdminCluster,
		entries:  func(c *api.Configuration) *[]api.ProviderRequest { return &c.Providers },
		rows:     (*store.Reader).Providers,
		delete:   s.DeleteProvider,
		keyField: "kind",
		key:      key,
		stays:    []string{"client_secret", "enabled", "button"},
		limits:   providerLimits,
		offline:  hasStoredMetadata,
		spared:   spareProvider,
		complete: func(spec *api.ProviderRequest, old iam.Provider, _ api.ProviderRequest) {
			spec.Name = api.To(key(*spec))
			for _, k := range iam.ProviderKinds {
				if string(k.Kind) == spec.Kind {
					orDefault(&spec.Title, k.Title)
				}
			}

			if old.Kind == iam.ProviderSAML { // the provider knows Keystone by this ID, even if the public URL has changed
				orDefault(&spec.ClientID, old.ClientID)
			}
		},
		shorten: func(spec *api.ProviderRequest) {
			omitEnabled(&spec.Enabled)
			if len(spec.Domains.Value) == 0 {
				omitEnabled(&spec.Button)
			}

			if len(spec.Addresses.Value) > 1 { // the first is the issuer
				spec.Issuer = ""
			} else {
				spec.Addresses.Value = nil
			}
		},
		remark: func(old iam.Provider, spec api.ProviderRequest) (string, bool) {
			if old.ID.IsZero() && !spec.ClientSecret.Sent && spec.Kind != string(iam.ProviderSAML) {
				return "gets no secret unless its entry has \"client_secret\".", false
			}
			return staysOff(old.Disabled, spec.Enabled.Sent, "enabled"), false
		},
	}
}

func omitEnabled(enabled *api.Patch[bool]) {
	if enabled.Value {
		*enabled = api.Patch[bool]{}
	}
}

// staysOff returns a note that a disabled resource stays disabled, because its entry does not have the field that would
// enable it. It returns "" in all other cases.
func staysOff(off, said bool, member string) string {
	if off && !said {
		return "is disabled. To enable it, add " + member + ": true to its entry."
	}
	return ""
}

func clients(s *resource.Service) section {
	return list[iam.Client, api.ClientSpec]{
		Kind:     s.DeclaredClients(),
		noun:     "client",
		read:     iam.ScopeReadClients,
		write:    access.UpdateClient.Scope(),
		remove:   access.DeleteClient.Scope(),
		entries:  func(c *api.Configuration) *[]api.ClientSpec { return &c.Clients },
		rows:     func(r *store.Reader) []iam.Client { return r.Clients(iam.ID{}, math.MaxInt32) },
		delete:   s.DeleteClient,
		keyField: "client_id",
		key:      func(spec api.ClientSpec) string { return spec.ClientID },
		stays:    []string{"is_active", "organization"},
		limits:   clientLimits,
		offline:  withoutMetadataURL,
		expand:   expandClient,
		complete: func(spec *api.ClientSpec, old iam.Client, _ api.ClientSpec) {
			orDefault(&spec.ClientType, string(iam.Confidential))
			if spec.SAML.Value == nil { // a SAML client is named after its host
				orDefault(&spec.Name, spec.ClientID)
			}
			if sameJSON(spec.JWKS.Value, old.Keys) {
				spec.JWKS = api.To(api.KeySet(old.Keys))
			}
		},
		shorten: func(spec *api.ClientSpec) {
			for _, member := range []*api.Patch[*bool]{&spec.IsActive, &spec.RequirePKCE} {
				if *member.Value {
					member.Value = nil
				}
			}

			if spec.ClientType.Value == string(iam.Confidential) {
				spec.ClientType.Value = ""
			}
		},
		identify: checkIdentitiesInClient,
		remark:   remarkOnClient,
		warn: func(old, next iam.Client) string {
			if next.Workload.UsesDefaultAccount() {
				return "trusts the Kubernetes service account named \"default\". " + iam.DefaultAccountWarning
			}
			if next.Workload.HasStoredKeys() && !old.Workload.HasStoredKeys() {
				return "stores the keys of its platform. " + iam.StoredKeysWarning
			}
			// This is no refusal, because a node must still start with the file of an earlier release.
			if fault, found := errors.AsType[*iam.Error](resource.CheckClientLimits(old, next)); found {
				return "needs a correction: " + fault.Fields[0].Field + " " + fault.Fields[0].Message + "."
			}
			return ""
		},
		unused: claims.DescribeUnusedSettings,
		spared: spareClient,
		hidden: func(c iam.Client) bool { return c.Registrant != "" },
		fed:    func(c iam.Client) bool { return c.Fed },
		localPart: func(spec api.ClientSpec) api.ClientSpec {
			return api.ClientSpec{ClientID: spec.ClientID, ClientSecret: spec.ClientSecret}
		},
	}
}

func remarkOnClient(old iam.Client, spec api.ClientSpec) (note string, skip bool) {
	hasKeys := len(spec.JWKS.Value) > 0 || spec.JWKSURI.Value != "" || len(spec.CertThumbprints.Value) > 0 || spec.CertName.Value != "" || spec.Workload.Value != nil
	switch {
	case old.Hold == iam.HoldLockedDown: // the file knows nothing of the incident, and may hold the leaked secret
		return "was locked down by an administrator. Its entry in the file is ignored until the client is enabled again.", true
	case !old.ID.IsZero():
		return staysOff(!old.Active, spec.IsActive.Sent, "is_active"), false
	case spec.ClientSecret == "" && !hasKeys && spec.SAML.Value == nil && spec.ClientType.Value != string(iam.Public):
		return noteOnRandomSecret("client_secret", "client rotate-secret"), false
	}
	return "", false
}

// noteOnRandomSecret is about a new entry that came without a secret. The file may still have one, because
// apply --no-secrets leaves it out of the request.
func noteOnRandomSecret(field, command string) string {
	return "gets a random secret unless its entry has \"" + field + "\". This command does not show a random secret. " +
		"To replace it with one that you know, run keystone " + command + "."
}

func spareClient(r *store.Reader, caller Caller, c iam.Client) string {
	switch {
	case c.Registrant != "":
		return "registered themselves"
	case !c.Organization.IsZero():
		return ownedByOrganization
	case !c.Hold.SourceMayDelete():
		return "are locked down"
	case c.ClientID == caller.ClientID:
		return "made this request"
	case c.ClientID == iam.CommandLineClient: // the next login would create it again, without the limits that it has now
		return "keystone login needs"
	}
	return imported(r, iam.ImportClient, c.ID)
}

func webhooks(s *resource.Service) section {
	return list[iam.Stream, api.WebhookSpec]{
		Kind:    s.DeclaredWebhooks(),
		noun:    "webhook",
		read:    iam.ScopeReadCluster,
		write:   iam.ScopeAdminCluster,
		remove:  iam.ScopeAdminCluster,
		entries: func(c *api.Configuration) *[]api.WebhookSpec { return &c.Webhooks },
		rows: func(r *store.Reader) []iam.Stream {
			hooks := slices.DeleteFunc(r.Streams(), func(hook iam.Stream) bool { return hook.Kind != iam.StreamWebhook })
			slices.SortStableFunc(hooks, func(a, b iam.Stream) int { return cmp.Compare(a.CreatedAt, b.CreatedAt) })
			return hooks
		},
		delete:   s.DeleteWebhook,
		keyField: "url",
		key:      func(spec api.WebhookSpec) string { return spec.URL.Value },
		repeats:  true,
		label: func(spec api.WebhookSpec) string { // not the URL, which may contain a token and would end up in logs
			if u, err := url.Parse(spec.URL.Value); err == nil {
				return cmp.Or(spec.Title.Value, u.Host)
			}
			return spec.Title.Value
		},
		stays:   []string{"enabled"},
		limits:  webhookLimits,
		shorten: func(spec *api.WebhookSpec) { omitEnabled(&spec.Enabled) },
		remark: func(old iam.Stream, spec api.WebhookSpec) (string, bool) {
			if old.ID.IsZero() && spec.Secret == "" && !strings.HasPrefix(spec.URL.Value, "syslog") {
				return noteOnRandomSecret("secret", "webhook rotate-key"), false
			}
			return staysOff(old.State != iam.StreamOn, spec.Enabled.Sent, "enabled"), false
		},
	}
}
