//go:build clusters

package config

import "testing"

func FuzzEditConfig(f *testing.F) {
	f.Add("# a\nKEYSTONE_JOIN:\n- a:1\nkeystone_name: a", "b:2")
	f.Add("{keystone_join: a}", "")
	f.Fuzz(func(t *testing.T, text, value string) {
		edited, err := editConfig("file", text, map[string]string{"keystone_join": value})
		if file, _ := parseConfig("file", edited); err == nil && file["keystone_join"].Text != value {
			t.Errorf("%q became %q", text, edited)
		}
	})
}
