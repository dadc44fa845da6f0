package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// valuesOf returns the entries with old and new values that a command adds.
func valuesOf(m *machine, cmd Command) []string {
	m.Helper()
	return slices.DeleteFunc(entriesOf(m, "", func() { m.do(cmd) }), func(line string) bool {
		return !strings.Contains(line, ".values_changed ") && !strings.HasPrefix(line, "user.attributes_changed ")
	})
}

// trading has settings of the whole cluster, the group Desk, and a client that maps three of bob's attributes.
func trading(t *testing.T) *machine {
	m := peopled(t)
	m.do(&PutGroup{Group: iam.Group{ID: id('g', 1), Name: "Desk"}})
	m.do(editedSettings(m, func(s *iam.Settings) {
		s.Passwords, s.Lockout = iam.PasswordRules{MinLength: 8, MaxLength: 128}, iam.LockoutRule{Attempts: 5, Minutes: 15}
	}))
	m.do(editedApp(m, func(c *iam.Client) {
		c.Claims = []iam.Claim{
			{Name: "desk", From: "attributes.desk"},
			{Name: "limit", From: "attributes.trade_limit", Type: iam.ClaimNumber},
			{Name: "senior", From: "attributes.senior", Type: iam.ClaimBoolean},
		}
	}))
	m.do(withAttributes(m, map[string]string{"trade_limit": "1000", "desk": "1"}))
	return m
}

func editedSettings(m *machine, edit func(*iam.Settings)) Command {
	var s iam.Settings
	m.view(func(r *store.Reader) { s, _ = r.Settings() })
	edit(&s)
	return &ChangeSettings{Settings: s, Was: s.Version}
}

func editedApp(m *machine, edit func(*iam.Client)) Command {
	var c iam.Client
	m.view(func(r *store.Reader) { c, _ = r.ClientByClientID("app") })
	c.Claims = slices.Clone(c.Claims)
	edit(&c)
	return &UpdateClient{Client: c}
}

func withAttributes(m *machine, attributes map[string]string) Command {
	var u iam.User
	m.view(func(r *store.Reader) { u, _ = r.User(id('u', 2)) })
	u.Attributes = attributes
	return &UpdateUser{User: u}
}

func TestAuditLogHasOldAndNewValues(t *testing.T) {
	base := trading(t)
	var desk iam.Group
	base.view(func(r *store.Reader) { desk, _ = r.Group(id('g', 1)) })
	desk.Name, desk.SecondPerson, desk.MaxMembership = "Front Desk", true, 3600

	newUser := func(attributes map[string]string) Command {
		u := person(90, "cleo", roleUser)
		u.Attributes = attributes
		return &CreateUser{User: u}
	}

	for name, c := range map[string]struct {
		cmd  Command
		want string
	}{
		"mapped attributes": {
			withAttributes(base, map[string]string{"trade_limit": "5000", "senior": "true", "desk": "2", "born": "1970"}),
			"user.attributes_changed born: changed; desk: changed; senior: unset -> true; trade_limit: 1000 -> 5000",
		},
		"a text in place of a number": {
			withAttributes(base, map[string]string{"trade_limit": "ask Grace Hill", "desk": "1"}),
			"user.attributes_changed trade_limit: 1000 -> hidden",
		},
		"a word for yes": {
			withAttributes(base, map[string]string{"trade_limit": "1000", "senior": "TRUE", "desk": "1"}),
			"user.attributes_changed senior: unset -> TRUE",
		},
		"a decimal number": {
			withAttributes(base, map[string]string{"trade_limit": "2500.50", "desk": "1"}),
			"user.attributes_changed trade_limit: 1000 -> 2500.50",
		},
		"a new user": {
			newUser(map[string]string{"trade_limit": "7", "desk": "2", "born": "1970"}),
			"user.attributes_changed trade_limit: unset -> 7",
		},
		"a new user without a mapped number": {newUser(map[string]string{"desk": "2", "born": "1970"}), ""},
		"the same attributes":                {withAttributes(base, map[string]string{"trade_limit": "1000", "desk": "1"}), ""},
		"a client's rules": {
			editedApp(base, func(c *iam.Client) { c.AllowedIPs, c.AccessLifetime, c.WithoutPKCE = []string{"10.0.0.0/8"}, 300, true }),
			"client.values_changed allowed_ips: unset -> [10.0.0.0/8]; access_token_lifetime: 0 -> 300; require_pkce: true -> false",
		},
		"claims": {
			editedApp(base, func(c *iam.Client) {
				c.Claims[0] = iam.Claim{Name: "desk", Value: "hunter2"}
				c.Claims[1] = iam.Claim{Name: "limit", Value: "10", Type: iam.ClaimNumber, When: []iam.ClaimCase{{Group: id('g', 1), Value: "99"}}}
				c.Claims = c.Claims[:2]
			}),
			"client.values_changed claims.desk: {from=attributes.desk} -> {value=hidden}; " +
				"claims.limit: {from=attributes.trade_limit type=number} -> {when=[{group=Desk value=99}] value=10 type=number}; " +
				"claims.senior: {from=attributes.senior type=boolean} -> unset",
		},
		"a secret in a URL's path": {
			editedApp(base, func(c *iam.Client) { c.BackchannelURI = "https://app.example/hunter2?key=hunter2" }),
			"client.values_changed backchannel_logout_uri: unset -> https://app.example/...",
		},
		"a name that imitates a change": {
			editedApp(base, func(c *iam.Client) { c.Name = `x"; is_trusted: true -> false` }),
			`client.values_changed name: app -> "x\"; is_trusted: true -> false"`,
		},
		"no rule": {
			editedApp(base, func(c *iam.Client) { c.Description, c.WebhookURL = "hunter2", "https://hooks.example/hunter2" }), "",
		},
		"a rule with an entry of its own": {editedApp(base, func(c *iam.Client) { c.Trusted = true }), ""},
		"a role": {
			&PutRole{Role: iam.Role{ID: roleService, Name: iam.RoleService, SecondFactor: true}},
			"role.values_changed second_factor: false -> true",
		},
		"a group": {
			&PutGroup{Group: desk, IfVersion: desk.Version},
			`group.values_changed name: Desk -> "Front Desk"; require_second_person: false -> true; max_membership: 0 -> 3600 seconds`,
		},
		"settings with secrets": {
			editedSettings(base, func(s *iam.Settings) {
				s.Mail = iam.MailServer{Host: "mail.example", Port: 587, TLS: "starttls", From: "k@example.org", Username: "hunter2", Password: "aHVudGVyMg=="}
				s.Web.ResetURL = "https://me:hunter2@app.example/reset?key=hunter2&token={token}"
			}),
			`settings.values_changed mail.host: unset -> mail.example; mail.port: 0 -> 587; mail.tls: unset -> starttls; ` +
				`mail.from: unset -> "k@example.org"; mail.username: unset -> hidden; mail.password: unset -> hidden; ` +
				`web.reset_url: unset -> "https://...@app.example/reset?..."`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, strings.Join(valuesOf(base.copy(t), c.cmd), "\n")); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestManyChangesHideNoValue(t *testing.T) {
	m := trading(t)
	flood := func(prefix, limit string) Command {
		attributes := map[string]string{"trade_limit": limit}
		for n := range iam.MaxAttributes - 1 {
			attributes[fmt.Sprintf("%s%060d", prefix, n)] = "x"
		}
		return withAttributes(m, attributes)
	}

	m.do(flood("a", "1000"))
	entries := valuesOf(m, flood("b", "5000"))
	if len(entries) != 2 || !strings.HasSuffix(entries[1], "; trade_limit: 1000 -> 5000") {
		t.Errorf("got %q", entries)
	}

	long := strings.Repeat("é", 4000)
	change := iam.TextChange("NOTICE", long+" old "+long, long+" new "+long)
	if len(change) > maxGrants || !strings.Contains(change, " old ") || !strings.Contains(change, " new ") {
		t.Errorf("a long value is shown in %d bytes: %s", len(change), change)
	}
}

func TestValuesWaitForTheirCommandVersion(t *testing.T) {
	for version, want := range map[uint64]int{11: 0, Version(): 1} {
		m := start(t)
		m.atVersion(version)
		m.do(initialize())

		if got := valuesOf(m, &PutRole{Role: iam.Role{ID: roleService, Name: iam.RoleService, SecondFactor: true}}); len(got) != want {
			t.Errorf("at version %d: %q", version, got)
		}
	}
}

func TestAuditLogHidesTextsOfRADIUSAttributes(t *testing.T) {
	for version, want := range map[uint64]string{
		11:        "client.radius_changed +1. everybody: 9.1=psk=new +2. everybody: vlan=30 -1. everybody: 9.1=psk=old -2. everybody: vlan=20",
		Version(): "client.radius_changed +1. everybody: 9.1=hidden +2. everybody: vlan=30 -1. everybody: 9.1=hidden -2. everybody: vlan=20",
	} {
		m := start(t)
		m.atVersion(version)
		m.do(initialize())

		options := func(text string, vlan int64) *iam.RADIUSOptions {
			return &iam.RADIUSOptions{Attributes: []iam.RADIUSAttribute{{Attribute: "9.1", Text: text}, {VLAN: vlan}, {Attribute: "11", Text: "same"}}}
		}
		wifi := program(1, "app")
		wifi.Protocol, wifi.AllowedIPs, wifi.RADIUS = iam.ProtocolRADIUS, []string{"10.0.0.0/8"}, options("psk=old", 20)

		created := entriesOf(m, "", func() { m.do(&CreateClient{Client: wifi}) })
		got := entriesOf(m, "", func() { m.do(editedApp(m, func(c *iam.Client) { c.RADIUS = options("psk=new", 30) })) })
		if !slices.Contains(got, want) || (version > 11 && strings.Contains(fmt.Sprint(created, got), "psk=")) {
			t.Errorf("at version %d: %q, then %q", version, created, got)
		}
	}
}
