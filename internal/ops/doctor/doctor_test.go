package doctor

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/docsite"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

var now = time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)

// patient is a cluster about which there is nothing to say, until a test changes it.
type patient struct {
	tx       *store.Tx
	settings iam.Settings
	cluster  api.Cluster
	local    Local
	admin    iam.User
	scope    iam.ID // admin:users
	factor   bool
	by       iam.Permissions
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func examine(t *testing.T, s *store.Store, change func(*patient)) (findings []api.Finding) {
	t.Helper()
	scope := iam.Scope{ID: iam.NewID(), Name: iam.ScopeAdminUsers}
	role := iam.Role{ID: iam.NewID(), Name: "helpdesk", Scopes: []iam.ID{scope.ID}}
	p := &patient{
		settings: settings.Defaults(),
		factor:   true,
		by:       iam.Permissions{All: true},
		cluster: api.Cluster{
			Leader: "a",
			Nodes:  []api.Node{{Name: "a", State: "alive"}, {Name: "b", State: "alive"}, {Name: "c", State: "alive"}},
		},
		local: Local{
			BackupEvery:      day,
			LastBackup:       now.Add(-day),
			CertificateFrom:  now.Add(-60 * day),
			CertificateUntil: now.Add(30 * day),
		},
		admin: iam.User{
			ID:           iam.NewID(),
			Username:     "ada",
			Email:        "ada@example.org",
			Verified:     true,
			PasswordHash: "$argon2id$",
			Active:       true,
			Roles:        []iam.ID{role.ID},
		},
	}

	p.settings.URL, p.settings.Registration, p.settings.Version = "https://auth.example", iam.RegistrationOff, 1
	p.settings.Issuer = p.settings.URL
	must(t, s.Fork(func(fork *store.Store) error {
		_, err := fork.Update(func(tx *store.Tx) error {
			p.tx, p.scope = tx, scope.ID
			change(p)
			tx.PutScope(scope)
			tx.PutRole(role)
			tx.PutUser(p.admin)
			tx.PutUser(iam.User{ID: iam.NewID(), Username: "bob", Email: "bob@example.org", Verified: true, Active: true})
			tx.PutClient(iam.Client{ID: iam.NewID(), ClientID: "wiki"})
			tx.PutSettings(p.settings)

			if p.factor {
				tx.PutFactor(iam.Factor{ID: iam.NewID(), User: p.admin.ID, Kind: iam.FactorTOTP})
			}
			return nil
		})

		must(t, err)
		memory, err := view.New(view.Config{Remembered: 16}, fork)
		must(t, err)
		findings, err = (&Doctor{
			Store: fork,
			View:  memory,
			Local: func() Local { return p.local },
		}).Examine(p.by, p.cluster, now)
		return err
	}))
	return findings
}

// removalRefused records an attempt to disable the last administrator, who was last changed a day ago.
func removalRefused(actor string, at time.Time) func(*patient) {
	return func(p *patient) {
		p.admin.Superuser = true
		p.admin.UpdatedAt = iam.TimeOf(now.Add(-day))
		p.tx.AppendAudit(iam.AuditEntry{
			At:     iam.TimeOf(at),
			Type:   "user.updated",
			Actor:  actor,
			Target: p.admin.ID.String(),
			Result: iam.AuditRefused,
			Reason: string(iam.Conflict),
		})
	}
}

var acmeID = iam.NewID()

// addOwned adds cat, whom the provider acme confirmed so long ago. change may be nil.
func (p *patient) addOwned(ago time.Duration, change func(*iam.User)) iam.User {
	acme := iam.Provider{ID: acmeID, Name: "acme", Kind: iam.ProviderOIDC, Issuer: "https://acme.example"}
	acme.HasInherited = true
	p.tx.PutProvider(acme)

	cat := iam.User{ID: iam.NewID(), Username: "cat", Email: "cat@example.org", Verified: true, Active: true}
	cat.Ownership = iam.Ownership{Provider: acmeID, Name: "acme", ConfirmedAt: iam.TimeOf(now.Add(-ago))}
	if change != nil {
		change(&cat)
	}

	p.tx.PutUser(cat)
	return cat
}

func keyOfOwned(confirmedAgo, usedAgo time.Duration) func(*patient) {
	return func(p *patient) {
		p.tx.PutAPIKey(iam.APIKey{
			ID:        iam.NewID(),
			Owner:     p.addOwned(confirmedAgo, nil).ID,
			Digest:    make([]byte, 32),
			Index:     p.tx.Meta.Index + 1,
			ExpiresAt: iam.TimeOf(now.Add(300 * day)),
			LastUsed:  iam.TimeOf(now.Add(-usedAgo)),
		})
	}
}

func TestEachFinding(t *testing.T) {
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: now.Add(20 * day)}
	ending, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	must(t, err)
	authority := func(left time.Duration) string {
		template := &x509.Certificate{
			SerialNumber: big.NewInt(1),
			Subject:      pkix.Name{CommonName: "Plant"},
			NotAfter:     now.Add(left),
		}

		der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
		must(t, err)
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}

	s := teststate.New(t).Store
	for _, c := range []struct {
		want   string
		change func(*patient)
	}{
		{"", func(*patient) {}},
		{"no_leader", func(p *patient) { p.cluster.Stale = true }},
		{"traces_not_exported b: refused", func(p *patient) {
			p.local.TraceProblems = func() []string { return []string{"b: refused"} }
		}},
		{"read_only", func(p *patient) { p.cluster.ReadOnly = true }},
		{"mixed_versions", func(p *patient) { p.cluster.Mixed = true }},
		{"upgrade_held b", func(p *patient) {
			p.cluster.Commands, p.cluster.Nodes[1].Commands, p.cluster.Nodes[1].HoldCommands = 10, 11, 10
		}},
		{"", func(p *patient) {
			p.cluster.Commands, p.cluster.Nodes[1].Commands, p.cluster.Nodes[1].HoldCommands = 11, 11, 10
		}},
		{"sync_died hr", func(p *patient) {
			p.tx.PutImport(iam.Import{Source: "hr", Sync: &iam.ImportSync{State: iam.SyncRunning}})
		}},
		{"sync_withholds_access hr", func(p *patient) {
			p.tx.PutImport(iam.Import{Source: "hr", Sync: &iam.ImportSync{State: iam.SyncStopped, Doubts: []string{iam.SyncDoubtsCopy}}})
		}},
		{"sync_table_empty hr", func(p *patient) {
			p.tx.PutImport(iam.Import{Source: "hr", Sync: &iam.ImportSync{State: iam.SyncStopped, Doubts: []string{iam.SyncDoubtsEmptyTable}}})
		}},
		{"sync_deletions_wait hr", func(p *patient) {
			p.tx.PutImport(iam.Import{Source: "hr", Sync: &iam.ImportSync{State: iam.SyncStopped, Doubts: []string{iam.SyncDoubtsDeletion}}})
		}},
		{"import_at_brake hr", func(p *patient) { p.tx.PutImport(iam.Import{Source: "hr", AtBrake: []iam.ID{p.admin.ID}}) }},
		{"state_differs b", func(p *patient) { p.cluster.Nodes[1].Agrees = new(false) }},
		{"node_down c", func(p *patient) { p.cluster.Nodes[2].State = "dead" }},
		{"local_time_port_taken a", func(p *patient) {
			for i := range p.cluster.Nodes {
				p.cluster.Nodes[i].LocalTime = &api.LocalTime{Agreed: true}
			}
			p.cluster.Nodes[0].LocalTime.DeviceProblem = "address already in use"
		}},
		{"local_time_missing c", func(p *patient) {
			p.cluster.Nodes[0].LocalTime = &api.LocalTime{Agreed: true}
			p.cluster.Nodes[1].LocalTime = &api.LocalTime{Agreed: true}
		}},
		{"node_trouble a", func(p *patient) { p.cluster.Nodes[0].Trouble = "the clock jumps" }},
		{"disk_low a", func(p *patient) { p.cluster.Nodes[0].DiskFree = 5e8 }},
		{"compaction_overdue a", func(p *patient) { p.cluster.Nodes[0].Compaction = &api.Compaction{Overdue: true} }},
		{"damaged_data a", func(p *patient) { p.cluster.Nodes[0].DamagedCopies = []string{"damaged-1"} }},
		{"settings_ignored a", func(p *patient) { p.cluster.Nodes[0].OtherSettings = []string{"JWT_ISSUER"} }},
		{"no_redundancy", func(p *patient) { p.cluster.Nodes[2].Role = "nonvoter" }},
		{"no_redundancy", func(p *patient) { p.cluster.Nodes = p.cluster.Nodes[:1] }},
		{"", func(p *patient) { p.cluster.Nodes, p.local.Alone = p.cluster.Nodes[:1], true }},
		{"client_secret_revived billing", func(p *patient) {
			c := iam.Client{ID: iam.NewID(), ClientID: "billing", Active: true}
			p.tx.PutClient(c)
			p.tx.PutRuleMarks(iam.RuleMarks{Subject: c.ID, SecretRevived: true})
		}},
		{"memberships_outlast_limit ada in Desk", func(p *patient) {
			traders := iam.Group{ID: iam.NewID(), Name: "Traders", MaxMembership: 3600}
			desk := iam.Group{ID: iam.NewID(), Name: "Desk", Parents: []iam.ID{traders.ID}}
			p.tx.PutGroup(traders)
			p.tx.PutGroup(desk)
			p.admin.Groups = iam.SortedIDs([]iam.ID{traders.ID, desk.ID})
			p.admin = p.admin.WithTerms(iam.MembershipTerms{ID: traders.ID, Until: iam.TimeOf(now.Add(time.Hour))})
		}},
		{"protected_opened_by_help_desk ada", func(p *patient) {
			scope, _ := iam.BuiltInScope(iam.ScopeSupportUsers)
			desk := iam.Client{ID: iam.NewID(), ClientID: "tickets", Active: true, Scopes: []iam.ID{scope.ID}}
			p.tx.PutScope(scope)
			p.tx.PutClient(desk)
			p.tx.PutMade(iam.MadeCredential{Owner: p.admin.ID, Type: iam.TypePassword, Maker: desk.ID, At: iam.TimeOf(now)})
		}},
		{"protected_accounts_stay_local ada", func(p *patient) {
			acme := iam.Provider{ID: iam.NewID(), Name: "acme", Kind: iam.ProviderOIDC, HasInherited: true}
			acme.Issuer = "https://acme.example"
			p.tx.PutProvider(acme)
			p.tx.PutLink(iam.Link{User: p.admin.ID, Provider: acme.ID, Subject: "1", LinkedAt: p.admin.CreatedAt})
		}},
		{"protected_accounts_stay_local cat", func(p *patient) {
			cat := p.addOwned(0, func(u *iam.User) { u.Ownership = iam.Ownership{} })
			p.tx.PutLink(iam.Link{User: cat.ID, Provider: acmeID, Subject: "1", LinkedAt: cat.CreatedAt})
		}},
		{"mail_server_failing a:530", func(p *patient) {
			p.local.MailTroubles = func() []string { return []string{"a:530"} }
		}},
		{"all_admins_depend_on_providers", func(p *patient) {
			p.admin.Superuser, p.admin.Ownership = true, p.addOwned(0, nil).Ownership
		}},
		{"", keyOfOwned(22*day, day)},
		{"keys_lapsing cat", keyOfOwned(24*day, day)},
		{"keys_lapsing cat", keyOfOwned(32*day, 2*day)},
		{"", keyOfOwned(24*day, 8*day)},
		{"last_admin_has_left ada", removalRefused("wiki", now)},
		{"", removalRefused("wiki", now.Add(-2*day))},
		{"", removalRefused(iam.ActorOperator, now)},
		{"radius_administrators_unprotected switches: Engineers", switchesGiving("14988.3", "noc", false)},
		{"", switchesGiving("14988.3", "noc", true)},
		{"", switchesGiving("9.1", "shell:priv-lvl=15", false)}, // these three protect their group by themselves
		{"", switchesGiving("14988.3", "full", false)},
		{"", switchesGiving("30065.3", "network-admin", false)},
		{"", switchesGiving("14823.1", "employee", false)},
		{"", switchesGiving("9.1", "shell:priv-lvl=15", true)},
		{"", switchesGiving("9.1", "shell:priv-lvl=1", false)},
		{"addresses_unverified ada", func(p *patient) { p.admin.Verified = false }},
		{"", func(p *patient) { p.admin.Verified, p.admin.Holder = false, iam.HolderRegistrant }},
		{"certificate_expiring", func(p *patient) { p.local.CertificateUntil = now.Add(13 * day) }},
		{"", func(p *patient) { p.local.CertificateFrom, p.local.CertificateUntil = now.Add(-3*day), now.Add(3*day) }},
		{"certificate_expired", func(p *patient) { p.local.CertificateUntil = now }},
		{"certificate_missing", func(p *patient) { p.local.AwaitsCertificate = true }},
		{"disk_unencrypted b", func(p *patient) { p.cluster.Nodes[1].DiskEncryption = api.DiskUnencrypted }},
		{"disk_encryption_unknown b", func(p *patient) { p.cluster.Nodes[1].DiskEncryption = api.DiskEncryptionUnknown }},
		{"", func(p *patient) { p.cluster.Nodes[1].DiskEncryption = api.DiskEncrypted }},
		{"key_replacement_unfinished", func(p *patient) { p.tx.PutKeyReplacement(iam.KeyReplacement{Run: 1}) }},
		{"stolen_cluster_secret_accepted b", func(p *patient) {
			p.cluster.Nodes[1].Secrets = []string{"stolen"}
			p.tx.PutKeyReplacement(iam.KeyReplacement{Replaced: []string{"stolen"}})
		}},
		{"no_tls", func(p *patient) { p.local.Cleartext = true }},
		{"mail_to_log", func(p *patient) { p.local.MailToLog = true }},
		{"apply_failed", func(p *patient) { p.local.ApplyFailed = true }},
		{"rate_limits_off", func(p *patient) { p.local.NoLimits = true }},
		{"lockout_off", func(p *patient) { p.settings.Lockout.Attempts = 0 }},
		{"no_public_url", func(p *patient) { p.settings.URL, p.settings.Issuer = "", settings.PlainIssuer }},
		{"issuer_not_url", func(p *patient) { p.settings.Issuer = settings.PlainIssuer }},
		{"", func(p *patient) { p.settings.Issuer, p.settings.Algorithm = settings.PlainIssuer, "HS256" }},
		{"authority_expiring CN=Plant until 2027-03-21 12:00 UTC", func(p *patient) { p.settings.Authorities = authority(20 * day) }},
		{"", func(p *patient) { p.settings.Authorities = authority(400*day) + authority(20*day) }},
		{"backups_of_others x.ksb", func(p *patient) { p.local.ForeignBackups = []string{"x.ksb"} }},
		{"backups_in_future x.ksb", func(p *patient) { p.local.FutureBackups = []string{"x.ksb"} }},
		{"date_unconfirmed", func(p *patient) { p.cluster.UnconfirmedDate = &api.UnconfirmedDate{To: now, Long: true} }},
		{"clock_set_back", func(p *patient) { p.local.TimeAhead = time.Minute }},
		{"backup_old", func(p *patient) { // a backup under a clock that was ahead
			p.local.LastBackup = now.Add(-3 * day)
			p.tx.AppendAudit(iam.AuditEntry{At: iam.TimeOf(now.Add(300 * day)), Type: "cluster.backup_made", Result: iam.AuditSuccess})
		}},
		{"backup_old", func(p *patient) { p.local.LastBackup = now.Add(-3 * day) }},
		{"backup_missing backup_not_scheduled", func(p *patient) { p.local.BackupEvery, p.local.LastBackup = 0, time.Time{} }},
		{"backup_not_scheduled", func(p *patient) {
			p.local.BackupEvery, p.local.LastBackup = 0, time.Time{}
			p.tx.AppendAudit(iam.AuditEntry{At: iam.TimeOf(now.Add(-6 * day)), Type: "cluster.backup_read", Result: iam.AuditSuccess})
		}},
		{"registration_open", func(p *patient) { p.settings.Registration = iam.RegistrationOpen }},
		{"verification_without_mail registration_open", func(p *patient) { p.settings.Registration = iam.RegistrationVerified }},
		{"registration_grants_admin", func(p *patient) { p.settings.Registration, p.settings.DefaultRole = iam.RegistrationOpen, "helpdesk" }},
		{"client_registration_open", func(p *patient) { p.settings.ClientRules.Clients = iam.ClientRegistrationOpen }},
		{"admin_without_second_factor ada", func(p *patient) { p.factor = false }},
		{"admin_without_second_factor ada", func(p *patient) { p.factor, p.admin.Roles, p.admin.Superuser = false, nil, true }},
		{"admin_without_second_factor", func(p *patient) { p.factor, p.by = false, iam.Permissions{Scopes: []string{iam.ScopeReadCluster}} }},
		{"admin_without_second_factor ada", func(p *patient) {
			group := iam.Group{ID: iam.NewID(), Name: "IT", Roles: p.admin.Roles}
			p.tx.PutGroup(group)
			p.factor, p.admin.Roles, p.admin.Groups = false, nil, []iam.ID{group.ID}
		}},
		{"last_admin_expiring no_admin", func(p *patient) { p.admin.ExpiresAt = iam.TimeOf(now.Add(-day)) }},
		{"no_admin", func(p *patient) { p.factor, p.admin.Active = false, false }},
		{"password_alone nas", func(p *patient) {
			for name, mode := range map[string]string{"nas": iam.PasswordsAlone, "printer": iam.PasswordsDevice} {
				client := iam.Client{ID: iam.NewID(), ClientID: name, Active: true}
				client.Protocol, client.Passwords = iam.ProtocolLDAP, mode
				p.tx.PutClient(client)
			}
		}},
		{"saml_certificate_expiring", func(p *patient) { p.tx.PutSAMLKey(iam.SAMLKey{ID: iam.NewID(), Certificate: ending}) }},
		{"saml_peer_certificate_expiring sp", func(p *patient) {
			client := iam.Client{ID: iam.NewID(), ClientID: "sp", Active: true}
			client.SAML = &iam.SAML{Certificates: [][]byte{ending}}
			p.tx.PutClient(client)
		}},
		{"webhook_failing " + iam.DerivedID("hook", "").String(), func(p *patient) {
			p.tx.PutStream(iam.Stream{ID: iam.DerivedID("hook", ""), Kind: iam.StreamWebhook, Failing: 1})
		}},
		{"webhook_failing " + iam.DerivedID("gone", "").String(), func(p *patient) {
			p.tx.PutStream(iam.Stream{ID: iam.DerivedID("gone", ""), Kind: iam.StreamWebhook, State: iam.StreamPaused, Failing: 1, Status: 410})
			p.tx.PutStream(iam.Stream{ID: iam.DerivedID("hook", ""), Kind: iam.StreamWebhook, State: iam.StreamPaused, Failing: 1, Status: 500})
		}},
	} {
		var got []string
		for _, f := range examine(t, s, c.change) {
			if got = slices.Concat(got, []string{f.Code}, f.Subjects); strings.ContainsAny(f.Summary, "%{|}") {
				t.Errorf("the summary is %s", f.Summary)
			}
		}

		if strings.Join(got, " ") != c.want {
			t.Errorf("the findings are %q, want %s", got, c.want)
		}
	}
}

func TestIgnoredSettingsAreNamed(t *testing.T) {
	found := examine(t, teststate.New(t).Store, func(p *patient) {
		p.cluster.Nodes[0].OtherSettings = []string{"KEYSTONE_PUBLIC_URL", "JWT_ISSUER"}
		p.cluster.Nodes[2].OtherSettings = []string{"JWT_ISSUER"}
	})
	if len(found) != 1 || !strings.HasSuffix(found[0].Summary, ": 2. They differ in JWT_ISSUER, KEYSTONE_PUBLIC_URL.") {
		t.Errorf("the findings are %+v", found)
	}
}

func TestTheIssuerMovesWithThePublicURLUnlessItWasChosen(t *testing.T) {
	s := teststate.New(t).Store
	for _, c := range []struct {
		url, issuer, algorithm string
		moves                  bool
	}{
		{"", settings.PlainIssuer, "ES256", true},
		{"", settings.PlainIssuer, "HS256", false},
		{"https://old.example", "https://old.example", "ES256", true},
		{"https://old.example", "https://center.example", "ES256", false},
	} {
		found := examine(t, s, func(p *patient) {
			p.settings.URL, p.settings.Issuer, p.settings.Algorithm = c.url, c.issuer, c.algorithm
			p.cluster.Nodes = p.cluster.Nodes[:1]
			p.local.TryPublicURL = func(_, _ string) error { return errors.New("there is no answer") }
		})

		want := "keystone settings set KEYSTONE_PUBLIC_URL=https://HOST"
		if c.moves {
			want += " JWT_ISSUER=https://HOST"
		}
		if !slices.ContainsFunc(found, func(f api.Finding) bool { return f.Command == want }) {
			t.Errorf("%+v: the findings are %+v", c, found)
		}
	}
}

func TestSecondFactorAdviceSkipsWhatIsDone(t *testing.T) {
	s := teststate.New(t).Store
	for want, change := range map[string]func(*patient){
		"keystone role update admin --second-factor": func(*patient) {},
		"keystone role update ROLE --second-factor": func(p *patient) {
			role, exists := p.tx.RoleByName(iam.RoleAdmin)
			if !exists {
				role = iam.Role{ID: iam.NewID(), Name: iam.RoleAdmin}
			}
			role.SecondFactor = true
			p.tx.PutRole(role)
		},
		"": func(p *patient) { p.settings.SecondFactor = iam.PolicyRequired },
	} {
		found := examine(t, s, func(p *patient) {
			p.factor = false
			change(p)
		})
		if len(found) != 1 || found[0].Command != want || strings.Contains(found[0].Remedy, "sign in and set up") != (want == "") {
			t.Errorf("the findings are %+v, want one with the command %q", found, want)
		}
	}
}

func TestManualPagesExist(t *testing.T) {
	pages, err := docsite.Keystone()
	must(t, err)

	for _, text := range texts {
		page, section, named := strings.Cut(text.manual, "#")
		want := "<main>" // which a redirect lacks
		if named {
			want = ` id="` + section + `"`
		}
		if !strings.Contains(string(pages[page]), want) {
			t.Errorf("%s links to %s, which does not exist", text.code, text.manual)
		}
	}
}

// TestBackupIsFoundInALongLog: the search goes on where it stopped, and says until then how far it got.
func TestBackupIsFoundInALongLog(t *testing.T) {
	s, search, at := teststate.New(t).Store, &backupSearch{atOnce: 10}, now
	record := func(count int, event string) {
		_, err := s.Update(func(tx *store.Tx) error {
			for range count {
				at = at.Add(time.Minute)
				tx.AppendAudit(iam.AuditEntry{At: iam.TimeOf(at), Type: event, Result: iam.AuditSuccess})
			}
			return nil
		})

		must(t, err)
	}

	expect := func(wantLast time.Time, wantPartial bool) {
		t.Helper()
		must(t, s.View(func(r *store.Reader) error {
			if last, since := search.latest(r); !last.Equal(wantLast) || since.IsZero() == wantPartial {
				t.Errorf("the last backup is from %v, searched since %v", last, since)
			}
			return nil
		}))
	}

	expect(time.Time{}, false)
	record(1, "cluster.backup_made")
	first := at
	record(15, "user.login")
	expect(time.Time{}, true)
	expect(first, false)
	record(1, "cluster.backup_read")
	second := at
	record(15, "user.login")
	expect(first, true)
	expect(second, false)
	record(3, "user.login")
	expect(second, false)
}

func switchesGiving(attribute, value string, protected bool) func(*patient) {
	return func(p *patient) {
		g := iam.Group{ID: iam.NewID(), Name: "Engineers", Protected: protected}
		c := iam.Client{ID: iam.NewID(), ClientID: "switches", Active: true}
		c.Protocol, c.RADIUS = iam.ProtocolRADIUS, &iam.RADIUSOptions{Attributes: []iam.RADIUSAttribute{{
			Group:     g.ID,
			Attribute: attribute,
			Text:      value,
		}}}

		p.tx.PutGroup(g)
		p.tx.PutClient(c)
	}
}
