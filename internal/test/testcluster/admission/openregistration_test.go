//go:build clusters

package admission_test

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestOpenRegistrationWarns: if anybody can register, the log says so.
func TestOpenRegistrationWarns(t *testing.T) {
	testcluster.InParallel(t)
	must := (&visitor{t: t}).must
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(nil, err)
	t.Cleanup(func() { _ = log.Close() })
	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.Logger = slog.New(slog.NewTextHandler(log, nil)) })
	testwait.Poll(t, "the node does not warn", func() error {
		text, err := os.ReadFile(log.Name())
		if err == nil && !strings.Contains(string(text), `level=WARN msg="registration is open`) {
			return errors.New(string(text))
		}
		return err
	})

	must(c.Nodes[0].Client().Register(t.Context(), api.RegisterRequest{
		Username: "ann",
		Email:    "ann@example.org",
		Password: testcluster.Password,
	}))
}
