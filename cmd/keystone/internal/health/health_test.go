//go:build clusters

package health

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestOnlyWaitingHealthNeedsTheVote(t *testing.T) {
	joining := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(api.Health{Status: "healthy", Role: "nonvoter", AwaitsVote: true})
	}))
	defer joining.Close()

	for flags, want := range map[string]error{"": nil, "--wait 1ns": errAwaitsVote, "--wait 1ns --live": nil} {
		cmd := Command()
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		cmd.SetArgs(strings.Fields(flags + " --url " + joining.URL))

		if err := cmd.ExecuteContext(t.Context()); !errors.Is(err, want) {
			t.Errorf("health %s: %v, want %v", flags, err, want)
		}
	}
}

func TestDeviceIsNotTakenForANode(t *testing.T) {
	for page, want := range map[string]bool{`{"status":"alive"}`: true, `{"status":"ok"}`: false, "<h1>Printer</h1>": false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, page) }))
		t.Cleanup(server.Close)
		if got := IsNodeAt(t.Context(), server.Listener.Addr().String()); got != want {
			t.Errorf("%s counts as a node: %t", page, got)
		}
	}
}
