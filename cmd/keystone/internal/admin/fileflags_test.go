//go:build clusters

package admin

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testca"
)

func TestFlagsReadFilesAlike(t *testing.T) {
	ca := testca.New(t)
	plain, _ := os.ReadFile(ca.File)
	block, _ := pem.Decode(plain)
	fingerprint, _ := radsecFingerprint(ca.File)
	path := filepath.Join(t.TempDir(), "file")
	workload := func(flag, name, content string) (w api.Workload, err error) {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}

		cmd := &cobra.Command{}
		cmd.SetIn(strings.NewReader(content))
		workloadFlags(cmd.Flags())
		cmd.Flags().Set(flag, name)
		err = readWorkloadFlag(cmd, cmd.Flags().Lookup(flag), &w)
		return w, err
	}
	for _, name := range []string{path, "-"} {
		for i, content := range []string{string(block.Bytes), "\ufeff" + string(plain), strings.ReplaceAll(string(plain), "\n", " ")} {
			if w, err := workload("workload-ca", name, content); err != nil || w.CA != string(plain) {
				t.Errorf("--workload-ca, form %d: %q, %v", i, w.CA, err)
			}
			if got, err := radsecFingerprint(path); err != nil || got != fingerprint {
				t.Errorf("--radsec-certificate, form %d: %q, %v", i, got, err)
			}
		}

		for _, flag := range []string{"workload-ca", "workload-jwks", "workload-bearer-token-file"} {
			for _, empty := range []string{"", "\ufeff\r\n"} {
				if _, err := workload(flag, name, empty); err == nil {
					t.Errorf("--%s accepts the content %q", flag, empty)
				}
			}
		}
	}
}
