//go:build clusters

package sites_test

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// rsyslog is a real server that writes what it has parsed of each message to a file.
type rsyslog struct {
	t            *testing.T
	dir, address string
	cmd          *exec.Cmd
}

func startRsyslog(t *testing.T, ca *testca.CA) *rsyslog {
	t.Helper()
	r := &rsyslog{t: t, dir: t.TempDir(), address: testport.Free(t)}
	_, port, _ := net.SplitHostPort(r.address)
	global, driver := "", ""
	if ca != nil {
		ca.Issue(r.dir, time.Hour)
		global = fmt.Sprintf(`DefaultNetstreamDriverCAFile=%q DefaultNetstreamDriverCertFile="%s/tls.crt" DefaultNetstreamDriverKeyFile="%[2]s/tls.key"`, ca.File, r.dir)
		driver = `StreamDriver.Name="gtls" StreamDriver.Mode="1" StreamDriver.AuthMode="anon"`
	}

	configuration := fmt.Sprintf(`global(workDirectory=%q %s)
module(load="imtcp" %s)
template(name="parsed" type="string" string="%%protocol-version%% %%syslogfacility-text%% %%hostname%% %%app-name%% %%msgid%% %%msg%%\n")
ruleset(name="keystone") { action(type="omfile" file="%[1]s/events" template="parsed") }
input(type="imtcp" address="127.0.0.1" port=%[4]q ruleset="keystone")
`, r.dir, global, driver, port)
	if err := os.WriteFile(filepath.Join(r.dir, "rsyslog.conf"), []byte(configuration), 0o600); err != nil {
		t.Fatal(err)
	}

	r.start()
	t.Cleanup(r.stop)
	return r
}

func (r *rsyslog) start() {
	r.cmd = exec.Command(need.Program(r.t, "rsyslogd"), "-n", "-iNONE", "-f", filepath.Join(r.dir, "rsyslog.conf"))
	if err := r.cmd.Start(); err != nil {
		r.t.Fatal(err)
	}

	testwait.Poll(r.t, "rsyslog listens", func() error {
		conn, err := net.Dial("tcp", r.address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

func (r *rsyslog) stop() {
	_ = r.cmd.Process.Kill()
	_ = r.cmd.Wait()
}

// missing returns an error for the first of the events that rsyslog hasn't written with the right header.
func (r *rsyslog) missing(want []api.AuditEvent) error {
	text, _ := os.ReadFile(filepath.Join(r.dir, "events")) // it doesn't exist before the first event
	headers := map[string]string{}
	for line := range strings.Lines(string(text)) {
		header, body, _ := strings.Cut(line, " {")
		var e api.AuditEvent
		if json.Unmarshal([]byte("{"+body), &e) == nil {
			headers[e.Site+e.Hash] = header
		}
	}

	for _, e := range want {
		host := e.Site
		if host == "" {
			host = "auth.example.com"
		}
		if header := headers[e.Site+e.Hash]; header != "1 authpriv "+host+" keystone "+e.Type[:min(32, len(e.Type))] {
			return fmt.Errorf("event %d of %s, %s, has the header %q", e.Sequence, host, e.Type, header)
		}
	}
	return nil
}

func exported(p *place, q client.AuditQuery) (events []api.AuditEvent) {
	p.t.Helper()
	must(true, p.admin().ExportAudit(p.t.Context(), q, func(line []byte) error {
		events = append(events, api.AuditEvent{})
		return json.Unmarshal(line, &events[len(events)-1])
	}))(p.t)
	return events
}

func TestRsyslogGetsEveryEventAcrossAnOutage(t *testing.T) {
	t.Parallel()
	for _, scheme := range []string{"syslog+tcp", "syslog+tls"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			f, ctx := startFleet(t, "mira"), t.Context()
			var ca *testca.CA
			if scheme == "syslog+tls" {
				ca = testca.New(t)
				f.Nodes[0].Configure(func(c *node.Config) { c.Outbound.Roots = ca.Pool })
				f.restartAt(0)
			}
			server := startRsyslog(t, ca)
			hook := must(f.admin().CreateWebhook(ctx, api.WebhookSettings{URL: api.To(scheme + "://" + server.address)}))(t)
			if tested := must(f.admin().TestWebhook(ctx, hook.ID))(t); !tested.Works {
				t.Fatal(tested.Problem)
			}
			allArrive := func() {
				t.Helper()
				var want []api.AuditEvent
				ofSites := 0
				for _, e := range exported(f.place, client.AuditQuery{Sites: true}) {
					if e.Site != "" {
						ofSites++
					}
					if e.Site != "" || e.Sequence > hook.Sequence {
						want = append(want, e)
					}
				}
				if ofSites == 0 {
					t.Fatal("the export has no events of the site")
				}
				testwait.Poll(t, "rsyslog has every event", func() error { return server.missing(want) })
			}
			ship := f.startSite("ship7", 1)
			must(ship.signIn("mira"))(t)
			f.carryBack(ship)
			allArrive()

			server.stop()
			f.hire("during-the-outage")
			must(ship.signIn("mira"))(t)
			f.carryBack(ship)
			testwait.Until(t, "the outage is noticed", func() bool { return !must(f.admin().Webhook(ctx, hook.ID))(t).FailingSince.IsZero() })
			server.start()
			f.restartAt(0)
			allArrive()
			for _, e := range exported(f.place, client.AuditQuery{}) {
				if e.Site != "" {
					t.Fatalf("an export that doesn't ask for sites has %+v", e)
				}
			}
		})
	}
}

func TestSyslogServerThatTakesNothing(t *testing.T) {
	t.Parallel()
	p, ctx := startPlace(t, "center", centerURL, 1), t.Context()
	full := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer full.Close()

	go func() {
		for conn, err := full.Accept(); err == nil; conn, err = full.Accept() {
			_, _ = conn.Write([]byte("HTTP/1.1 400 Bad Request\r\n\r\n"))
			_ = conn.Close()
		}
	}()

	hook := must(p.admin().CreateWebhook(ctx, api.WebhookSettings{URL: api.To("syslog+tcp://" + full.Addr().String())}))(t)
	if tested := must(p.admin().TestWebhook(ctx, hook.ID))(t); tested.Works {
		t.Error("a web server passes for a syslog server")
	}

	for address, words := range map[string]string{
		"syslog+udp://logs.example": "UDP", "syslog://logs.example": "syslog+tls://", "syslog+tls://logs.example/path": "only a host", "syslog+tcp://logs.example:70000": "only a host",
	} {
		refused(t, second(p.admin().CreateWebhook(ctx, api.WebhookSettings{URL: api.To(address)})), words)
	}
}
