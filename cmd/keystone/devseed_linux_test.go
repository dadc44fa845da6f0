//go:build clusters

package main

import (
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/need"
)

// seedFlags start one node with a seed file. The last two name the data folder.
func seedFlags(t *testing.T, text string) []string {
	t.Helper()
	folder := t.TempDir()
	path := filepath.Join(folder, "seed.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{"--nodes", "1", "--no-demo", "--port", "auto", "--seed", path, "--data", filepath.Join(folder, "data")}
}

// TestDevSeed uses the file of the manual through another address, on a first and a second start.
func TestDevSeed(t *testing.T) {
	page, err := os.ReadFile("../../docs/connect/testing.md")
	if err != nil {
		t.Fatal(err)
	}

	_, seed, _ := strings.Cut(string(page), "```yaml\n")
	seed, _, _ = strings.Cut(seed, "```")
	flags := seedFlags(t, seed)
	web := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for range 2 {
		run := startDev(t, append([]string{"--listen", "127.0.0.2"}, flags...)...)
		for _, host := range []string{"localhost", "127.0.0.2"} {
			answer, err := web.PostForm(strings.Replace(run.URL, "localhost", host, 1)+"/oauth2/token", url.Values{
				"grant_type": {"password"},
				"client_id":  {"tests"},
				"username":   {"ada"},
				"password":   {"Correct-Horse-7-Battery"},
				"scope":      {"read:orders"},
			})
			if err != nil {
				t.Fatal(err)
			}

			answer.Body.Close()
			if answer.StatusCode != http.StatusOK {
				t.Errorf("a sign-in at %s gets %s", host, answer.Status)
			}
		}

		for _, user := range []string{"Ada", "grace"} {
			if said, err := exec.Command("keystone", "dev", "token", "--user", user, "--data", flags[len(flags)-1]).CombinedOutput(); err != nil {
				t.Errorf("%s gets no token: %s", user, said)
			}
		}

		run.stop(t)
	}
}

func TestDevSeedRefused(t *testing.T) {
	need.FullRun(t, "starts nodes")
	for seed, want := range map[string]string{
		"users:\n- {username: ada, pasword: hidden}":  "seed.yaml:2: users[ada].pasword is not a known field",
		"users:\n- username: ada\n- username: Ada":    "seed.yaml:3: users[Ada].username appears twice",
		"users:\n- username: admin":                   "seed.yaml:2: users[admin].username belongs to the administrator",
		"users:\n- email: ada@example.org":            "seed.yaml:2: users[0].username is required",
		"users:\n- {username: ada, password: hidden}": "seed.yaml:2: users[ada] was not created",
		"roles:\n- {name: sales, scopes: [read:it]}":  "seed.yaml:2: roles[sales].scopes",
	} {
		said, err := exec.CommandContext(t.Context(), "keystone", append([]string{"dev"}, seedFlags(t, seed)...)...).CombinedOutput()
		if err == nil || !strings.Contains(string(said), want) || strings.Contains(string(said), "hidden") {
			t.Errorf("keystone dev says %q, want %q", said, want)
		}
	}
}
