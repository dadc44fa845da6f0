//go:build system

package tokens_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestAuditLogSaysWhyAWorkloadWasRefused(t *testing.T) {
	p, k := startPlatform(t), startKeystone(t)
	wrongBearer := p.workload()
	wrongBearer.BearerToken = new("expired")
	for _, c := range []struct {
		cause    string
		workload api.Workload
		token    string
	}{
		{"workload_keys", wrongBearer, p.token(nil)},
		{"workload_signature", api.Workload{Issuer: p.URL, Subject: jobSubject, JWKS: startPlatform(t).keys()}, p.token(nil)},
		{"workload_issuer", p.workload(), p.token(map[string]any{"iss": nil})},
	} {
		clientID := fmt.Sprint("job-", len(c.cause))
		must(k.createWorkload(clientID, c.workload))(t)

		if answer := k.asWorkload(clientID, c.token); answer.Error != "invalid_client" {
			t.Errorf("%s: %+v", c.cause, answer)
		}

		testwait.Poll(t, "the audit log has the cause "+c.cause, func() error {
			page, err := k.admin.AuditEvents(t.Context(), client.AuditQuery{Search: c.cause})
			if err == nil && !slices.ContainsFunc(page.Events, func(e api.AuditEvent) bool { return e.Cause == c.cause }) {
				err = fmt.Errorf("it has %+v", page.Events)
			}
			return err
		})
	}
}

func TestWorkloadThatIsItsOwnIssuer(t *testing.T) {
	const account = "deploy@project.example"
	p, k := startPlatform(t), startKeystone(t)
	must(k.createWorkload("deploy", api.Workload{Issuer: account, Subject: account, JWKS: p.keys()}))(t)
	groups := slices.Repeat([]string{"company/department/team-with-a-long-name"}, 200)
	if answer := k.asWorkload("deploy", p.token(map[string]any{"iss": account, "sub": account, "groups_direct": groups})); answer.AccessToken == "" {
		t.Errorf("%+v", answer)
	}
}
