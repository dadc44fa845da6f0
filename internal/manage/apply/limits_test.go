//go:build clusters

package apply_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/node/applyfile"
)

func TestOnlyAWrittenValueLiftsALimit(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply("groups: [{name: Team}]\nroles: [{name: staff}]")

	const (
		app      = "clients: [{client_id: NAME, redirect_uris: ['https://app.example/cb'], FIELD}]"
		job      = "clients: [{client_id: NAME, FIELD}]"
		ldap     = "clients: [{client_id: NAME, protocol: ldap, FIELD}]"
		radius   = "clients: [{client_id: NAME, protocol: radius, allowed_ips: [192.0.2.0/24], radius: {no_disconnect: true, FIELD}}]"
		workload = "clients: [{client_id: NAME, workload: {issuer: 'https://ci.invalid', subject: job, FIELD}}]"
		google   = "providers: [{name: NAME, kind: google, client_id: id, FIELD}]"
		company  = "providers: [{name: NAME, kind: oidc, title: NAME, issuer: 'https://NAME.invalid', client_id: id, enabled: false, FIELD}]"
		office   = "providers: [{name: NAME, kind: ldap, issuer: 'ldaps://ldap.invalid', client_id: cn=x, base_dn: dc=x, enabled: false, FIELD}]"
	)
	for i, c := range []struct{ entry, field, limited, lifted string }{
		{app, "allowed_groups", "[Team]", "[]"},
		{app, "allowed_roles", "[staff]", "[]"},
		{app, "allowed_ips", "[192.0.2.0/24]", "[]"},
		{app, "audiences", "[shop]", "[]"},
		{app, "second_factor", "true", "false"},
		{app, "require_pushed_authorization_requests", "true", "false"},
		{app, "dpop_bound_access_tokens", "true", "false"},
		{app, "limit_roles", "true", "false"},
		{app, "token_roles", "[staff]", "[]"},
		{job, "grant_types", "[client_credentials]", "[]"},
		{job, "first_party", "false", "true"},
		{ldap, "passwords", "device", "default"},
		{radius, "certificates", "[" + strings.Repeat("a", 64) + "]", "[]"},
		{workload, "claims", "{ref: main}", "{}"},
		{google, "organizations", "[example.org]", "[]"},
		{company, "domains", "[acme.example]", "[]"},
		{company, "session_limit_seconds", "3600", "43200"},
		{company, "key_limit_seconds", "3600", "2592000"},
		{company, "site_limit_seconds", "3600", "15552000"},
		{office, "user_filter", "(ou=staff)", "(objectClass=*)"},
		{"roles: [{name: NAME, FIELD}]", "second_factor", "true", "false"},
		{"roles: [{name: NAME, FIELD}]", "protected", "true", "false"},
		{"groups: [{name: NAME, FIELD}]", "protected", "true", "false"},
		{"groups: [{name: NAME, FIELD}]", "require_second_person", "true", "false"},
		{"groups: [{name: NAME, FIELD}]", "max_membership", "3600", "0"},
		{"webhooks: [{url: 'https://crm.invalid/NAME', enabled: false, FIELD}]", "events", "[site.joined]", "[]"},
		{"site_profiles: [{name: NAME, roles: [staff], FIELD}]", "no_passwords", "true", "false"},
	} {
		file := func(field string) string {
			return strings.NewReplacer("NAME", fmt.Sprint("n", i), "FIELD", field).Replace(c.entry)
		}
		if _, err := s.try(file(c.field+": "+c.limited), plain); err != nil {
			t.Errorf("%s: %v", c.field, err)
			continue
		}

		problems := map[string]string{"": " is missing", c.field + ": ": " is missing", c.field + ": null": " is missing"}
		switch c.field {
		case "passwords", "user_filter":
			problems[c.field+`: ""`] = " is missing"
		}
		if isSwitch := c.lifted == "true" || c.lifted == "false"; isSwitch {
			problems[c.field+": "] = " has no value"
		}

		for field, problem := range problems {
			s.unchanged(func() {
				if _, err := s.try(file(field), plain); err == nil || !strings.Contains(err.Error(), c.field+problem) {
					t.Errorf("%s: %v", file(field), err)
				}
			})
		}

		if done, err := s.try(file(c.field+": "+c.lifted), plain); err != nil || len(done.Changes) != 1 {
			t.Errorf("%s is not lifted: %v", c.field, err)
			continue
		}
		if c.field != "user_filter" { // a filter that admits everybody is still stored
			s.apply(file(""))
		}
	}
}

func TestAnApplicationStaysLimited(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply("groups: [{name: Team}]\nroles: [{name: staff}]\nclients: [{client_id: wiki}]")
	s.expect("clients: [{client_id: wiki, allowed_groups: }]", plain, "")
	s.refused("clients: [{client_id: new, allowed_groups: }]", plain, "file:1: clients[new].allowed_groups has no value")

	earlier := s.dump()
	s.apply("clients: [{client_id: wiki, allowed_groups: [Team]}]")
	s.expect(s.dump(), plain, "")
	if _, err := s.try(earlier, plain); err == nil {
		t.Error("a dump from before the limit lifts it")
	}

	const kept = `file:1: clients[wiki].allowed_groups is missing or has no value, but the client has this limit. ` +
		`To keep the limit, set it to ["Team"]. To lift it, set it to []`
	s.refused("clients: [{client_id: wiki, allowed_roles: []}]", dry, kept)
	s.expect("clients: [{client_id: wiki, allowed_roles: [staff]}]", plain, "update client wiki allowed_groups allowed_roles")
}

func TestASettingWithoutAValueIsRefused(t *testing.T) {
	t.Parallel()
	const name = "settings:\n  KEYSTONE_REGISTRATION:"
	for _, value := range []string{"", ` ""`, ` " "`} {
		_, err := applyfile.Parse("file", []byte(name+value), applyfile.Secrets{})
		if err == nil || !strings.Contains(err.Error(), "has no value") {
			t.Errorf("with the value %s: %v", value, err)
		}
	}

	_, err := applyfile.Parse("file", []byte(name+" null"), applyfile.Secrets{})
	must(t, err)
}

func TestOnlyAWrittenValueResetsAListOfASetting(t *testing.T) {
	t.Parallel()
	s := start(t)
	for _, none := range []string{"[]", "null"} {
		s.apply("settings: {ALLOWED_HOSTS: [localhost, 127.0.0.1]}")
		s.refused(`settings: {ALLOWED_HOSTS: ""}`, plain, "file:1: settings.ALLOWED_HOSTS has no value")
		s.refused(`settings: {ALLOWED_HOSTS: [""]}`, plain, "file:1: settings.ALLOWED_HOSTS[0] is empty")
		s.expect("settings: {ALLOWED_HOSTS: "+none+"}", plain, "update settings ALLOWED_HOSTS")
	}
}

func TestANewEntryNeedsAValueForEachLimitThatItNames(t *testing.T) {
	t.Parallel()
	s := start(t)
	const office = "kind: ldap, issuer: 'ldaps://ldap.invalid', client_id: cn=x, base_dn: dc=x, enabled: false"

	for file, problem := range map[string]string{
		`clients: [{client_id: a, second_factor: }]`:               "clients[a].second_factor has no value",
		`clients: [{client_id: a, audiences: }]`:                   "clients[a].audiences has no value",
		`clients: [{client_id: a, allowed_groups: [""]}]`:          "clients[a].allowed_groups[0] is empty",
		`clients: [{client_id: a, protocol: ldap, passwords: }]`:   "clients[a].passwords has no value",
		`clients: [{client_id: a, protocol: ldap, passwords: ""}]`: "clients[a].passwords has no value",
		`providers: [{name: a, ` + office + `, user_filter: ""}]`:  "providers[a].user_filter has no value",
		`roles: [{name: a, protected: }]`:                          "roles[a].protected has no value",
	} {
		s.refused(file, plain, "file:1: "+problem)
	}

	s.expect("clients: [{client_id: a, second_factor: null, audiences: null, description: }]", plain, "create client a")
	s.expect(`clients: [{client_id: a, audiences: , passwords: ""}]`, plain, "")
}
