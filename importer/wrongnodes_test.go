//go:build clusters

package importer_test

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
)

func TestSenderGivesUpOnlyIfAllNodesAreWrong(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "{}")
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()

	trusted := x509.NewCertPool()
	trusted.AddCert(server.Certificate())

	right, err := client.NewTrusting(server.URL, trusted)
	wrong, wrongErr := client.NewTrusting(server.URL, x509.NewCertPool())
	if err := errors.Join(err, wrongErr); err != nil {
		t.Fatal(err)
	}

	send := func(nodes ...*client.Client) (attempts int, err error) {
		s := &importer.Sender{Options: importer.Options{Nodes: nodes, Say: func(string) {}}, Waits: time.Minute}
		err = s.WithRetries(t.Context(), func(ctx context.Context, c *client.Client) error {
			attempts++
			_, err := c.Imports(ctx)
			return err
		})
		return attempts, err
	}

	if attempts, err := send(wrong, wrong); attempts != 2 || !client.IsIncurable(err) {
		t.Errorf("two wrong nodes: %d attempts, %v", attempts, err)
	}
	if attempts, err := send(wrong, right); attempts != 2 || err != nil {
		t.Errorf("a wrong node and a right one: %d attempts, %v", attempts, err)
	}
}

func TestSenderExplainsAnOlderNode(t *testing.T) {
	t.Parallel()
	refused := &client.Error{Details: []api.FieldProblem{{Field: "paused", Message: "is not a field of this request"}}}
	if err := new(importer.Sender).Refusal(refused); !strings.Contains(err.Error(), "upgrade them first") {
		t.Error(err)
	}
}
