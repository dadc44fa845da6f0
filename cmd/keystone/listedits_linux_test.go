//go:build clusters

package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// A proxy makes another change between a command's read and its write.
func TestListEditsKeepConcurrentChanges(t *testing.T) {
	c := startForTerminal(t)
	run := func(line string, more ...string) error {
		cmd := rootCommand()
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		cmd.SetArgs(append(strings.Fields(line), more...))
		return cmd.ExecuteContext(t.Context())
	}

	runLocally := func(line string) {
		if err := run(line, "--data", c.Nodes[0].Dir); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}

	c.CreateUser("boss", "admin")
	tokens, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{
		Username: "boss",
		Password: testcluster.Password,
	})
	if err != nil {
		t.Fatal(err)
	}

	tokenFile := filepath.Join(t.TempDir(), "token")
	writeFile(t, tokenFile, tokens.AccessToken)
	target, err := url.Parse(c.Nodes[0].Config().Settings.URL)
	if err != nil {
		t.Fatal(err)
	}

	for _, row := range []struct{ create, edit, slower, faster string }{
		{"role create clerk", "role update clerk --add-scope ", "read:users", "read:roles"},
		{"group create Deck", "group update Deck --add-role ", "user", "clerk"},
		{"client create shop", "client update shop --add-allowed-ip ", "10.1.0.0/16", "10.2.0.0/16"},
	} {
		runLocally(row.create)
		proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
			if r.SetURL(target); r.In.Method == http.MethodPatch || r.In.Method == http.MethodPut {
				runLocally(row.edit + row.faster)
			}
		}})
		if err := run(row.edit+row.slower, "--url", proxy.URL, "--token-file", tokenFile); client.CodeOf(err) != string(iam.PreconditionFailed) {
			t.Errorf("%s: %v", row.edit, err)
		}

		proxy.Close()
	}

	// An edit of attributes starts again when it is overtaken, and keeps both changes.
	runLocally("user create --username mira")
	overtake := sync.OnceFunc(func() { runLocally("user update mira --add-attribute desk=7") })
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		if r.SetURL(target); r.In.Method == http.MethodPatch || r.In.Method == http.MethodPut {
			overtake()
		}
	}})
	defer proxy.Close()

	if err := run("user update mira --add-attribute team=red", "--url", proxy.URL, "--token-file", tokenFile); err != nil {
		t.Fatal(err)
	}
	runLocally("user update mira --remove-attribute desk --remove-attribute team") // fails if one is missing
}
