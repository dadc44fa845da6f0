package dev

import (
	"strings"
	"testing"
)

func TestListenWarns(t *testing.T) {
	for text, wantsWarning := range map[string]bool{"localhost": false, "127.0.0.1": false, "::1": false, "0.0.0.0": true} {
		address, err := parseListen(text)
		if err != nil {
			t.Fatal(err)
		}
		var said strings.Builder
		(&Cluster{address: address}).warnIfExposed(&said)
		if strings.HasPrefix(said.String(), "warning: ") != wantsWarning {
			t.Errorf("--listen %s says %q", text, &said)
		}
	}
	for _, text := range []string{"", "0.0.0.0:8000", ":8000", "keystone"} {
		if _, err := parseListen(text); err == nil {
			t.Errorf("--listen %q is accepted", text)
		}
	}
}
