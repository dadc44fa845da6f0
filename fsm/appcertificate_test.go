package fsm

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// appCertificateKinds need an authority with a domain, so TestAppNamesStayApart draws them and the general properties do not.
var appCertificateKinds = []Kind{kindPutAppCertificate, kindRetireAppCertificate}

var appNames = []string{"a.ship.example", "b.ship.example", "c.b.ship.example", "node.ship.example", "bank.example"}

func authorityForApps() *PutAuthority {
	c := putAuthority(9, iam.ID{})
	c.Authority.ForHTTPS = true
	c.Authority.KeyID = id('x', 9)
	c.Authority.Domains = []string{"ship.example"}
	c.Authority.OwnNames = []string{"node.ship.example"}
	return c
}

func appCertificate(n int, now iam.Time, names ...string) *PutAppCertificate {
	return &PutAppCertificate{Certificate: iam.AppCertificate{
		ID:          nth('A', n),
		Names:       names,
		Certificate: []byte{1},
		SignedWith:  id('x', 9),
		ExpiresAt:   now.Add(time.Hour),
	}}
}

func genPutAppCertificate(t *rapid.T, h *hints) Command {
	names := slices.Compact([]string{one(t, "name", appNames), one(t, "other", appNames)})
	c := appCertificate(between(t, "id", 1, 3), h.now, names...)
	c.Renews = between(t, "renews", 0, 3) == 3
	return c
}

func genRetireAppCertificate(t *rapid.T, _ *hints) Command {
	return &RetireAppCertificate{ID: nth('A', between(t, "id", 1, 3))}
}

// prepareAppCertificates fills the table with rows that the next certificate removes.
func prepareAppCertificates(tx *store.Tx) {
	tx.PutAuthority(authorityForApps().Authority)
	for n := range iam.MaxAppCertificates {
		row := appCertificate(n, 0, "a.ship.example").Certificate
		row.Retired = n > 0
		tx.PutAppCertificate(row)
	}
}

func (m *machine) settingsChange(change func(*iam.Settings)) *ChangeSettings {
	var s iam.Settings
	m.view(func(r *store.Reader) { s, _ = r.Settings() })
	s.Passwords = iam.PasswordRules{MinLength: 8, MaxLength: 64}
	s.Lockout.Minutes = 1
	change(&s)
	return &ChangeSettings{Settings: s, Was: s.Version}
}

func TestAppNamesStayApart(t *testing.T) {
	accepted, dir, run := map[Kind]bool{}, t.TempDir(), 0
	rapid.Check(t, func(rt *rapid.T) {
		run++
		m := newMachine(rt, filepath.Join(dir, fmt.Sprint(run)))
		m.do(initialize())
		m.do(authorityForApps())

		for range 12 {
			cmd := generators[one(rt, "kind", appCertificateKinds)](rt, &hints{now: m.now})
			if between(rt, "move", 0, 3) == 3 {
				cmd = m.settingsChange(func(s *iam.Settings) { s.URL = "https://" + one(rt, "host", appNames) })
			}

			before := m.dump()
			if m.ask(Origin{Actor: "test"}, cmd).Refusal == nil {
				accepted[KindOf(cmd)] = true
			} else if diff := changed(before, m.dump()); diff != "" {
				rt.Fatalf("a refused %T changed the state: %s", cmd, diff)
			}

			m.view(func(r *store.Reader) {
				var renewable []string
				for _, c := range r.AppCertificates() {
					if !c.Retired {
						renewable = append(renewable, c.Names...)
					}
				}

				slices.Sort(renewable)
				isShared := len(slices.Compact(slices.Clone(renewable))) < len(renewable)
				if isShared || slices.Contains(renewable, "bank.example") || len(access.ContestedNames(r, m.now)) > 0 {
					rt.Fatalf("after %+v there are %+v", cmd, r.AppCertificates())
				}
			})
		}
	})

	if len(accepted) < 3 && run >= 100 {
		t.Errorf("only these kinds were accepted: %v", accepted)
	}
}

func TestWhoeverHasANameFirstKeepsIt(t *testing.T) {
	const name, address = "wiki.ship.example", "https://wiki.ship.example:8443"
	setting := func(change func(*iam.Settings)) func(*machine) Command {
		return func(m *machine) Command { return m.settingsChange(change) }
	}
	for way, take := range map[string]func(*machine) Command{
		"public URL":     setting(func(s *iam.Settings) { s.URL = "https://Wiki.Ship.example." }),
		"parent as URL":  setting(func(s *iam.Settings) { s.URL = "https://ship.example" }),
		"issuer":         setting(func(s *iam.Settings) { s.Issuer = address }),
		"internal URL":   setting(func(s *iam.Settings) { s.InternalURLs = "http://other " + address }),
		"mutual TLS":     setting(func(s *iam.Settings) { s.MTLSURL = address }),
		"passkey domain": setting(func(s *iam.Settings) { s.URL, s.Domain = "https://auth.ship.example", "ship.example" }),
		"passkey origin": func(*machine) Command {
			c := program(1, "app")
			c.PasskeyOrigins = []string{address}
			return &UpdateClient{Client: c}
		},
		"site": func(m *machine) Command {
			m.do(feedSource())
			s := siteRow(0, "ship")
			s.URL = address
			return &PutSite{Site: s}
		},
	} {
		t.Run(way, func(t *testing.T) {
			m := peopled(t)
			m.do(authorityForApps())
			m.do(appCertificate(1, m.now, name))
			m.do(&RetireAppCertificate{ID: nth('A', 1)})
			cmd := take(m)
			if refusal := m.refuse(cmd, iam.Conflict); !strings.Contains(refusal.Message, name) {
				t.Errorf("refused for another reason: %v", refusal)
			}

			m.wait(2 * time.Hour)
			m.do(cmd)
			m.refuse(appCertificate(2, m.now, name), iam.Conflict)
		})
	}
}

func TestLockDownOfTheIssuerEndsRenewals(t *testing.T) {
	for issuer, lockDown := range map[string]Command{
		id('u', 1).String():    &LockDownUser{ID: id('u', 1)},
		iam.ClientActor("app"): &LockDownClient{ID: id('c', 1)},
	} {
		m := peopled(t)
		m.do(authorityForApps())
		stolen, other := appCertificate(1, m.now, appNames[0]), appCertificate(2, m.now, appNames[1])
		stolen.Certificate.IssuedBy = issuer
		for _, c := range []*PutAppCertificate{stolen, other} {
			m.do(c)
			c.Renews = true
			m.do(c)
		}

		m.do(lockDown)
		m.refuse(stolen, iam.Conflict)
		m.do(other)
		m.do(appCertificate(3, m.now, appNames[0]))
	}
}
