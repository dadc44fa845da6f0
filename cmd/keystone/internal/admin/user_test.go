//go:build clusters

package admin

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/keystone-auth/keystone/client"
)

func TestOutsidersAreNotListedByANodeThatIgnoresTheFilter(t *testing.T) {
	olderNode := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"users":[{"username":"ada"}],"total":1}`)
	}))
	defer olderNode.Close()

	c, err := client.New(olderNode.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	err = listUsers(t.Context(), userListCommand(), c, client.UserQuery{Outsider: new(true)}, false)
	if !errors.Is(err, errOutsidersUnknown) {
		t.Errorf("got %v", err)
	}
}
