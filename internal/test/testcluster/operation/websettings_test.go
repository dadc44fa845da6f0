//go:build system

package operation_test

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestWebSettingsNeedNoRestartAndOwnValuesWin(t *testing.T) {
	t.Parallel()
	const origin, visitor = "https://app.example", "192.0.2.9"
	c := testcluster.Prepare(t, 2, func(*node.Config) {})
	plain, own := c.Nodes[0], c.Nodes[1]
	own.Configure(func(c *node.Config) {
		c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("10.0.0.1/32")}
		c.AllowedOrigins = []string{"https://other.example"}
		c.AllowedHosts = []string{} // as from *
	})

	c.Start()
	service, err := plain.Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID:   "billing",
		Name:       "Billing",
		AllowedIPs: []string{visitor + "/32"},
	})
	if err != nil {
		t.Fatal(err)
	}

	ask := func(n *testcluster.Node, method, host, path string) int {
		request, _ := http.NewRequestWithContext(t.Context(), method, "http://"+n.Config().HTTP+path, strings.NewReader("token=x"))
		request.Host = host
		request.SetBasicAuth("billing", service.ClientSecret)
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		request.Header.Set("X-Forwarded-For", visitor)
		request.Header.Set("Origin", origin)
		request.Header.Set("Access-Control-Request-Method", http.MethodGet)
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		return answer.StatusCode
	}
	for _, row := range []struct {
		setting, value, method, path string
		want                         int
	}{
		{"KEYSTONE_TRUSTED_PROXIES", "127.0.0.0/8", http.MethodPost, "/oauth2/introspect", http.StatusOK},
		{"ALLOWED_ORIGINS", origin, http.MethodOptions, "/api/v1/admin/settings", http.StatusNoContent},
		{"ALLOWED_HOSTS", "other.example,localhost", http.MethodPost, "/oauth2/introspect", http.StatusBadRequest},
	} {
		for _, value := range []*string{&row.value, nil} {
			if _, err := own.Operator().ChangeSettings(t.Context(), map[string]*string{row.setting: value}); err != nil {
				t.Fatal(err)
			}

			c.WaitAgreed()
			for _, n := range c.Nodes {
				applies := value != nil && n == plain
				if got := ask(n, row.method, "auth.example", row.path); (got == row.want) != applies {
					t.Errorf("%s applies on %s: %t, but the status is %d", row.setting, n.Name, applies, got)
				}
			}
		}
	}
}
