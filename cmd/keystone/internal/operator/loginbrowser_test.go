//go:build clusters

package operator

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

// linkReader gets the parameters of each link that a command prints.
type linkReader func(url.Values)

func (read linkReader) Write(text []byte) (int, error) {
	link, err := url.Parse(string(regexp.MustCompile(`http://\S+`).Find(text)))
	if err == nil {
		go read(link.Query())
	}
	return len(text), err
}

func TestBrowserLoginSendsTheCodeOnlyToItsIssuer(t *testing.T) {
	for _, row := range []struct{ issuerPath, issPath, response, wantCode string }{
		{"", "", "code=right", "right"},
		{"", "/other", "code=right", ""},
		{"/other", "/other", "code=right", ""},
		{"", "", "error=access_denied&code=right", ""},
	} {
		var sent atomic.Value
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			sent.Store(r.PostFormValue("code"))
			_ = json.NewEncoder(w).Encode(api.ServerMetadata{Issuer: "http://" + r.Host + row.issuerPath})
		}))

		t.Cleanup(server.Close)
		c, err := client.New(server.URL)
		if err != nil {
			t.Fatal(err)
		}

		cmd := new(cobra.Command)
		cmd.SetContext(t.Context())
		cmd.SetErr(linkReader(func(link url.Values) {
			for _, query := range []string{"code=stray&state=other", row.response + "&state=" + link.Get("state")} {
				if page, err := http.Get(link.Get("redirect_uri") + "?" + query + "&iss=" + server.URL + row.issPath); err == nil {
					_ = page.Body.Close()
				}
			}
		}))

		if _, err := logInWithBrowser(cmd, c, server.URL+"/"); (err == nil) != (row.wantCode != "") || sent.Load() != row.wantCode {
			t.Errorf("%+v: sent %q, %v", row, sent.Load(), err)
		}
	}
}
