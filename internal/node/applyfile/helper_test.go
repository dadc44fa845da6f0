//go:build clusters

package applyfile_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/node/applyfile"
	"github.com/keystone-auth/keystone/internal/run/confined"
)

func TestReadAgreesWithParse(t *testing.T) {
	for _, text := range []string{sample, "mail: null\nroles:\ngroups: []", "mail: {password: {file: missing}}", "roles: ["} {
		want, wantErr := applyfile.Parse("f", []byte(text), secrets)
		got, err := applyfile.Read(t.Context(), "f", []byte(text), secrets)
		if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(err, wantErr) {
			t.Errorf("%.30q: %+v, %v; want %+v, %v", text, got, err, want, wantErr)
		}
	}
}

func TestHugeListIsRefused(t *testing.T) {
	defer confined.SetMemory(confined.Memory())
	confined.SetMemory(96 << 20)
	for items, limit := range map[int]string{1_000_000: "96 MiB", 2_000_001: "2000000"} {
		_, err := applyfile.Read(t.Context(), "f", []byte("x-list: {"+strings.Repeat("a,", items)+"}"), secrets)
		if problems := new(applyfile.Problems); !errors.As(err, &problems) || !strings.Contains(err.Error(), limit) {
			t.Error(items, err)
		}
	}
}
