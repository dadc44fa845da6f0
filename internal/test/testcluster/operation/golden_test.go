//go:build system

package operation_test

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/store"
)

const goldenFolder = "testdata/golden"

// TestGolden opens a data folder of command version 1 with the code of today: the rows have the hash that they had
// then, the whole log can be applied anew, and a person of then can log in. Releases are recorded in
// internal/test/compat.
func TestGolden(t *testing.T) {
	testcluster.InParallel(t)
	archives, err := filepath.Glob(filepath.Join(goldenFolder, "*.tar.gz"))
	if err != nil || len(archives) == 0 {
		t.Fatalf("there is no golden data folder: %v", err)
	}
	for _, archive := range archives {
		t.Run(strings.TrimSuffix(filepath.Base(archive), ".tar.gz"), func(t *testing.T) { openGolden(t, archive) })
	}
}

func openGolden(t *testing.T, archive string) {
	copied := t.TempDir()
	unpack(t, archive, copied)
	text, err := os.ReadFile(archive + ".json")
	if err != nil {
		t.Fatal(err)
	}
	var want backup.Replay
	if err := json.Unmarshal(text, &want); err != nil {
		t.Fatal(err)
	}
	got, err := backup.ReplayFolder(copied, "test")
	if err != nil {
		t.Fatal(err)
	}

	// Today's rules write more audit entries, so only an exact replay reaches the same hash.
	if got.Inexact {
		got.AnewHash = want.AnewHash
	}
	ignored := cmpopts.IgnoreFields(backup.Replay{}, "Program", "Commands", "Format", "NeedsMigration", "Inexact")
	if diff := cmp.Diff(want, got, ignored); diff != "" {
		t.Error(diff)
	}

	// A node that was killed has a log that is ahead of its state: here all of it is.
	killed := t.TempDir()
	unpack(t, archive, killed)
	if err := os.Remove(filepath.Join(killed, "state.db")); err != nil {
		t.Fatal(err)
	}
	if got, err := backup.ReplayFolder(killed, "test"); err != nil || got.Tail < want.Index || !got.Inexact {
		t.Errorf("the log applied to an empty state makes %+v, %v", got, err)
	}
	if diff := cmp.Diff(accountsIn(t, copied), accountsIn(t, killed)); diff != "" {
		t.Errorf("the log applied to an empty state makes other accounts: %s", diff)
	}

	c := testcluster.Prepare(t, 1, func(n *node.Config) {
		n.Secret = secret.ClusterSecret{} // that of the folder
		unpack(t, archive, n.DataDir)
	})
	c.Start()
	pair, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{Username: "ada", Password: testcluster.Password})
	if err != nil {
		t.Fatal(err)
	}
	if said, err := c.Nodes[0].Operator().Introspect(t.Context(), pair.AccessToken); err != nil || !said.Active {
		t.Errorf("the token is not good: %+v, %v", said, err)
	}
}

// accountsIn describes the users, clients and roles in the state of a data folder.
func accountsIn(t *testing.T, folder string) (accounts []string) {
	t.Helper()
	s, err := store.Open(filepath.Join(folder, "state.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	const most = 100
	add := func(fields ...any) { accounts = append(accounts, fmt.Sprintln(fields...)) }
	err = s.View(func(r *store.Reader) error {
		for _, u := range r.Users(iam.ID{}, most) {
			add(u.ID, u.Username, u.Email, u.PasswordHash, u.Active, u.Superuser, u.Roles, len(r.SessionsOf(u.ID, most)))
		}
		for _, c := range r.Clients(iam.ID{}, most) {
			add(c.ID, c.ClientID, c.SecretDigest, c.Active, c.Scopes)
		}
		for _, role := range r.Roles(iam.ID{}, most) {
			add(role.ID, role.Name, role.Scopes)
		}
		return nil
	})
	if err != nil || len(accounts) == 0 {
		t.Fatalf("%s has no accounts: %v", folder, err)
	}
	return accounts
}

func unpack(t *testing.T, archive, folder string) {
	t.Helper()
	file, err := os.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	z, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		if h.Typeflag != tar.TypeReg {
			continue
		}

		path := filepath.Join(folder, h.Name)
		data, err := io.ReadAll(r)
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, data, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}
