//go:build clusters

package setup

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/machine"
)

func TestSharedAddressForConfiguredNode(t *testing.T) {
	const yaml = "keystone_http: \":443\"\nkeystone_tls: auto\nkeystone_data: /srv/node\nkeystone_trusted_proxies: 198.51.100.20\n"
	file := filepath.Join(t.TempDir(), "keystone.yaml")
	if err := newFile(file, 0o600, yaml); err != nil {
		t.Fatal(err)
	}

	var printed strings.Builder
	add := func(address string) error {
		s := firstSteps{config: file, sharedText: address, links: func() ([]machine.Link, error) {
			return []machine.Link{{Name: "eth7", Addresses: []netip.Prefix{netip.MustParsePrefix("198.51.100.7/24")}}}, nil
		}}
		return s.addSharedAddress(t.Context(), &printed)
	}
	if err := add("198.51.100.10"); err != nil {
		t.Fatal(err)
	}

	if !strings.Contains(printed.String(), "proxies at 198.51.100.20") {
		t.Errorf("the proxy to update is not named:\n%s", &printed)
	}
	if add("198.51.100.11") == nil {
		t.Error("a second address was accepted")
	}

	written, err := os.ReadFile(machine.KeepalivedFile(file))
	for _, want := range []string{"198.51.100.10/24", "interface eth7", "--data '/srv/node'"} {
		if !strings.Contains(string(written), want) {
			t.Errorf("keepalived.conf lacks %q: %v", want, err)
		}
	}

	files, _ := os.ReadDir(filepath.Dir(file))
	if kept, _ := os.ReadFile(file); string(kept) != yaml || len(files) != 2 {
		t.Errorf("more than keepalived.conf was written: %v", files)
	}
}
