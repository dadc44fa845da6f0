//go:build clusters

package config

import (
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/certs"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	clusterwide "github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/test/testca"
)

// load is configOf with a command line and an environment as one would write them.
func load(t *testing.T, args string, environ ...string) (Config, error) {
	t.Helper()
	flags := pflag.NewFlagSet("serve", pflag.ContinueOnError)
	AddFlags(flags)
	if err := flags.Parse(strings.Fields(args)); err != nil {
		t.Fatal(err)
	}
	return Load(flags, environ)
}

func TestDefaults(t *testing.T) {
	c, err := load(t, "")
	if err != nil {
		t.Fatal(err)
	}

	n := c.Node
	f := func(what string, got, want any) {
		t.Helper()
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", what, diff)
		}
	}

	f("name", n.Name, "keystone")
	f("data", n.DataDir, "./keystone-data")
	f("http", n.HTTP, "127.0.0.1:8000")
	f("bind", n.Bind, "")
	f("issuer", n.Settings.Issuer, "keystone-auth")
	f("algorithm", n.Settings.Algorithm, "ES256")
	f("access", n.Settings.AccessSeconds, int64(900))
	f("refresh", n.Settings.RefreshSeconds, int64(30*86400))
	f("service", n.Settings.ServiceSeconds, int64(900))
	f("role", n.Settings.DefaultRole, "user")
	f("argon2", n.Hasher.Params, secret.DefaultParams())
	f("all that is shared", n.Settings, clusterwide.Defaults())
	f("what somebody has set", n.Stated, []string(nil))
	f("lockout", n.Settings.Lockout, iam.LockoutRule{Attempts: 5, Minutes: 15})
	f("limits", clusterwide.Limits(n.Settings), ratelimit.Defaults())
	f("log level", c.LogLevel, slog.LevelInfo)
	f("rotation", n.Settings.KeyDays, int64(90))
	f("publication of keys", n.Settings.KeyPublishSeconds, int64(86400))
	f("special", n.Settings.Passwords.Special, true)
	f("registration", n.Settings.Registration, iam.RegistrationOff)
}

func TestOrderOfSources(t *testing.T) {
	f := func(args string, environ []string, want string) {
		t.Helper()
		c, err := load(t, args, append(environ, "KEYSTONE_HTTP_INSECURE=true")...)
		if err != nil {
			t.Fatal(err)
		}
		if c.Node.HTTP != want {
			t.Errorf("flags %q, environment %q: the API is at %s, want %s", args, environ, c.Node.HTTP, want)
		}
	}

	f("", []string{"KEYSTONE_HTTP=:1"}, ":1")
	f("--http :2", []string{"KEYSTONE_HTTP=:1"}, ":2")
	f("--http 127.0.0.1:8000", []string{"KEYSTONE_HTTP=:1"}, "127.0.0.1:8000") // the default, said aloud
	f("", []string{"KEYSTONE_HTTP="}, "127.0.0.1:8000")
	f("", []string{"HOST=0.0.0.0", "PORT=9000"}, "0.0.0.0:9000")
	f("", []string{"HOST=::1"}, "[::1]:8000")
	f("", []string{"HOST=0.0.0.0", "PORT=9000", "KEYSTONE_HTTP=:1"}, ":1")
}

func TestCluster(t *testing.T) {
	type want struct{ Name, Bind, Advertise string }
	f := func(args string, w want) {
		t.Helper()
		c, err := load(t, args)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(w, want{c.Node.Name, c.Node.Bind, c.Node.Advertise}); diff != "" {
			t.Errorf("%s (-want +got):\n%s", args, diff)
		}
	}
	f("--name a --initial a=10.0.0.1:7400,b=10.0.0.2:7400", want{"a", "10.0.0.1:7400", "10.0.0.1:7400"})
	f("--name b --initial a=10.0.0.1:7400,b=10.0.0.2:7400 --cluster :7400", want{"b", ":7400", "10.0.0.2:7400"})
	f("--name a --initial a=10.0.0.1:7400 --cluster 10.0.0.1:7400", want{"a", "10.0.0.1:7400", "10.0.0.1:7400"})
	f("--name a --initial a=10.0.0.1:7400 --cluster 0.0.0.0:7400", want{"a", "0.0.0.0:7400", "10.0.0.1:7400"})
	f("--name a --initial a=[2001:db8::1]:7400 --cluster [::]:7400", want{"a", "[::]:7400", "[2001:db8::1]:7400"})
	f("--name a --initial a=ks-0.ks:7400 --cluster 172.17.0.2:7401,ks-0.ks:7400", want{"a", "172.17.0.2:7401", "ks-0.ks:7400"})
	f("--name a --initial a=ks-0.ks:7400 --cluster :7401 --advertise ks-0.ks:7400", want{"a", ":7401", "ks-0.ks:7400"})
	f("--name d --join 10.0.0.1:7400 --cluster 10.0.0.4:7400", want{"d", "10.0.0.4:7400", "10.0.0.4:7400"})
	f("--name d --join 10.0.0.1:7400 --cluster 0.0.0.0:7400,ks-0.ks:7400", want{"d", "0.0.0.0:7400", "ks-0.ks:7400"})
	f("--name d --cluster 0.0.0.0:7400 --advertise ks-0.ks:7400", want{"d", "0.0.0.0:7400", "ks-0.ks:7400"})

	c, err := load(t, "--name b --initial a=10.0.0.1:7400,b=10.0.0.2:7400")
	if diff := cmp.Diff([]cluster.Peer{{Name: "a", Address: "10.0.0.1:7400"}, {Name: "b", Address: "10.0.0.2:7400"}}, c.Node.Initial); diff != "" || err != nil {
		t.Errorf("initial: %v\n%s", err, diff)
	}
}

// TestRefusals expects one sentence that begins with the name of what is wrong and, where it is a
// secret, does not hold its value.
func TestRefusals(t *testing.T) {
	f := func(args, environ, want string) {
		t.Helper()
		_, err := load(t, args, strings.Fields(environ)...)
		if err == nil {
			t.Errorf("flags %q, environment %q: accepted", args, environ)
			return
		}
		if text := err.Error(); !strings.HasPrefix(text, want) || strings.Contains(text, "hunter2") || strings.Contains(text, "\n") {
			t.Errorf("flags %q, environment %q: %q does not begin with %q, or holds a secret or a line break", args, environ, text, want)
		}
	}

	f("", "ACCESS_TOKEN_EXPIRE_MINUTES=soon", "ACCESS_TOKEN_EXPIRE_MINUTES must be a whole number of minutes from 1 to 1440, such as 15, but it is \"soon\"")
	f("", "ACCESS_TOKEN_EXPIRE_MINUTES=0", "ACCESS_TOKEN_EXPIRE_MINUTES must be")
	f("", "ACCESS_TOKEN_EXPIRE_MINUTES=1441", "ACCESS_TOKEN_EXPIRE_MINUTES must be")
	f("", "ACCESS_TOKEN_EXPIRE_MINUTES=9223372036854775807", "ACCESS_TOKEN_EXPIRE_MINUTES must be")
	f("", "REFRESH_TOKEN_EXPIRE_DAYS=1.5", "REFRESH_TOKEN_EXPIRE_DAYS must be")
	f("", "SERVICE_TOKEN_EXPIRE_MINUTES=-1", "SERVICE_TOKEN_EXPIRE_MINUTES must be")
	f("", "JWT_ALGORITHM=none", "JWT_ALGORITHM must be one of")
	f("", "JWT_ALGORITHM=HS256", "JWT_ALGORITHM=HS256 needs a shared signing key: set JWT_SECRET_KEY")
	f("", "JWT_SECRET_KEY=hunter2", "JWT_SECRET_KEY must be at least 32 bytes")
	f("", "JWT_SECRET_KEY_FILE=/nowhere/to/be/found", "JWT_SECRET_KEY_FILE names a file that cannot be read: ")
	f("", "KEYSTONE_SECRET=hunter2", "KEYSTONE_SECRET: the cluster secret does not begin with kss_")
	f("", "KEYSTONE_SECRET=kss_hunter2", "KEYSTONE_SECRET: the cluster secret is too short")
	f("", "KEYSTONE_SECRET_PREVIOUS=hunter2", "KEYSTONE_SECRET_PREVIOUS: ")
	f("", "RATE_LIMIT_LOGIN=often", "RATE_LIMIT_LOGIN must be a rate such as 5/minute")
	f("", "LOG_LEVEL=loud", `LOG_LEVEL must be "debug", "info", "warning" or "error"`)
	f("", "LOG_FORMAT=xml", `LOG_FORMAT must be "json", "text" or "auto"`)
	f("", "PORT=http", "PORT must be a port number")
	f("", "PORT=65536", "PORT must be a port number")
	f("", "MAX_LOGIN_ATTEMPTS=-1", "MAX_LOGIN_ATTEMPTS must be")
	f("", "PASSWORD_REQUIRE_DIGITS=perhaps", "PASSWORD_REQUIRE_DIGITS must be true or false")
	f("", "PASSWORD_MIN_LENGTH=65 PASSWORD_MAX_LENGTH=64", "PASSWORD_MIN_LENGTH must not be greater than PASSWORD_MAX_LENGTH")
	f("", "KEYSTONE_ARGON2_MEMORY_KIB=1", "KEYSTONE_ARGON2_MEMORY_KIB must be")
	f("", "KEYSTONE_ARGON2_PASSES=256", "KEYSTONE_ARGON2_PASSES must be")
	f("", "KEYSTONE_ARGON2_LANES=0", "KEYSTONE_ARGON2_LANES must be")
	f("", "KEYSTONE_ARGON2_MEMORY_KIB=8 KEYSTONE_ARGON2_LANES=4", "the KEYSTONE_ARGON2_* settings are out of range: ")
	f("", "KEYSTONE_HASH_WORKERS=many", "KEYSTONE_HASH_WORKERS must be")
	f("", "KEYSTONE_NO_RATE_LIMIT=maybe", "KEYSTONE_NO_RATE_LIMIT must be true or false")
	f("", "DEFAULT_USER_ROLE=a;b", "DEFAULT_USER_ROLE must be the name of a role")
	f("--http 8000", "", "--http must be an address such as 127.0.0.1:8000")

	for _, open := range []string{":8000", "0.0.0.0:8000", "10.0.0.7:8000", "[::]:8000", "auth.example.com:8000"} {
		f("--http "+open, "", "the API needs TLS, because other machines can reach "+open+". Set KEYSTONE_TLS_CERT")
	}

	f("--http :8000 --tls-cert a", "", "KEYSTONE_TLS_CERT and KEYSTONE_TLS_KEY must be set together: a certificate needs its private key")
	f("", "KEYSTONE_ACME_DOMAINS=a.example.com", "the certificate authority requires you to accept its terms of service: set KEYSTONE_ACME_AGREE=true")
	f("--tls-cert a --tls-key b", "KEYSTONE_ACME_DOMAINS=a.example.com", "KEYSTONE_ACME_DOMAINS and KEYSTONE_TLS_CERT can't be used together")
	f("", "KEYSTONE_ACME_DOMAINS=a.example.com KEYSTONE_ACME_AGREE=true KEYSTONE_ACME_CA=/nowhere", "KEYSTONE_ACME_CA names a file that cannot be read: ")
	f("", "KEYSTONE_OUTBOUND_CA=/nowhere", "KEYSTONE_OUTBOUND_CA names a file that cannot be read: ")
	f("--tls auto --tls-cert a --tls-key b", "", "KEYSTONE_TLS=auto can't be used")
	f("--tls auto", "KEYSTONE_ACME_DOMAINS=a.example.com", "KEYSTONE_TLS=auto can't be used")
	f("--tls-key a", "", "KEYSTONE_TLS_CERT and KEYSTONE_TLS_KEY must be set together: a certificate needs its private key")
	f("--name a_b/c", "", "--name must be")
	f("--initial 10.0.0.1:7400", "", "--initial must be a list")
	f("--initial a=10.0.0.1:7400,a=10.0.0.2:7400", "", "--initial must be a list")
	f("--initial a=10.0.0.1:7400,b=10.0.0.1:7400", "", "--initial must be a list")
	f("--initial a=:7400", "", "--initial must be a list")
	f("--name c --initial a=10.0.0.1:7400", "", "this node's name, \"c\", is missing from --initial")
	f("--name a --initial a=127.0.0.1:9341 --cluster 127.0.0.1:9349", "", "--initial lists the node \"a\" at 127.0.0.1:9341, but --cluster gives the address 127.0.0.1:9349: make the addresses match, or rename this node if it is a different one")
	f("--name a --initial a=10.0.0.1:7400,b=10.0.0.2:7400 --cluster 10.0.0.2:7400", "", "--initial lists the node \"a\" at 10.0.0.1:7400, but --cluster gives the address 10.0.0.2:7400")
	f("--name a --initial a=10.0.0.1:7400 --cluster :7401", "", "--initial lists the node \"a\" at 10.0.0.1:7400, but --cluster gives the address :7401")
	f("--name a --initial a=10.0.0.1:7400 --advertise 10.0.0.2:7400", "", "--initial lists the node \"a\" at 10.0.0.1:7400, but --advertise gives the address 10.0.0.2:7400")
	f("--name a --initial a=10.0.0.1:7400 --cluster :7400,10.0.0.2:7400", "", "--initial lists the node \"a\" at 10.0.0.1:7400, but --cluster gives the address 10.0.0.2:7400")

	for _, proxies := range []string{"proxy", "10.0.0.0/33", "0.0.0.0/0", "::/0", "10.0.0.1,", "fe80::1%eth0", "::ffff:0:0/96", "10.0.0.1:80"} {
		f("", "KEYSTONE_TRUSTED_PROXIES="+proxies, "KEYSTONE_TRUSTED_PROXIES must be IP addresses or networks such as 10.0.0.7,192.168.0.0/16")
	}

	for _, url := range []string{"auth.example.com", "ftp://auth.example.com", "https://", "https://auth.example.com/login", "https://auth.example.com?x", "https://auth.example.com#x", "https://me@auth.example.com", "https://auth.example.com//"} {
		f("", "KEYSTONE_PUBLIC_URL="+url, "KEYSTONE_PUBLIC_URL must be a URL such as https://auth.example.com")
	}

	f("", "JWT_ISSUER=key\x00stone", "JWT_ISSUER must be 1 to 255 characters")
	f("", "JWT_ISSUER=key\xffstone", "JWT_ISSUER must be 1 to 255 characters")
	f("", "JWT_ISSUER="+strings.Repeat("x", 256), "JWT_ISSUER must be 1 to 255 characters")
	f("--name a --initial a=10.0.0.1:7400 --join 10.0.0.1:7400", "", "--initial and --join can't be used together")
	f("--join 10.0.0.1", "", "--join must be addresses")
	f("--join 10.0.0.1:7400", "", "--join also needs this node's own address")
	f("--cluster 0.0.0.0:7400 --join 10.0.0.1:7400", "", "the other nodes cannot reach this node at 0.0.0.0:7400")
	f("--cluster :7400", "", "the other nodes cannot reach this node at :7400")
	f("--cluster 10.0.0.1:7400,10.0.0.2:7400 --advertise 10.0.0.3:7400", "", "--advertise differs from the second address in --cluster")
}

func TestTrustedProxies(t *testing.T) {
	c, err := load(t, "", "KEYSTONE_TRUSTED_PROXIES=10.0.0.7, 192.168.5.0/16,2001:db8::/32,::ffff:172.16.0.0/108,::1")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(c.Node.TrustedProxies), "[10.0.0.7/32 192.168.0.0/16 2001:db8::/32 172.16.0.0/12 ::1/128]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	c, problem := loadFile(t, "", "keystone_trusted_proxies: [10.0.0.7, '::1']")
	if got, want := fmt.Sprint(c.Node.TrustedProxies), "[10.0.0.7/32 ::1/128]"; problem != "" || got != want {
		t.Errorf("a list in a file gives %s, %s; want %s", got, problem, want)
	}
	if c, err := load(t, ""); err != nil || len(c.Node.TrustedProxies) != 0 {
		t.Errorf("without the setting %v are trusted, %v", c.Node.TrustedProxies, err)
	}
}

// TestAuthoritiesOfApplications: those of the system are trusted as well.
func TestAuthoritiesOfApplications(t *testing.T) {
	ca := testca.New(t)
	c, err := load(t, "", "KEYSTONE_OUTBOUND_CA="+ca.File)
	if err != nil {
		t.Fatal(err)
	}

	want, err := x509.SystemCertPool()
	if err != nil {
		t.Fatal(err)
	}

	text, err := os.ReadFile(ca.File)
	if err != nil || !want.AppendCertsFromPEM(text) {
		t.Fatal(err)
	}

	if !want.Equal(c.Node.Outbound.Roots) {
		t.Error("the system's authorities and that of the file are not what is trusted")
	}
}

// TestAuthoritiesSavedOnWindows: crypto/x509 passes over the first certificate of a file that begins with a byte order mark.
func TestAuthoritiesSavedOnWindows(t *testing.T) {
	file := filepath.Join(t.TempDir(), "ca.pem")
	want := x509.NewCertPool()
	saved := []byte("\ufeff")
	for range 2 {
		text, err := os.ReadFile(testca.New(t).File)
		if err != nil || !want.AppendCertsFromPEM(text) {
			t.Fatal(err)
		}
		saved = append(saved, text...)
	}

	if err := os.WriteFile(file, saved, 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := certs.ReadRoots("KEYSTONE_MTLS_CA", file); err != nil || !want.Equal(got) {
		t.Errorf("not both authorities are trusted: %v", err)
	}
}

// TestTextsOfOneLine looks at values which a shell or a file made longer than they were meant to be.
func TestTextsOfOneLine(t *testing.T) {
	for _, issuer := range []string{"keystone auth", "keystone\n", " keystone", "key\u2028stone", "key\tstone"} {
		if _, err := load(t, "", "JWT_ISSUER="+issuer); err == nil || strings.Contains(err.Error(), "\n") {
			t.Errorf("the issuer %q: %v", issuer, err)
		}
	}

	for given, want := range map[string]string{"https://auth.example.com": "https://auth.example.com", "http://[::1]:8000/": "http://[::1]:8000"} {
		c, err := load(t, "", "KEYSTONE_PUBLIC_URL="+given, "JWT_ISSUER="+want)
		if err != nil || c.Node.Settings.URL != want || c.Node.Settings.Issuer != want {
			t.Errorf("%s became %q: %v", given, c.Node.Settings.URL, err)
		}
	}
}

// TestIssuerIsThePublicURL: discovery compares the issuer with the URL that it asked, and refuses any other.
func TestIssuerIsThePublicURL(t *testing.T) {
	for want, environ := range map[string][]string{
		"https://auth.example.com": {"KEYSTONE_PUBLIC_URL=https://auth.example.com/"},
		"named":                    {"KEYSTONE_PUBLIC_URL=https://auth.example.com", "JWT_ISSUER=named"},
		"keystone-auth":            nil,
	} {
		if c, err := load(t, "", environ...); err != nil || c.Node.Settings.Issuer != want || len(c.Node.Stated) != len(environ) {
			t.Errorf("%q make the issuer %q, want %q; %v, %v", environ, c.Node.Settings.Issuer, want, c.Node.Stated, err)
		}
	}
}

func TestSecretFiles(t *testing.T) {
	want := secret.NewClusterSecret()
	path := filepath.Join(t.TempDir(), "secret")
	for _, saved := range []string{want.Reveal() + "\n", "\ufeff" + want.Reveal() + "\r\n"} {
		if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}

		c, err := load(t, "", "KEYSTONE_SECRET_FILE="+path)
		if err != nil || c.Node.Secret.Reveal() != want.Reveal() {
			t.Errorf("the secret was not read from its file: %v", err)
		}
	}

	if _, err := load(t, "", "KEYSTONE_SECRET_FILE="+path, "KEYSTONE_SECRET="+want.Reveal()); err == nil {
		t.Error("a secret that is given twice is accepted")
	}
}

// TestSettings looks for rows that say less than a person needs.
func TestSettings(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range Settings {
		if s.Env == "" || s.Doc == "" || seen[s.Env] || s.Flag != "" && seen["--"+s.Flag] {
			t.Errorf("the row %q / %q has no name or no text, or is there twice", s.Env, s.Flag)
		}

		seen[s.Env], seen["--"+s.Flag] = true, true
		if s.Secret && s.Flag != "" {
			t.Errorf("%s is a secret and must not be on a command line", s.Env)
		}
		if strings.Contains(strings.ReplaceAll(s.Doc+s.Want, "command", ""), "comma") && !s.list {
			t.Errorf("%s takes several values, but no list in a file", s.Env)
		}

		if s.Std != "" {
			if err := s.Set(new(Config), s.Std); err != nil {
				t.Errorf("%s refuses its own default: %v", s.Env, err)
			}
		}
	}
}

func TestRemarks(t *testing.T) {
	f := func(environ string, want ...string) {
		t.Helper()
		got := Remarks(strings.Fields(environ))
		for i := range got {
			got[i], _, _ = strings.Cut(got[i], " ")
		}

		if !slices.Equal(got, want) {
			t.Errorf("%s: remarks about %q, want %q", environ, got, want)
		}
	}

	f("REDIS_URL=redis://:hunter2@cache:6379/0", "REDIS_URL")
	f("REDIS_URL=")
	f("KEYSTONE_INITIALS=a=b:1", "KEYSTONE_INITIALS")
	f("KEYSTONE_SECRET_FILE=/run/secret KEYSTONE_HTTP=:1")
	f("KEYSTONE_HTTP_FILE=/run/http", "KEYSTONE_HTTP_FILE") // no secret, so it has no file
	f("KEYSTONE_SERVICE_HOST=10.0.0.1 KEYSTONE_PORT=tcp://10.0.0.1:8000 KEYSTONE_PORT_8000_TCP_ADDR=10.0.0.1 KEYSTONE_CLUSTER_SERVICE_PORT_RAFT=7400")
	f("DATABASE_URL=postgresql://u:hunter2@db/auth PATH=/bin")
}
