package httpapi_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestEncryptedBackup: somebody who has just logged in gets a backup that only the passphrase opens.
func TestEncryptedBackup(t *testing.T) {
	var later atomic.Int64
	s := newStack(t, func(c *httpapi.Config) {
		c.Login.Now = func() iam.Time { return iam.Now().Add(time.Duration(later.Load())) }
	})

	const passphrase = "twenty characters and more"
	ask := func(passphrase, bearer string) answer {
		return s.do(s.public, call{
			method: "POST",
			path:   v1 + "/admin/backup",
			json:   `{"passphrase":"` + passphrase + `"}`,
		}.as(bearer))
	}
	if a := ask("short", s.admin.AccessToken); a.status != 422 {
		t.Errorf("for a short passphrase: %d %s", a.status, a.body)
	}
	if a := ask(passphrase, s.user.AccessToken); a.status != 403 {
		t.Errorf("for a user: %d", a.status)
	}

	a := ask(passphrase, s.admin.AccessToken)
	if a.status != 200 {
		t.Fatalf("%d %s", a.status, a.body)
	}

	file := filepath.Join(t.TempDir(), "backup.ksb")
	must(t, os.WriteFile(file, []byte(a.body), 0o600))

	for _, entered := range []string{passphrase, passphrase + "!"} {
		keys, err := backup.FromPassphrase(entered)
		must(t, err)
		report, err := backup.Verify(file, keys, t.TempDir())
		if right := entered == passphrase; right != (err == nil) || right && report.Rows["users"] != 3 {
			t.Errorf("with %q: %+v, %v", entered, report, err)
		}
	}

	later.Store(int64(11 * time.Minute))
	for name, a := range map[string]answer{
		"an encrypted backup": ask(passphrase, s.admin.AccessToken),
		"a plain one":         s.do(s.public, call{method: "GET", path: v1 + "/admin/backup"}.as(s.admin.AccessToken)),
		"the log":             s.do(s.public, call{method: "GET", path: v1 + "/admin/log"}.as(s.admin.AccessToken)),
	} {
		if a.status != 401 || !strings.Contains(a.body, "log in again") {
			t.Errorf("%s for somebody who logged in eleven minutes ago: %d", name, a.status)
		}
	}
}

// TestBrokenBackups: a node makes one backup at a time, and goes on after a reader that went away.
func TestBrokenBackups(t *testing.T) {
	s := newStack(t)
	for range 5 {
		s.recordMany(1000) // more than lies in buffers on the way
	}

	ask := func() *http.Response {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://keystone.test"+v1+"/admin/backup", nil)
		must(t, err)
		resp, err := s.operator.Do(req)
		must(t, err)
		return resp
	}

	first := ask()
	if _, err := io.ReadFull(first.Body, make([]byte, 16)); err != nil || first.StatusCode != 200 {
		t.Fatalf("the first backup: %d, %v", first.StatusCode, err)
	}

	second := ask()
	if second.StatusCode != 429 || second.Header.Get("Retry-After") == "" {
		t.Errorf("beside it: %d", second.StatusCode)
	}

	must(t, second.Body.Close())
	must(t, first.Body.Close()) // unread
	testwait.Until(t, "a backup after the reader of the first one went away", func() bool {
		resp := ask()
		defer resp.Body.Close()
		n, err := io.Copy(io.Discard, resp.Body)
		return resp.StatusCode == 200 && err == nil && n == resp.ContentLength
	})

	if head := s.do(s.operator, call{method: "HEAD", path: v1 + "/admin/backup"}); head.status != 200 || head.body != "" {
		t.Errorf("HEAD: %+v", head)
	}
	if a := s.do(s.public, call{method: "GET", path: v1 + "/admin/backup"}.as(s.user.AccessToken)); a.status != 403 {
		t.Errorf("a user is given %d", a.status)
	}
}
