//go:build clusters

package importer_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/store"
)

// notCarried are the fields that an export and an import do not bring to another cluster as they are, and why. Every other
// field needs a value in sampleRows, and must arrive.
var notCarried = map[string]string{
	"Scope.Version": logIndex, "Role.Version": logIndex, "User.Version": logIndex, "Client.Version": logIndex,
	"Group.Version": logIndex, "Group.Provider": "providers are matched by name",
	"Client.Generation": logIndex, "Client.SessionsFrom": logIndex, "Factor.Index": logIndex, "LegacySession.Index": logIndex,
	"User.SignInAddresses":     "belongs to the throttle of one cluster",
	"User.HeldStreak":          "belongs to the count of failed sign-ins of one cluster",
	"User.Seen":                "belongs to the activity counts of one cluster",
	"User.EnabledAt":           "the import starts the count of inactive days anew",
	"User.SignedOutAtEnd":      "is about the sessions of one cluster",
	"User.Holder":              "an imported account's holder is unknown, which is the safe value",
	"User.NamesMark":           "holds the id of a provider, and providers are matched by name",
	"Factor.AddedIn":           "names a session of one cluster",
	"Factor.Seed":              "sealed anew; TestRoundTrip signs in with it",
	"Factor.TOTP":              "travels with the seed",
	"Factor.Step":              "guards against replay for a minute",
	"Factor.Drift":             "is measured against the clock of one cluster",
	"Factor.Answered":          "challenges are valid in one cluster only",
	"MembershipTerms.Provider": "providers are matched by name",
	"Client.WorkloadBearer":    "a sealed secret for another server, like those of providers",
	"Client.SealedSecret":      "likewise: a RADIUS client needs a new secret after an import",
	"Client.PreviousSealed":    "likewise",
	"OldSecret.Sealed":         "likewise",
	"Link.Provider":            "providers are matched by name",
	"Link.LinkedAt":            "the import connects the account anew",
	"User.Ownership":           "providers are matched by name; see TestExportNamesTheOwner and fsm.TestImportsFollowTheOwner",
	"User.Provisioner":         "the other cluster records who uses SCIM there",
	"User.LoadTest":            "a load test belongs to one cluster",
	"User.Suspension":          "each cluster dates its own; see TestExportFollowsTheStanding",
	"User.LeftDirectory":       "arrives as an inactive account; see TestExportFollowsTheStanding",
	"Link.Stamp":               "the other cluster asks the directory itself",
	"Link.Subgroups":           "the other cluster asks the directory itself",
	"Link.Checksum":            "likewise",
	"Link.Answered":            logIndex,
	"Link.Automatic":           "an imported link is kept like an automatic one",
	"Link.Excluded":            "the other cluster has its own providers",
	"Link.GuestFrom":           "the next sign-in stores it",
	"Link.GoogleDomain":        "the next sign-in stores it",
	"Link.LastUsed":            "the import connects the account anew",

	"User.Organization": ofOrganizations, "Group.Organization": ofOrganizations, "Client.Organization": ofOrganizations,

	"PosixIdentity.SourceMark": "is about one import",

	"Client.CacheLeaseSuspendedUntil": "is about the callers of one cluster",

	"Scope.Fed": ofOneSite, "Role.Fed": ofOneSite, "Group.Fed": ofOneSite, "Client.Fed": ofOneSite, "Client.SiteLock": ofOneSite, "SSHKey.Fed": ofOneSite,
	"User.Fed": ofOneSite, "User.FedFactor": ofOneSite, "User.FedAdmin": ofOneSite, "User.SitePassword": ofOneSite,
	"User.Blocked": "arrives as a disabled account; see TestBlockedPersonIsExportedDisabled",
}

const (
	logIndex        = "an index of one cluster's log"
	ofOrganizations = "see TestOrganizationsSurviveExportAndImport"
	ofOneSite       = "is about the feed of one site"
)

const sampleAuthority = `-----BEGIN CERTIFICATE-----
MIIBNjCB6aADAgECAhR9s8XBj2LN2fTR1h2S078MkXmh0DAFBgMrZXAwETEPMA0G
A1UEAwwGU2FtcGxlMB4XDTI2MTIyNjExMTgxNVoXDTI2MTIyNzExMTgxNVowETEP
MA0GA1UEAwwGU2FtcGxlMCowBQYDK2VwAyEAq+LOA4msYvmu89GRmATIbLi3xgtG
lCL7Xh5eV6avIcGjUzBRMB0GA1UdDgQWBBQPqgjWl7wIkU8dtdo/T7K3vDBMVDAf
BgNVHSMEGDAWgBQPqgjWl7wIkU8dtdo/T7K3vDBMVDAPBgNVHRMBAf8EBTADAQH/
MAUGAytlcANBAAPvVMAMXa+1EP6Lc8mlaT0viX5lNN8Os5l5C+VHP6BvOZ8dVz9m
B2Ou/KHQLxtk0ly5ov7ysbUB0pAvA+e5iAo=
-----END CERTIFICATE-----`

var sampleProvider = iam.Provider{ID: iam.DerivedID("provider"), Name: "local", Kind: iam.ProviderGitHub}

// maybe is the value, or else zero.
func maybe[T any](r *rand.Rand, value T) (zero T) {
	if r.IntN(2) == 0 {
		return zero
	}
	return value
}

// sampleRows are valid rows of each type, in which a random half of the optional fields is set.
func sampleRows(r *rand.Rand, n int) []any {
	name := func(prefix string) string { return fmt.Sprint(prefix, n) }
	id := func(kind string) iam.ID { return iam.DerivedID(name(kind)) }
	text := func() string { return maybe(r, fmt.Sprint(`Ł "'\<`, r.Int32())) }
	flag := func() bool { return maybe(r, true) }
	at := func() iam.Time { return iam.Time(1_700_000_000_000_000 + r.Int64N(1e12)) }
	digest := func() []byte { return bytes.Repeat([]byte{byte(r.Int32())}, 32) }
	uri := func() string { return fmt.Sprint("https://app.example/", r.Int32()) }
	scopes := []iam.ID{id("scope")}
	u := iam.User{
		ID:           id("user"),
		Username:     name("ada" + maybe(r, "L")),
		Email:        name("Ada") + "@example" + maybe(r, "S") + ".org",
		PasswordHash: testimport.AnyHash,
		Profile: iam.Profile{
			FirstName:   text(),
			LastName:    text(),
			DisplayName: text(),
			Bio:         text(),
			Phone:       maybe(r, "+4930123456"),
			Locale:      maybe(r, "de-AT"),
			Attributes:  maybe(r, map[string]string{"desk": "7"}),
		},
		Active:            flag(),
		Verified:          flag(),
		Superuser:         flag(),
		Roles:             maybe(r, []iam.ID{id("role")}),
		LockedUntil:       maybe(r, at()),
		LastLogin:         maybe(r, at()),
		CreatedAt:         at() - 1e12,
		PasswordChangedAt: at(),
		UpdatedAt:         at(),
		PreviousHashes:    maybe(r, []string{testimport.AnyHash}),
		MustConfirm:       flag(),
		ExternalID:        text(),
		DirectoryName:     text(),
		ConfirmedApart:    maybe(r, at()),
	}

	u.PhoneVerified = u.Phone != "" && flag()
	c := iam.Client{
		ID:              id("client"),
		ClientID:        name("app"),
		Name:            name("App "),
		Description:     text(),
		Type:            iam.Confidential,
		Active:          flag(),
		Scopes:          maybe(r, scopes),
		Audiences:       maybe(r, []string{uri(), "a,b"}),
		AccessLifetime:  maybe[int64](r, 600),
		RefreshLifetime: maybe[int64](r, 7200),
		RatePerMinute:   maybe[int64](r, 7),
		RatePerHour:     maybe[int64](r, 70),
		AllowedIPs:      maybe(r, []string{"192.0.2.0/24", "2001:db8::/32"}),
		ContactEmail:    maybe(r, u.Email),
		WebsiteURL:      maybe(r, uri()),
		WebhookURL:      maybe(r, uri()),
		LastUsed:        maybe(r, at()),
		TotalRequests:   maybe(r, r.Int64N(1<<32)),
		CreatedAt:       at(),
		UpdatedAt:       at(),
		TokenFormat:     maybe(r, iam.TokenFormats[0]),
		TokenAlgorithm:  maybe(r, "EdDSA"),
		Registrant:      maybe(r, iam.RegisteredItself),
		ManageDigest:    maybe(r, digest()),
		SignIn: maybe(r, iam.SignIn{
			ThirdParty:     flag(),
			Asks:           maybe(r, []string{name("read:thing")}),
			RedirectURIs:   []string{uri()},
			LogoutURIs:     maybe(r, []string{uri()}),
			BackchannelURI: maybe(r, uri()),
			WithoutPKCE:    flag(),
			IDAlgorithm:    maybe(r, "ES256"),
			Grants:         maybe(r, []string{iam.GrantAuthorizationCode}),
			Pushed:         flag(),
			BoundTokens:    flag(),
			CertBound:      flag(),
			SAML: maybe(r, &iam.SAML{
				LogoutURI:         maybe(r, uri()),
				Certificates:      [][]byte{digest()},
				NameID:            maybe(r, iam.NameIDEmail),
				SignedRequests:    flag(),
				LogoutByForm:      flag(),
				Attributes:        maybe(r, []iam.SAMLAttribute{{Name: "mail", Claim: "email"}}),
				Unasked:           flag(),
				Indexes:           maybe(r, []iam.SAMLIndex{{Index: 1, URI: uri()}}),
				Required:          maybe(r, []string{"mail"}),
				LogoutResponseURI: maybe(r, uri()),
			}),
		}),
	}

	c.Trusted = !c.ThirdParty && flag()
	c.InsecureRedirects = c.Registrant == "" && flag()
	if c.Registrant != "" {
		c.LastUsed = iam.Now() // or the leader removes it as abandoned
	}

	[]func(){
		func() { c.SecretDigest, c.PreviousHash, c.PreviousUntil = digest(), testimport.AnyHash, at() },
		func() { c.SecretHash, c.PreviousDigest, c.PreviousUntil = testimport.AnyHash, digest(), at() },
		func() { c.Keys = []byte(`{"keys":[]}`) },
		func() { c.KeysURI = uri() },
		func() { c.CertThumbprints = []string{strings.Repeat("a", 43)} },
		func() { c.CertName = "DNS:app.example" },
		func() { c.Type, c.WithoutPKCE = iam.Public, false },
		func() {
			c.Registrant, c.ManageDigest = "", nil
			c.Workload = &iam.Workload{
				Issuer:     "https://platform.example",
				Subject:    name("job"),
				Conditions: maybe(r, []iam.ClaimCondition{{Claim: "ref", Value: "main"}}),
			}
			if c.Workload.Keys = []byte(`{"keys":[]}`); n%16 == 7 {
				c.Workload.Keys, c.Workload.KeysURI, c.Workload.Authority = nil, uri(), sampleAuthority
			}
		},
	}[n%8]()

	if c.PreviousUntil != 0 {
		c.OlderSecrets = []iam.OldSecret{{Digest: digest(), Until: at()}, {Hash: testimport.AnyHash, Until: at()}}
	}

	u.OwningDirectory, u.AwaitsFactor = maybe(r, "corp"), n%5 == 0
	u.PasswordLost = n%3 == 0
	u.MustChangePassword, u.ExpiresAt = maybe(r, true), maybe(r, at())
	u.Outsider = maybe(r, true)
	if !u.Active {
		u.Hold = maybe(r, iam.HoldLockedDown)
	}

	distant := u.CreatedAt.Add(200 * 365 * 24 * time.Hour)
	if n%2 == 0 {
		u.PasswordExpiresAt = distant
	}
	if !u.Active && u.Hold == "" {
		u.DisabledUntil = distant
	}

	if !c.Active {
		c.Hold = maybe(r, iam.HoldDisabled)
	}

	outer, inner := id("outer"), id("inner")
	u.Groups = maybe(r, []iam.ID{inner})
	for i, held := range append(u.Groups, u.Roles...) {
		terms := iam.MembershipTerms{
			ID:     held,
			Source: iam.SourceImport,
		} // which a membership without an end has after any import
		if (n+i)%2 == 0 {
			terms.Source, terms.Until = iam.SourceSCIM, 4_000_000_000_000_000
		}

		u = u.WithTerms(terms)
	}

	c.AccessRules = iam.AccessRules{
		AllowedRoles:   maybe(r, []iam.ID{id("role")}),
		AllowedGroups:  maybe(r, []iam.ID{outer}),
		AdmittedRoles:  maybe(r, []iam.ID{id("role")}),
		AdmittedGroups: maybe(r, []iam.ID{inner}),
		SecondFactor:   flag(),
		Claims: maybe(r, []iam.Claim{{
			Name:   "policy",
			From:   "attributes.desk",
			Value:  "x",
			Type:   iam.ClaimList,
			Nested: n%2 == 0,
			When:   []iam.ClaimCase{{Role: id("role"), Value: "a"}, {Group: inner, Value: "b"}},
		}}),
	}

	c.OpenPaths = maybe(r, []string{"/api/", "/health"})
	c.CacheLease = c.Type == iam.Confidential && n%2 == 0
	c.KeepSessions = n%2 == 1
	c.KeycloakTokens, c.LimitRoles, c.TokenRoles, c.ServiceRoles = flag(), flag(), maybe(r, []iam.ID{id("role")}), maybe(r, []iam.ID{id("role")})
	c.RoleNames = maybe(r, []iam.RoleName{{Role: id("role"), Client: "shop", Name: "admin"}})
	c.WebOrigins, c.DefaultScopes = maybe(r, []string{"https://shop.example"}), maybe(r, []string{"email", "profile"})
	if c.Registrant == "" && c.SAML == nil && n%4 == 1 {
		c.WildcardRedirects, c.Pushed, c.BoundTokens, c.CertBound = true, false, false, false
	}

	if c.Registrant == "" {
		c.Associations = iam.Associations{
			AndroidApps: []iam.AndroidApp{{
				Package:      "com.example.app",
				Fingerprints: []string{strings.Repeat("AB:", 31) + "CD"},
			}},
			AppleApps:      []iam.AppleApp{{Team: "ABCDE12345", Bundle: "com.example.app"}},
			PasskeyOrigins: []string{"https://example.de"},
		}
	}

	if n == 16 { // it has a secret
		c.SignIn, c.Associations, c.AccessRules = iam.SignIn{Protocol: iam.ProtocolAPI}, iam.Associations{}, iam.AccessRules{}
		c.Scopes, c.Registrant, c.ManageDigest, c.Trusted = nil, "", nil, false
		c.Audiences, c.Routes = []string{"urn:example:trades"}, iam.ParseRoutes([]string{"* /", "GET /trades=read:users"})
		c.SelfServiceKeys = []string{iam.KeysByOrganizations}
	}

	if n%16 == 8 { // it has a secret
		c.SignIn, c.Associations, c.Scopes, c.Registrant, c.ManageDigest = iam.SignIn{Protocol: iam.ProtocolLDAP}, iam.Associations{}, nil, "", nil
		c.Passwords, c.Trusted, c.CacheLease, c.WildcardRedirects = iam.PasswordsDevice, false, false, false
		if n%32 == 8 {
			c.Protocol, c.AllowedIPs, c.Claims = iam.ProtocolRADIUS, []string{"192.0.2.0/24"}, nil
			c.RADIUS = &iam.RADIUSOptions{
				Attributes: []iam.RADIUSAttribute{{
					Group: inner,
					VLAN:  20,
				}, {
					Attribute: "9.1",
					Text:      "shell:priv-lvl=1",
				}, {
					Attribute: "6",
					Integer:   new(int64(6)),
				}},
				AuthenticatorOptional: true,
				DisconnectPort:        1700,
				NoDisconnect:          true,
				Certificates:          []string{strings.Repeat("ab", 32)},
				MSCHAPv2:              true,
				ClassGroups:           "ou",
				SSIDs:                 []string{"Ship"},
			}
		} else {
			c.Linux, c.SudoGroup = true, inner
		}
	}

	rows := []any{
		iam.User{
			ID:           id("robot"),
			Username:     name("robot"),
			PasswordHash: iam.UnusableHash,
			Active:       true,
			Outsider:     true,
			Robot:        true,
			CreatedAt:    u.CreatedAt,
			UpdatedAt:    u.UpdatedAt,

			PasswordChangedAt: u.CreatedAt,
		},
		iam.Group{
			ID:          outer,
			Name:        name("営業部 "),
			Description: text(),
			Roles:       maybe(r, []iam.ID{id("role")}),
			ExternalID:  text(),
			Provisioned: flag(),
			Protected:   n%2 == 0,
			CreatedAt:   at(),
			UpdatedAt:   at(),
			ManagedBy:   []iam.ID{inner},
		},
		iam.Group{
			ID:            inner,
			Name:          name("/team/"),
			AllowRequests: n%2 == 0,
			SecondPerson:  n%2 == 0,
			MaxMembership: 3650 * 86_400,
			Parents:       []iam.ID{outer},
			CreatedAt:     at(),
			UpdatedAt:     at(),
		},
		iam.Scope{
			ID:          id("scope"),
			Name:        name("read:thing"),
			Description: text(),
			Resource:    maybe(r, "thing"),
			Action:      maybe(r, "read"),
			CreatedAt:   at(),
			UpdatedAt:   at(),
		},
		iam.Role{
			ID:            id("role"),
			Name:          name("role"),
			Description:   text(),
			Scopes:        maybe(r, scopes),
			CreatedAt:     at(),
			UpdatedAt:     at(),
			SecondFactor:  flag(),
			Protected:     n%2 == 0,
			BuiltIn:       n%3 == 0,
			DirectoryName: text(),
			ExternalID:    text(),
		},
		u, c,
		iam.PosixIdentity{
			Owner:         u.ID,
			Name:          name("login"),
			Number:        5000 + uint32(n),
			PrimaryGroup:  4000,
			FormerNames:   []iam.ID{iam.PosixNameDigest(name("old"))},
			FormerNumbers: []uint32{8000 + uint32(n)},
		},
		iam.PosixIdentity{Owner: inner, IsGroup: true, Name: name("crew"), Number: 70_000 + uint32(n)},
		iam.Factor{
			User:       u.ID,
			ID:         id("passkey"),
			Kind:       iam.FactorPasskey,
			Name:       text(),
			Credential: []byte(name("credential")),
			PublicKey:  digest(),
			Counter:    maybe(r, r.Uint32()),
			Synced:     flag(),
			Transports: maybe(r, []string{"usb"}),
			Model:      maybe(r, digest()[:16]),
			CreatedAt:  at(),
			LastUsed:   maybe(r, at()),
		},
		iam.Factor{
			User:      u.ID,
			ID:        id("codes"),
			Kind:      iam.FactorRecovery,
			Codes:     [][]byte{digest(), digest()},
			CreatedAt: at(),
		},
		iam.Factor{User: u.ID, ID: id("email"), Kind: iam.FactorEmail, Suspended: flag(), CreatedAt: at()},
		iam.Factor{User: u.ID, ID: id("sms"), Kind: iam.FactorSMS, Phone: "+4930654321", CreatedAt: at()},
		iam.Link{User: u.ID, Provider: sampleProvider.ID, Subject: name("subject@"), Account: text()},
	}
	if u.Hold == "" { // a lock-down removes SSH keys
		public := append([]byte("\x00\x00\x00\x0bssh-ed25519\x00\x00\x00\x20"), digest()...)
		rows = append(rows, iam.SSHKey{
			User:         u.ID,
			ID:           id("ssh"),
			Name:         name("Laptop "),
			PublicKey:    public,
			CreatedAt:    at(),
			SecondFactor: n%2 == 0,
		})
	}

	if u.Active && u.ExpiresAt == 0 { // the leader ends the sessions of an account that has expired
		rows = append(rows, iam.LegacySession{
			ID:        id("token"),
			UserID:    u.ID,
			TokenHash: testimport.AnyHash,
			IssuedAt:  at(),
			ExpiresAt: iam.Now() + 1e11,
			IP:        "192.0.2.1",
			UserAgent: text(),
		})
	}
	return rows
}

// putSample writes a row, and returns how to find it in another state.
func putSample(tx *store.Tx, row any) func(*store.Reader) (any, bool) {
	switch row := row.(type) {
	case iam.Scope:
		tx.PutScope(row)
		return func(r *store.Reader) (any, bool) { return r.Scope(row.ID) }
	case iam.Role:
		tx.PutRole(row)
		return func(r *store.Reader) (any, bool) { return r.Role(row.ID) }
	case iam.Group:
		tx.PutGroup(row)
		return func(r *store.Reader) (any, bool) { return r.Group(row.ID) }
	case iam.User:
		tx.PutUser(row)
		return func(r *store.Reader) (any, bool) { return r.User(row.ID) }
	case iam.PosixIdentity:
		tx.PutPosix(row)
		return func(r *store.Reader) (any, bool) { return r.Posix(row.Owner) }
	case iam.Client:
		tx.PutClient(row)
		return func(r *store.Reader) (any, bool) { return r.Client(row.ID) }
	case iam.Factor:
		tx.PutFactor(row)
		return func(r *store.Reader) (any, bool) { return r.Factor(row.User, row.ID) }
	case iam.SSHKey:
		tx.PutSSHKey(row)
		return func(r *store.Reader) (any, bool) { return r.SSHKey(row.User, row.ID) }
	case iam.Link:
		tx.PutLink(row)
		return func(r *store.Reader) (any, bool) { return r.Link(row.User, r.Providers()[0].ID) }
	case iam.LegacySession:
		tx.PutLegacySession(row)
		return func(r *store.Reader) (any, bool) { return r.LegacySession(row.ID) }
	}

	panic(fmt.Sprintf("no case for %T", row))
}

// noteFields records for each field below a value whether it has been set in any.
func noteFields(v reflect.Value, set map[string]bool) {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Slice:
		for i := range v.Len() {
			noteFields(v.Index(i), set)
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			if name := v.Type().Name() + "." + field.Name; notCarried[name] == "" {
				set[name] = set[name] || !value.IsZero()
				noteFields(value, set)
			}
		}
	}
}

var ignoreNotCarried = cmp.FilterPath(func(p cmp.Path) bool {
	field, ok := p.Last().(cmp.StructField)
	return ok && notCarried[p.Index(-2).Type().Name()+"."+field.Name()] != ""
}, cmp.Ignore())

func TestEveryFieldSurvivesExportAndImport(t *testing.T) {
	t.Parallel()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	first, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	must(first, err)
	defer first.Close()
	var rows []any
	var finders []func(*store.Reader) (any, bool)
	random, set := rand.New(rand.NewPCG(1, 2)), map[string]bool{}
	must(first.Update(func(tx *store.Tx) error {
		tx.Meta.Index, tx.Meta.Time = 1, iam.Now()
		tx.PutSettings(iam.Settings{ServiceSeconds: 900})
		tx.PutProvider(sampleProvider)
		for n := range 100 {
			for _, row := range sampleRows(random, n) {
				rows, finders = append(rows, row), append(finders, putSample(tx, row))
				noteFields(reflect.ValueOf(row), set)
			}
		}
		return nil
	}))
	for name, is := range set {
		if !is {
			t.Errorf("%s: export it and give it a value in sampleRows, or say in notCarried why not", name)
		}
	}

	database, second := testpostgres.Database(t), testnode.New(t)
	snapshot := &export.Snapshot{Store: first, ClusterID: "first"}
	var provider api.ProviderRequest
	must(nil, json.Unmarshal([]byte(`{"kind":"github","name":"local","client_id":"id","client_secret":"secret"}`), &provider))
	must(second.Operator().CreateProvider(t.Context(), provider))
	o := testimport.Options(t, second)
	o.Sessions = true
	for round, all := range []bool{true, true, false} { // repeating it changes nothing, and an export without factors removes none
		must(export.Run(t.Context(), database, snapshot, export.Options{
			SecondFactors:     all,
			ConnectedAccounts: all,
		}))
		report, err := testimport.Open(t, database).Import(t.Context(), o)
		if sum := report.Sum(); err != nil || len(report.Notes) > 0 || round > 0 && sum.Unchanged != sum.Read {
			t.Fatalf("round %d: %v: %+v, %+v", round, err, sum, report.Reasons)
		}
	}
	must(nil, second.Store().View(func(r *store.Reader) error {
		for i, want := range rows {
			if got, _ := finders[i](r); !cmp.Equal(want, got, ignoreNotCarried) {
				return fmt.Errorf("-exported +imported:\n%s", cmp.Diff(want, got, ignoreNotCarried))
			}
		}
		return nil
	}))
	must(nil, second.Store().Check())
	if testimport.Number(t, database, "SELECT count(*) FROM pg_class WHERE relname IN ('keystone_factors', 'linked_identities')") != 0 {
		t.Error("tables that were not asked for are left")
	}

	testimport.Execute(t, database, "UPDATE keystone_clients SET audiences = '{other}' FROM service_clients WHERE id = service_client_id AND client_id = 'app0'")
	if v := testimport.Compare(t, database, second, verify.Options{}); len(v.Differences) != 1 || fmt.Sprint(v.Differences[0].Fields) != "[audiences]" {
		t.Errorf("after a change of audiences, verify finds %+v", v.Differences)
	}
	must(testimport.Open(t, database).Import(t.Context(), o))
	if v := testimport.Compare(t, database, second, verify.Options{}); !v.Same {
		t.Errorf("after importing it: %+v", v.Differences)
	}
}
