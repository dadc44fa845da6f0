//go:build system

package services_test

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// serveSMTP accepts mail over TLS, from the first byte or after STARTTLS, and reports the credentials and recipient of each message.
func serveSMTP(t *testing.T, secured *tls.Config, implicit bool, got chan<- string) (port int) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = l.Close() })
	talk := func(conn net.Conn) {
		defer conn.Close()

		offer, seen := "STARTTLS", ""
		if implicit {
			conn, offer = tls.Server(conn, secured), "AUTH PLAIN"
		}

		fmt.Fprint(conn, "220 ready\r\n")
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			answer := "250 ok"
			switch verb, rest, _ := strings.Cut(lines.Text(), " "); verb {
			case "EHLO":
				answer = "250-hello\r\n250 " + offer
			case "STARTTLS":
				fmt.Fprint(conn, "220 go on\r\n")
				conn, offer = tls.Server(conn, secured), "AUTH PLAIN"
				lines = bufio.NewScanner(conn)
				continue
			case "AUTH":
				plain, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(rest, "PLAIN "))
				seen, answer = string(plain), "235 welcome"
			case "RCPT":
				seen += " " + rest
			case "DATA":
				fmt.Fprint(conn, "354 go on\r\n")
				for lines.Scan() && lines.Text() != "." {
					continue
				}
				got <- seen
			case "QUIT":
				answer = "221 bye"
			}

			fmt.Fprint(conn, answer+"\r\n")
		}
	}

	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go talk(conn)
		}
	}()
	return l.Addr().(*net.TCPAddr).Port
}

// wantOutcome returns what checks a test of the infrastructure. An empty problem means that it works.
func wantOutcome(t *testing.T, problem string) func(api.InfrastructureTest, error) {
	return func(result api.InfrastructureTest, err error) {
		t.Helper()
		if err != nil || result.Works != (problem == "") || !strings.Contains(result.Problem, problem) {
			t.Fatalf("%+v, %v; want the problem %q", result, err, problem)
		}
	}
}

func changeInfrastructure(t *testing.T, c *client.Client, change api.InfrastructureChange) api.Infrastructure {
	t.Helper()
	now, err := c.ChangeInfrastructure(t.Context(), change)
	if err != nil {
		t.Fatal(err)
	}
	return now
}

// TestMailAndAuthoritiesWithoutRestart sets both on one node and uses them on another.
func TestMailAndAuthoritiesWithoutRestart(t *testing.T) {
	testcluster.InParallel(t)
	const password = "mail-Password-4711"
	ca, folder, got := testca.New(t), t.TempDir(), make(chan string, 10)
	ca.Issue(folder, time.Hour)
	pair, err := tls.LoadX509KeyPair(filepath.Join(folder, "tls.crt"), filepath.Join(folder, "tls.key"))
	authority, errRead := os.ReadFile(ca.File)
	local, errRule := outbound.ParseRule("127.0.0.1")
	if err := errors.Join(err, errRead, errRule); err != nil {
		t.Fatal(err)
	}
	c := testcluster.StartWith(t, 3, func(c *node.Config) { c.Outbound.Allow = []outbound.Rule{local} })
	here, there, ctx := c.Nodes[0].Operator(), c.Nodes[1].Operator(), t.Context()
	wantOutcome(t, "no mail server")(there.TestMail(ctx, "ann@example.org"))

	for _, mode := range []string{"starttls", "tls"} {
		port := serveSMTP(t, &tls.Config{Certificates: []tls.Certificate{pair}}, mode == "tls", got)
		server := api.MailServer{Host: "127.0.0.1", Port: port, TLS: mode, From: "auth@example.org", Username: "keystone"}
		if _, err := here.ChangeInfrastructure(ctx, api.InfrastructureChange{Mail: api.To(&api.MailServerRequest{MailServer: server})}); client.CodeOf(err) != "validation_error" {
			t.Fatalf("another server without the password: %v", err)
		}
		changeInfrastructure(t, here, api.InfrastructureChange{
			Mail:           api.To(&api.MailServerRequest{MailServer: server, Password: password}),
			AuthoritiesPEM: api.To(""),
		})
		wantOutcome(t, "unknown authority")(there.TestMail(ctx, "ann@example.org"))

		server.From = "Acme <auth@example.org>" // the password stays
		saved := "\ufeffBag Attributes\r\n" + strings.ReplaceAll(string(authority), "\n", "\r\n")
		if now := changeInfrastructure(t, here, api.InfrastructureChange{Mail: api.To(&api.MailServerRequest{MailServer: server}), AuthoritiesPEM: api.To(saved)}); now.AuthoritiesPEM != string(authority) || *now.Mail != server {
			t.Errorf("%+v", now)
		}
		wantOutcome(t, "")(there.TestMail(ctx, "ann@example.org"))
		if seen := <-got; seen != "\x00keystone\x00"+password+" TO:<ann@example.org>" {
			t.Errorf("%s: the server saw %q", mode, seen)
		}
		if mode == "tls" {
			wantOutcome(t, "")(there.TestConnection(ctx, fmt.Sprint("127.0.0.1:", port)))
		}
	}

	c.CreateUser("ben")
	if err := c.Nodes[0].Client().RequestPasswordReset(ctx, "ben@example.org"); err != nil {
		t.Fatal(err)
	}
	select {
	case seen := <-got:
		if !strings.HasSuffix(seen, "TO:<ben@example.org>") {
			t.Errorf("the reset went to %q", seen)
		}
	case <-time.After(time.Minute):
		t.Error("no reset link was sent")
	}
	changeInfrastructure(t, here, api.InfrastructureChange{Mail: api.To[*api.MailServerRequest](nil)})
	wantOutcome(t, "no mail server")(there.TestMail(ctx, "ann@example.org"))

	c.Nodes[2].Stop()
	for _, name := range []string{"state.db", "raft/log.db"} {
		if content, err := os.ReadFile(filepath.Join(c.Nodes[2].Dir, name)); err != nil || bytes.Contains(content, []byte(password)) {
			t.Errorf("%s holds the password, or cannot be read: %v", name, err)
		}
	}
}

func TestBackupScheduleWithoutRestart(t *testing.T) {
	testcluster.InParallel(t)
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	c := testcluster.Start(t, 1)
	operator, folder := c.Nodes[0].Operator(), t.TempDir()
	schedule := func(folder string, recipients ...string) api.InfrastructureChange {
		return api.InfrastructureChange{Backups: api.To(&api.BackupSchedule{Folder: folder, Recipients: recipients})}
	}
	key := identity.Recipient().String()
	for field, change := range map[string]api.InfrastructureChange{
		"folder":                  schedule("backups", key),
		"folder, missing":         schedule(filepath.Join(folder, "missing"), key),
		"recipients":              schedule(folder, "plain"),
		"recipients, secret":      schedule(folder, identity.String()),
		"recipients, none":        schedule(folder, " "),
		"authorities_pem":         {AuthoritiesPEM: api.To("-----BEGIN CERTIFICATE-----\nMIIB")},
		"authorities_pem, no PEM": {AuthoritiesPEM: api.To("ca.pem")},
		"host":                    {Mail: api.To(&api.MailServerRequest{MailServer: api.MailServer{Host: "smtp.example.org:587", From: "a@example.org"}})},
		"from":                    {Mail: api.To(&api.MailServerRequest{MailServer: api.MailServer{Host: "smtp.example.org"}})},
	} {
		_, err := operator.ChangeInfrastructure(t.Context(), change)
		name, _, _ := strings.Cut(field, ",")
		if client.CodeOf(err) != "validation_error" || !strings.Contains(err.Error(), name) || strings.Contains(err.Error(), "AGE-SECRET") {
			t.Errorf("%s: %v", field, err)
		}
	}

	wantOutcome(t, "no backups are scheduled")(operator.TestBackups(t.Context()))

	// A stored folder that this node lacks holds back no other change.
	gone := t.TempDir()
	changeInfrastructure(t, operator, schedule(gone, key))
	testwait.Poll(t, "the folder is removed", func() error { return os.RemoveAll(gone) })
	fewer := schedule(gone, key)
	fewer.Backups.Value.Keep = 3
	changeInfrastructure(t, operator, fewer)
	wantOutcome(t, "no such file")(operator.TestBackups(t.Context()))
	changeInfrastructure(t, operator, schedule(folder, key))
	wantOutcome(t, "")(operator.TestBackups(t.Context()))
	testwait.Poll(t, "the first backup is made", func() error {
		if all, err := backup.List(folder); err != nil || len(all) != 1 {
			return errors.Join(err, fmt.Errorf("%d backups", len(all)))
		}
		return nil
	})

	if _, err := operator.CreateRole(t.Context(), api.RoleRequest{Name: "ops", Scopes: []string{"admin:cluster", "admin:users", "admin:backup"}}); err != nil {
		t.Fatal(err)
	}
	c.CreateUser("olga", "ops")
	limited := c.Nodes[0].Client().WithToken(testcluster.Login(t, c.Nodes[0], "olga").AccessToken)
	authority, err := os.ReadFile(testca.New(t).File)
	if err != nil {
		t.Fatal(err)
	}
	for _, change := range []api.InfrastructureChange{
		schedule(t.TempDir(), key),
		{AuthoritiesPEM: api.To(string(authority))},
		{Mail: api.To(&api.MailServerRequest{MailServer: api.MailServer{Host: "smtp.example.org", From: "a@example.org"}})},
	} {
		if _, err := limited.ChangeInfrastructure(t.Context(), change); client.CodeOf(err) != "forbidden" {
			t.Errorf("without all rights: %v", err)
		}
	}
}
