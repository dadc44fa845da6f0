package mail

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// exchange is a mail server that offers NTLM and refuses it, as Microsoft's does for accounts of another domain.
type exchange struct {
	offers, recipient string // mechanisms, and the answer to RCPT

	mu    sync.Mutex
	tried []string
	data  string
}

func (e *exchange) talk(conn net.Conn) {
	defer conn.Close()

	c := textproto.NewConn(conn)
	decode := func(text string) string { raw, _ := base64.StdEncoding.DecodeString(text); return string(raw) }
	ask := func() string { c.PrintfLine("334 "); line, _ := c.ReadLine(); return decode(line) }
	c.PrintfLine("220 ready")

	for line, err := c.ReadLine(); err == nil; line, err = c.ReadLine() {
		words, answer := append(strings.Fields(line), "", ""), "250 ok"
		e.mu.Lock()

		switch words[0] {
		case "EHLO":
			answer = "250-localhost\r\n250 AUTH " + e.offers
		case "AUTH":
			e.tried, answer = append(e.tried, words[1]), "535 5.7.3 Authentication unsuccessful"
			if words[1] == "LOGIN" && ask()+" "+ask() == "relay right" || decode(words[2]) == "user=relay\x01auth=Bearer granted\x01\x01" {
				answer = "235 welcome"
			}
		case "RCPT":
			answer = e.recipient
		case "DATA":
			c.PrintfLine("354 go on")
			data, _ := c.ReadDotBytes()
			e.data = string(data)
		case "QUIT":
			answer = "221 bye"
		}

		e.mu.Unlock()
		c.PrintfLine("%s", answer)
	}
}

func TestMailServers(t *testing.T) {
	var issued atomic.Int32
	tokens := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.FormValue("client_id")+" "+r.FormValue("client_secret")+" "+r.FormValue("scope") != "app right "+microsoftScope {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"error":"invalid_client","error_description":"AADSTS7000215: %s is wrong"}`, r.FormValue("client_secret"))
			return
		}

		issued.Add(1)
		fmt.Fprint(w, `{"access_token":"granted","token_type":"Bearer","expires_in":3599}`)
	}))
	defer tokens.Close()

	roots := x509.NewCertPool()
	roots.AddCert(tokens.Certificate())
	web, kept := outbound.New(outbound.Config{Roots: roots, Unguarded: true}), new(Token)
	oauth := iam.MailOAuth{TokenURL: tokens.URL, ClientID: "app"}
	for _, c := range []struct {
		offers, password string
		oauth            iam.MailOAuth
		recipient        string
		tried, problem   string
		final            bool
	}{
		{offers: "NTLM LOGIN", password: "right", recipient: "250 ok", tried: "NTLM LOGIN"},
		{offers: "NTLM LOGIN", password: "hunter2", tried: "NTLM LOGIN", problem: "535"},
		{offers: "LOGIN", password: "hunter2", tried: "LOGIN", problem: "535"},
		{offers: "LOGIN", password: "right", recipient: "451 4.7.1 later", tried: "LOGIN", problem: "451"},
		{offers: "LOGIN", password: "right", recipient: "550 5.1.1 nobody", tried: "LOGIN", problem: "550", final: true},
		{offers: "LOGIN XOAUTH2", password: "right", oauth: oauth, recipient: "250 ok", tried: "XOAUTH2"},
		{offers: "LOGIN XOAUTH2", password: "right\n", oauth: oauth, recipient: "250 ok", tried: "XOAUTH2"},
		{offers: "LOGIN XOAUTH2", password: "hunter2", oauth: oauth, problem: "AADSTS7000215"},
	} {
		server := &exchange{offers: c.offers, recipient: c.recipient}
		l, err := tls.Listen("tcp", "127.0.0.1:0", tokens.TLS)
		if err != nil {
			t.Fatal(err)
		}

		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				go server.talk(conn)
			}
		}()

		err = SMTP{
			Host:     "127.0.0.1",
			Port:     l.Addr().(*net.TCPAddr).Port,
			TLS:      TLSImplicit,
			From:     "auth@example.org",
			Through:  web,
			Username: "relay",
			Password: secret.NewText(c.password),
			OAuth:    c.oauth,
			Token:    kept,
		}.Send(t.Context(), Message{
			To:       "ann@example.org",
			Text:     "text",
			HTML:     "<p>html",
			Logo:     "png",
			FromName: "Nordwind",
			Language: "de",
		})

		l.Close()
		server.mu.Lock()
		said := fmt.Sprint(err)
		if (err == nil) != (c.problem == "") || !strings.Contains(said, c.problem) || strings.Contains(said, "hunter2") ||
			errors.As(err, new(undeliverable)) != c.final || strings.Join(server.tried, " ") != c.tried {
			t.Errorf("%+v: tried %v: %v", c, server.tried, err)
		}

		for _, want := range []string{`From: "Nordwind" <auth@example.org>`, "Content-Language: de", "text/html", "<" + logoName + ">"} {
			if err == nil && !strings.Contains(server.data, want) {
				t.Errorf("%s is not in %s", want, server.data)
			}
		}

		server.mu.Unlock()
	}

	if issued.Load() != 1 {
		t.Errorf("%d tokens were fetched, want one for both deliveries", issued.Load())
	}
}
