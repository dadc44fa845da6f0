package main

import (
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/machine"
)

func TestSharedAddressForConfiguredNode(t *testing.T) {
	const yaml = "keystone_http: \":443\"\nkeystone_tls: auto\nkeystone_data: /srv/node\n"
	file := filepath.Join(t.TempDir(), "keystone.yaml")
	if err := newFile(file, 0o600, yaml); err != nil {
		t.Fatal(err)
	}
	add := func(address string) error {
		s := firstSteps{config: file, sharedText: address, links: func() ([]machine.Link, error) {
			return []machine.Link{{Name: "eth7", Addresses: []netip.Prefix{netip.MustParsePrefix("192.0.2.7/24")}}}, nil
		}}
		return s.addSharedAddress(t.Context(), io.Discard)
	}
	if err := add("192.0.2.10"); err != nil {
		t.Fatal(err)
	}
	if add("192.0.2.11") == nil {
		t.Error("a second address was accepted")
	}
	written, err := os.ReadFile(machine.KeepalivedFile(file))
	for _, want := range []string{"192.0.2.10/24", "interface eth7", "--data '/srv/node'"} {
		if !strings.Contains(string(written), want) {
			t.Errorf("keepalived.conf lacks %q: %v", want, err)
		}
	}
	files, _ := os.ReadDir(filepath.Dir(file))
	if kept, _ := os.ReadFile(file); string(kept) != yaml || len(files) != 2 {
		t.Errorf("more than keepalived.conf was written: %v", files)
	}
}
