//go:build system

package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// offlineShip is a node and nginx on one machine, whose home folder is the working directory.
type offlineShip struct {
	*testing.T
	home        string
	node, proxy string // addresses
}

func (s offlineShip) run(line string) string {
	s.Helper()
	words := strings.Fields(line)
	var stderr strings.Builder
	cmd := exec.CommandContext(s.Context(), words[0], words[1:]...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		s.Fatalf("%s: %v\n%s%s", line, err, out, &stderr)
	}
	return string(out)
}

// TestOneRootServesKeystoneAndAWebsite follows the guide with real nginx, Chromium and curl.
func TestOneRootServesKeystoneAndAWebsite(t *testing.T) {
	need.Program(t, "certutil")
	need.Program(t, "curl")
	s := offlineShip{T: t, home: t.TempDir(), node: testport.Free(t), proxy: testport.Free(t)}
	t.Chdir(s.home)
	t.Setenv("HOME", s.home)
	t.Setenv("KEYSTONE_DATA", s.home+"/data")
	t.Setenv("KEYSTONE_ARGON2_MEMORY_KIB", "64")
	t.Setenv("KEYSTONE_ARGON2_PASSES", "1")
	t.Setenv("KEYSTONE_HASH_NICENESS", "0")
	auth, wiki := "https://auth.ship.example:"+portIn(s.node), "https://wiki.ship.example:"+portIn(s.proxy)
	website := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Auth-Username") == "ada" {
			fmt.Fprint(w, `<p id="welcome-ada">Welcome</p>`)
		}
	}))
	t.Cleanup(website.Close)

	s.run("keystone init --config keystone.yaml --data data --tls auto --domain ship.example --public-url " + auth + " --http " + s.node + " --cluster " + testport.Free(t))
	testprocess.Start(t, exec.Command("keystone", "serve", "--config", "keystone.yaml")).AwaitReady(testprocess.Dial(t, "unix:data/keystone.sock"))
	writeFile(t, "password", testcluster.Password)
	s.run("keystone admin create --username ada --password-file password")
	s.run("keystone client create wiki --kind proxy --redirect-uri " + wiki)
	testwait.Poll(t, "the node has not created its root", func() error { // RSA keys take long on a busy machine
		_, err := os.Stat("data/https-ca.crt")
		return err
	})
	s.run("keystone authority issue wiki.ship.example --dir tls")
	nginx := s.startNginx(s.run("keystone proxy config nginx --client wiki --bind 127.0.0.1 --upstream " + website.URL + " --certificates " + s.home + "/tls"))
	root := s.run("keystone authority export")
	nginx.Await("nginx serves the website", func() bool {
		_, err := s.servedSerial(root)
		return err == nil
	})

	browser := s.trustingBrowser(root)
	if page := browser.Open("https://auth.ship.example:" + portIn(s.proxy)).Source(); !strings.Contains(page, "ERR_CERT_") {
		t.Fatalf("the browser takes the website for Keystone: %.200s", page)
	}
	browser.Open(wiki).Arrives(auth).Type("#username", "ada").Type("#password", testcluster.Password).Click("#login-submit").Shows("#welcome-ada")
	s.renewDuringRequest(nginx, root)
	browser.Open(wiki + "/renewed").Shows("#welcome-ada")

	// After a second domain, the old root, the new one and both together work.
	s.run("keystone authority add-domain port.example --yes")
	s.renewDuringRequest(nginx, root)
	wider := s.run("keystone authority export")
	for _, trusted := range []string{root, wider, root + wider, wider + root} {
		writeFile(t, "trusted.crt", trusted)
		s.run("curl -sS --fail-early --noproxy * --cacert trusted.crt --connect-to ::127.0.0.1: " + auth + "/health/ready " + wiki)
	}
	browser.Open(wiki + "/widened").Shows("#welcome-ada")
}

func (s offlineShip) startNginx(generated string) *testprocess.Process {
	text := "daemon off;\npid pid;\nerror_log stderr notice;\nevents {}\nhttp {\naccess_log off;\n"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		text += kind + "_temp_path temp;\n"
	}
	writeFile(s.T, "nginx.conf", text+generated+"}\n")
	nginx := testprocess.Start(s.T, exec.Command(need.Program(s.T, "nginx"), "-e", "stderr", "-p", s.home, "-c", "nginx.conf"))
	s.Cleanup(nginx.Stop) // a killed master would leave its workers behind
	return nginx
}

func (s offlineShip) trustingBrowser(root string) *testbrowser.Chromium {
	database := filepath.Join(s.home, ".pki", "nssdb")
	if err := os.MkdirAll(database, 0o700); err != nil {
		s.Fatal(err)
	}
	writeFile(s.T, "root.crt", root)
	s.run("certutil -N --empty-password -d sql:" + database)
	s.run("certutil -A -t C,, -n Keystone -i root.crt -d sql:" + database)
	return testbrowser.NewChromium(s.T, "--no-proxy-server", "--host-resolver-rules=MAP *.ship.example 127.0.0.1, MAP * ~NOTFOUND")
}

// beginRequest connects to nginx, and sends all of a request but its last line.
func (s offlineShip) beginRequest(root string) (*tls.Conn, error) {
	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "wiki.ship.example", MinVersion: tls.VersionTLS12}
	config.RootCAs.AppendCertsFromPEM([]byte(root))
	conn, err := tls.Dial("tcp", s.proxy, config)
	if err == nil {
		_, err = io.WriteString(conn, "GET / HTTP/1.0\r\nHost: wiki.ship.example\r\n")
	}
	return conn, err
}

// finishAnonymousRequest expects the refusal that shows that nginx has asked Keystone.
func finishAnonymousRequest(conn *tls.Conn) error {
	defer conn.Close()

	if _, err := io.WriteString(conn, "\r\n"); err != nil {
		return err
	}

	answer, err := io.ReadAll(conn)
	if err == nil && !strings.HasPrefix(string(answer), "HTTP/1.1 401") {
		err = fmt.Errorf("the answer is %.100q", answer)
	}
	return err
}

func (s offlineShip) servedSerial(root string) (string, error) {
	conn, err := s.beginRequest(root)
	if err != nil {
		return "", err
	}
	return conn.ConnectionState().PeerCertificates[0].SerialNumber.String(), finishAnonymousRequest(conn)
}

// renewDuringRequest renews the certificate and reloads nginx while a request is under way.
func (s offlineShip) renewDuringRequest(nginx *testprocess.Process, root string) {
	underWay, err := s.beginRequest(root)
	if err != nil {
		s.Fatal(err)
	}

	s.run("keystone authority renew --force --dir tls --url https://" + s.node)
	old, err := s.servedSerial(root)
	if err != nil {
		s.Fatalf("between the renewal and the reload: %v", err)
	}

	endedWorkers := func() int { return strings.Count(nginx.Stderr(), "exited with code 0") }
	endedBefore := endedWorkers()
	if err := nginx.Signal(syscall.SIGHUP); err != nil {
		s.Fatal(err)
	}

	testwait.Until(s.T, "nginx serves the renewed certificate", func() bool {
		serial, err := s.servedSerial(root)
		return err == nil && serial != old
	})

	if err := finishAnonymousRequest(underWay); err != nil {
		s.Errorf("the renewal interrupted a request: %v", err)
	}

	// For a moment, the old worker accepts connections beside the new one, with the old certificate.
	nginx.Await("the old worker of nginx has ended", func() bool { return endedWorkers() > endedBefore })
}
