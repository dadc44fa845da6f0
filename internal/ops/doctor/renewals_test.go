package doctor

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func (p *patient) putService(active bool) iam.ID {
	c := iam.Client{ID: iam.NewID(), ClientID: "billing", Active: active}
	c.Workload = &iam.Workload{Issuer: "https://platform.example", Subject: "job"}
	p.tx.PutClient(c)
	return c.ID
}

func (p *patient) putKey(k iam.APIKey, end time.Time) {
	k.ID, k.Name, k.ExpiresAt, k.Index = iam.NewID(), "export", iam.TimeOf(end), 1000
	k.Digest = k.ID[:]
	p.tx.PutAPIKey(k)
}

func TestThirtyDaysNotice(t *testing.T) {
	s := teststate.New(t).Store
	for want, expire := range map[code]func(*patient, time.Time){
		certificateExpiring: func(p *patient, end time.Time) {
			p.local.CertificateFrom, p.local.CertificateUntil = end.AddDate(-1, 0, 0), end
		},
		lastAdminEnding:       func(p *patient, end time.Time) { p.admin.ExpiresAt = iam.TimeOf(end) },
		personalKeysEnding:    func(p *patient, end time.Time) { p.putKey(iam.APIKey{Owner: p.admin.ID}, end) },
		devicePasswordsEnding: func(p *patient, end time.Time) { p.putKey(iam.APIKey{Owner: p.admin.ID, Device: true}, end) },
		serviceKeysEnding: func(p *patient, end time.Time) {
			p.putKey(iam.APIKey{Owner: p.putService(true), Service: true, ClientID: "billing"}, end)
		},
		robotKeysEnding: func(p *patient, end time.Time) {
			robot := iam.User{ID: iam.NewID(), Username: "acme-prod", Active: true, Robot: true}
			p.tx.PutUser(robot)
			p.putService(true)
			p.putKey(iam.APIKey{Owner: robot.ID, ClientID: "billing"}, end)
		},
		authorityEnding: func(p *patient, end time.Time) {
			p.local.Authorities = map[string][]*x509.Certificate{"KEYSTONE_MTLS_CA": {{Subject: pkix.Name{CommonName: "Plant"}, NotAfter: end}}}
		},
		clientCertificatesEnding: func(p *patient, end time.Time) {
			p.putService(true)
			p.local.ClientCertificateEnd = func(*iam.Client) time.Time { return end }
		},
		appCertificatesEnding: func(p *patient, end time.Time) {
			p.tx.PutAppCertificate(iam.AppCertificate{ID: iam.NewID(), Names: []string{"wiki.ship.example"}, ExpiresAt: iam.TimeOf(end)})
		},
		workloadTrustEnding: func(p *patient, end time.Time) {
			p.putService(true)
			p.local.WorkloadBearerEnd = func(*store.Reader, *iam.Client) time.Time { return end }
		},
	} {
		if found := examine(t, s, func(p *patient) { expire(p, now.Add(31*day)) }); len(found) != 0 {
			t.Errorf("%s, 31 days before: %+v", want, found)
		}

		found := examine(t, s, func(p *patient) { expire(p, now.Add(29*day)) })
		if len(found) != 1 || found[0].Code != string(want) || !strings.Contains(found[0].Summary+strings.Join(found[0].Subjects, ""), "2027-03-30") {
			t.Errorf("%s, 29 days before: %+v", want, found)
		}

		found = examine(t, s, func(p *patient) {
			expire(p, now.Add(day))
			p.by = iam.Permissions{}
		})
		if len(found) != 1 || len(found[0].Subjects) != 0 {
			t.Errorf("%s, without the permission to see names: %+v", want, found)
		}
	}
}

func TestNoNoticeForKeysThatNobodyNeeds(t *testing.T) {
	found := examine(t, teststate.New(t).Store, func(p *patient) {
		visitor := iam.User{
			ID:        iam.NewID(),
			Username:  "visitor",
			Email:     "visitor@example.org",
			Verified:  true,
			Active:    true,
			ExpiresAt: iam.TimeOf(now.Add(day)),
		}

		p.tx.PutUser(visitor)
		p.putKey(iam.APIKey{Owner: visitor.ID, Device: true}, now.Add(day))
		p.putKey(iam.APIKey{Owner: p.putService(false), Service: true}, now.Add(day))
	})
	if len(found) != 0 {
		t.Errorf("the findings are %+v", found)
	}
}

func TestClockOffsets(t *testing.T) {
	s := teststate.New(t).Store
	for offset, want := range map[time.Duration][]string{
		400 * time.Millisecond:   nil,
		600 * time.Millisecond:   {"clocks_drifting", "0.6"},
		-1700 * time.Millisecond: {"clocks_drifting", "1.7"},
		3 * time.Second:          {"clock_wrong", "12:00:03", "12:00:00"},
		-400 * day:               {"clock_wrong", "2026-01-25", "2027-03-01"},
	} {
		found := examine(t, s, func(p *patient) {
			p.cluster.Nodes[1] = api.Node{
				Name:          "b",
				State:         "alive",
				Clock:         new(now.Add(offset)),
				ClockOffsetMS: new(offset.Milliseconds()),
			}
		})
		if len(found) != min(1, len(want)) {
			t.Fatalf("%s: %+v", offset, found)
		}

		for _, part := range want {
			if f := found[0]; !strings.Contains(f.Code+f.Summary, part) || !slices.Equal(f.Subjects, []string{"b"}) {
				t.Errorf("%s: %+v, want %s", offset, f, part)
			}
		}
	}
}
