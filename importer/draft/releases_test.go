//go:build system

package draft_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testsource"
)

func TestMappingsOfEarlierReleasesKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	schema, err := os.ReadFile("testdata/mappings/schema.sql")
	if err != nil {
		t.Fatal(err)
	}

	url := testsource.Database(t, string(schema))
	year := regexp.MustCompile(`\d{4}`)
	for _, version := range []string{"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0"} {
		path := "testdata/mappings/" + version + ".yaml"
		m, err := mapping.Read(path)
		if err != nil {
			t.Fatal(err)
		}

		want := "ann+(app-admin) -bob -cid -eve fay(user) gil"
		if version == "0.6.0" || version == "0.7.0" { // their mappings make a role of the flag
			want = strings.Replace(want, "app-admin", "app-admin,is_superuser", 1)
		}
		if version == "0.7.0" { // an account works through its last day, which is today
			want = strings.Replace(want, "-eve", "eve{until YEAR}", 1)
		}
		if all, _ := people(t, url, m); year.ReplaceAllString(strings.Join(all, " "), "YEAR") != want {
			t.Errorf("%s: the people are %v", path, all)
		}
	}
}
