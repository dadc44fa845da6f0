//go:build clusters

package machine

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestShippedChronyFileIsTheWrittenOne(t *testing.T) {
	if shipped, err := os.ReadFile("../../../../deploy/chrony/chrony.conf"); string(shipped) != chronyConfig {
		t.Errorf("deploy/chrony/chrony.conf differs: %v", err)
	}
}

func TestTimeServiceIsLeftAlone(t *testing.T) {
	const oldSample = "# Keeps the clocks of Keystone's machines in step without\nserver 10.0.0.8 iburst minpoll 2 maxpoll 4\n"
	folder := t.TempDir()
	c := Chrony{File: folder + "/chrony.conf"}
	os.WriteFile(folder+"/dhcp.sources", []byte("server 10.0.0.1\n"), 0o600)

	for text, unused := range map[string]bool{
		chronyConfig: true,
		oldSample:    true,
		"pool 2.debian.pool.ntp.org iburst\n#server 10.0.0.1": true,
		"pool 1.ntp.ubuntu.com nts\ninclude " + c.File:        true,
		oldSample + "server ntp.example.com iburst":           false,
		"  Server\t10.0.0.1":                                  false,
		"refclock SHM 0":                                      false,
		"sourcedir /nonexistent " + folder:                    false,
	} {
		os.WriteFile(c.File, []byte(text), 0o600)
		if err := c.CheckUnused(); (err == nil) != unused {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzChronyConfig(f *testing.F) {
	f.Add(chronyConfig + "confdir /a /b\n")
	f.Fuzz(func(t *testing.T, text string) {
		sources, _ := parseChronyConfig(text)
		if again, _ := parseChronyConfig(strings.Join(sources, "\n")); !slices.Equal(again, sources) {
			t.Errorf("%q became %q", sources, again)
		}
	})
}
