//go:build system && unix

package main

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-ldap/ldap/v3"
	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/ops/doctor"
	"github.com/keystone-auth/keystone/internal/test/testradius"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// callRoll lets everybody try every way in once, and compares the results and the alarm with what the story expects.
func (s *story) callRoll([]string) {
	s.advanceClock(2 * time.Minute)

	// All share one address. Its limit for failures must not refuse the leavers in place of the access rules.
	const leaversPerMinute = 4
	leavers := 0
	for _, p := range s.people {
		if leavers == leaversPerMinute {
			s.advanceClock(time.Minute)
			leavers = 0
		}
		if !p.belongs {
			leavers++
		}

		expect := func(way string, admitted bool, refusal error) {
			if admitted && refusal != nil {
				s.Fatalf("%s is refused by %s: %v", p.name, way, refusal)
			}
			if !admitted && refusal == nil {
				s.Fatalf("%s still gets in by %s", p.name, way)
			}
		}

		tokens, err := s.requestTokens(p)
		expect("the API", p.belongs, err)
		expect("the website", p.belongs, s.visitWebsite(p))
		expect("the NAS", p.belongs, s.bindAtNAS(p.name, cmp.Or(p.devices["nas"], p.password)))

		if password, connected := p.devices["wifi"]; connected {
			expect("Wi-Fi", p.belongs, s.joinWiFi(p.name, password))
		}
		if password, lost := p.lost["wifi"]; lost {
			expect("Wi-Fi on the lost phone", false, s.joinWiFi(p.name, password))
		}
		if !p.belongs {
			tokens = p.session
		}

		expect("an access token", p.belongs, s.checkAtService(tokens.AccessToken))
		tokens, err = s.public.Refresh(s.Context(), api.RefreshRequest{RefreshToken: tokens.RefreshToken})
		expect("a refresh token", p.belongs, err)

		if p.belongs {
			p.session = tokens
		}
	}

	if err := s.checkAtService(s.ts.Getenv("SERVICE_KEY")); err != nil {
		s.Fatalf("the service's key is refused: %v", err)
	}

	s.checkAlarm()
}

func (s *story) visitWebsite(p *storyPerson) error {
	verifier := oauth2.GenerateVerifier()
	website := oauth2.Config{
		ClientID:     "website",
		ClientSecret: s.ts.Getenv("WEBSITE_SECRET"),
		RedirectURL:  s.ts.Getenv("WEBSITE") + "/callback",
		Scopes:       []string{"openid"},
		Endpoint: oauth2.Endpoint{
			AuthURL:  s.publicURL() + "/oauth2/authorize",
			TokenURL: s.publicURL() + "/oauth2/token",
		},
	}

	b := s.signInOnPage(p, website.AuthCodeURL("state", oauth2.S256ChallengeOption(verifier)))
	code := b.At.Query().Get("code")
	if code == "" {
		return errors.New(b.Text())
	}

	_, err := website.Exchange(s.Context(), code, oauth2.VerifierOption(verifier))
	return err
}

func (s *story) bindAtNAS(name, password string) error {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.ts.Getenv("NAS_ROOT")))
	trust := &tls.Config{RootCAs: roots, ServerName: "127.0.0.1", Time: s.now, MinVersion: tls.VersionTLS12}
	conn, err := ldap.DialURL("ldaps://"+s.ts.Getenv("LDAPS"), ldap.DialWithTLSConfig(trust))
	s.ts.Check(err)
	defer conn.Close()
	return conn.Bind("uid="+ldap.EscapeDN(name)+",ou=people,dc=nas,dc=keystone", password)
}

func (s *story) joinWiFi(name, password string) error {
	accessPoint := testradius.Device{T: s, Address: "127.0.0.1", Secret: s.ts.Getenv("WIFI_SECRET")}
	if reply := accessPoint.PAP(s.ts.Getenv("RADIUS"), name, password); reply.Code() != testradius.Accept {
		return fmt.Errorf("the reply has the code %d", reply.Code())
	}
	return nil
}

func (s *story) checkAtService(token string) error {
	answer, err := s.public.WithCredentials("billing", s.ts.Getenv("SERVICE_SECRET")).Introspect(s.Context(), token)
	if err == nil && !answer.Active {
		return errors.New("the token is not active")
	}
	return err
}

// checkAlarm also asks the doctor, because /health/attention may still show its result from before the step.
func (s *story) checkAlarm() {
	want := slices.Sorted(slices.Values(s.alarms))
	testwait.Poll(s, fmt.Sprintf("the story expects the alarms %v", want), func() error {
		checkup, err := s.operator.Doctor(s.Context())
		s.ts.Check(err)

		for _, f := range checkup.Findings {
			if doctor.IsSerious(f) && !slices.Contains(want, f.Code) {
				s.Fatalf("false alarm %s: %s", f.Code, f.Summary)
			}
		}

		attention, err := s.operator.Attention(s.Context())
		s.ts.Check(err)
		var ringing []string
		for _, alert := range attention.Alerts {
			ringing = append(ringing, alert.Code)
		}

		slices.Sort(ringing)
		if attention.Status == api.AttentionUnknown || !slices.Equal(ringing, want) {
			return fmt.Errorf("/health/attention says %s %v", attention.Status, ringing)
		}
		return nil
	})
}
