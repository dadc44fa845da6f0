//go:build system

package operation_test

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// awaitFinding returns the whole checkup that has the finding, with all these parts in its summary or subjects.
func awaitFinding(t *testing.T, n *testcluster.Node, code string, parts ...string) (checkup api.Checkup) {
	t.Helper()
	testwait.Poll(t, "the doctor finds "+code, func() (err error) {
		if checkup, err = n.Operator().Doctor(t.Context()); err != nil {
			return err
		}

		for _, f := range checkup.Findings {
			text := f.Summary + strings.Join(f.Subjects, " ")
			if f.Code == code && !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) }) {
				return nil
			}
		}
		return fmt.Errorf("the findings are %+v", checkup.Findings)
	})
	return checkup
}

func awaitMetricLine(t *testing.T, n *testcluster.Node, prefix string) {
	t.Helper()
	testwait.Poll(t, "the metrics have "+prefix, func() error {
		resp, err := http.Get("http://" + n.Config().HTTP + "/metrics")
		if err != nil {
			return err
		}
		defer resp.Body.Close()

		page, err := io.ReadAll(resp.Body)
		if err == nil && !strings.Contains(string(page), "\n"+prefix) {
			err = fmt.Errorf("no such line in the answer with status %d", resp.StatusCode)
		}
		return err
	})
}

func TestDoctorNamesADeadBattery(t *testing.T) {
	testcluster.InParallel(t)
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			c := testcluster.Start(t, size)
			n, behind := c.Nodes[0], time.Since(time.Date(2001, time.February, 3, 0, 0, 0, 0, time.UTC))
			c.WaitAgreed()
			n.Stop()
			n.Configure(func(config *node.Config) { config.Now = func() iam.Time { return iam.Now().Add(-behind) } })
			n.Start()

			for _, asked := range c.Nodes {
				for _, f := range awaitFinding(t, asked, "clock_wrong", "2001-02-03", time.Now().UTC().Format("2006-")).Findings {
					if size == 1 && strings.Contains(f.Remedy, "Start the") {
						t.Errorf("the advice misleads: %+v", f)
					}
				}
			}

			if size > 1 {
				awaitMetricLine(t, n, "keystone_clock_offset_seconds -")
			}
		})
	}
}

func TestRenewalsAreAnnounced(t *testing.T) {
	testcluster.InParallel(t)
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	n := testcluster.Start(t, 1).Nodes[0]
	operator, owner := n.Operator(), client.KeyOwner{Client: "billing"}
	check(operator.CreateClient(t.Context(), api.CreateClientRequest{ClientID: "billing", Name: "Billing"}))
	check(operator.CreateAPIKey(t.Context(), owner, api.APIKeyRequest{Name: "next"}))
	key, err := operator.CreateAPIKey(t.Context(), owner, api.APIKeyRequest{Name: "export", ExpiresInDays: 29})
	check(key, err)
	awaitFinding(t, n, "service_keys_expiring", "export", "billing")
	awaitMetricLine(t, n, `keystone_renewals_due{kind="service_key"} 1`)
	check(operator.RevokeAPIKey(t.Context(), owner, key.ID))
	awaitMetricLine(t, n, `keystone_renewals_due{kind="service_key"} 0`)

	end, encode := time.Now().UTC().AddDate(0, 0, 10), base64.RawURLEncoding.EncodeToString
	bearer := encode([]byte(`{"alg":"RS256"}`)) + "." + encode(fmt.Appendf(nil, `{"exp":%d}`, end.Unix())) + "." + encode([]byte("signature"))
	job := api.CreateClientRequest{ClientID: "job", Name: "Job"}
	job.Workload = api.To(&api.Workload{Issuer: "https://" + n.Config().HTTP, Subject: "job", BearerToken: &bearer})
	check(operator.CreateClient(t.Context(), job))
	awaitFinding(t, n, "workload_trust_expiring", "job", end.Format(time.DateOnly))
}
