package httpapi_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/ops/doctor"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestDoctorNamesACallerThatReconnects(t *testing.T) {
	var s *shortStack
	s = newShortStack(t, true, func(c *httpapi.Config) {
		c.Local = func() doctor.Local { return doctor.Local{ReconnectingCallers: s.server.ReconnectingCallers} }
	})

	check := func(client api.Client, connections, checksOnEach int) {
		for range connections {
			l := s.open()
			for range checksOnEach {
				if a := l.ask(about(s.user, basicHeader(client))); a.status != 200 {
					t.Fatalf("%d %s", a.status, a.body)
				}
			}
			l.Close()
		}
	}

	check(s.makeClient(`{"client_id":"pool","name":"pool"}`), 200, 3)
	if names := s.server.ReconnectingCallers(); names != nil {
		t.Errorf("%q keeps its connections for several checks", names)
	}

	check(s.makeClient(`{"client_id":"script","name":"script"}`), 200, 1)
	// A check is counted after its answer has been sent.
	testwait.Until(t, "the last check is counted", func() bool { return s.server.ReconnectingCallers() != nil })

	findings := get[api.Checkup](s.stack, s.asRoot(fetch("/admin/doctor"))).Findings
	at := slices.IndexFunc(findings, func(f api.Finding) bool { return f.Code == "callers_reconnect" })
	if at < 0 || !slices.Equal(findings[at].Subjects, []string{"script at 127.0.0.1"}) {
		t.Errorf("the findings are %+v", findings)
	}

	metrics := s.do(s.operator, call{method: "GET", path: "/metrics"}).body
	for _, line := range []string{"keystone_token_check_connections_total 400\n", "keystone_reconnecting_callers 1\n"} {
		if !strings.Contains(metrics, line) {
			t.Errorf("the metrics lack %q", line)
		}
	}
}
