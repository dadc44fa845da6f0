//go:build system

package browsers_test

import (
	"encoding/base64"
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

func TestCodesAreSent(t *testing.T) {
	testcluster.InParallel(t)
	mail, texts := make(testcluster.Mailbox, 100), testcluster.NewTextMessages(t)
	rule, err := outbound.ParseRule("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	c := testcluster.StartProvider(t, func(c *node.Config) {
		c.Mail, c.NoLimits, c.Settings.Lockout.Attempts = mail, true, 0
		c.Settings.EmailCodes, c.Settings.SMS.Prefixes = true, "+49,+49900:0"
		c.SMS.URL, c.SMS.Secret = texts.URL, secret.NewText("whsec_"+base64.StdEncoding.EncodeToString(texts.Key))
		c.Outbound.Allow = []outbound.Rule{rule}
	})
	c.CreateUser("ann")

	// With each request at another node: set up codes by e-mail, then log in with one.
	b := testcluster.NewBrowser(t, c)
	b.Open(testcluster.Issuer+"/login").LogIn("ann").Follow("nav-account").Follow("factor-add-email").Submit("send", "1").Shows("a•••@")
	b.Submit("code", "000000x").Shows(`id="code-fault"`)
	b.Submit("code", mail.Code(t)).Shows(`id="recovery-codes"`)
	recovery := testcluster.ShownCode.FindStringSubmatch(b.Page)[1]
	b.Follow("factor-continue").Submit("send", "email").Submit("code", mail.Code(t)).Shows(`id="factors"`)
	b = testcluster.NewBrowser(t, c)
	b.Open(testcluster.Issuer+"/login").LogIn("ann").Submit("send", "email").Shows("a•••@")
	b.Submit("code", "000000x").Shows(`id="code-fault"`)
	b.Submit("code", mail.Code(t)).Shows(`id="nav-sign-out"`)

	// A phone number, by the page too.
	b.Follow("factor-add-sms").Submit("phone", "+49 900 123456", "send", "1").Shows(`id="phone-fault"`)
	b.Submit("phone", "0049 (0)151/234567-89", "send", "1").Shows("+49 ••• 89")
	message := <-texts.Messages
	if message[0] != "+4915123456789" {
		t.Errorf("the message went to %s", message[0])
	}
	b.Submit("code", message[1]).Shows(`id="changed"`)

	t.Run("one code opens one session", func(t *testing.T) { sentCodeOnce(t, c, texts) })
	t.Run("the mailbox is one factor", func(t *testing.T) {
		b := testcluster.NewBrowser(t, c).Open(testcluster.Issuer+"/login").Follow("login-forgot").Submit("email", "ann@example.org")
		password := "another-" + testcluster.Password
		b.Open(mail.LinkTo(t, "ann@example.org", "Reset your password")).Submit("password", password).Shows(`id="done-login"`)
		b.Follow("done-login").Submit("username", "ann", "password", password).Submit("send", "email").Shows(`id="fault"`)
		b.Follow("factor-recovery").Submit("code", recovery).Shows(`id="nav-sign-out"`)
	})
	t.Run("to log in where it is required", func(t *testing.T) {
		needSecondFactor(t, c)
		c.CreateUser("bob")
		b := testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/login").LogIn("bob").Follow("factor-email")
		b.Submit("send", "1").Shows("b•••@").Submit("code", "000000x").Shows(`id="code-fault"`)
		code := mail.Code(t)
		b.Submit("code", code).Shows(`id="recovery-codes"`).Follow("factor-continue").Shows(`id="nav-sign-out"`)
		var needed *client.Error
		if _, err := c.Nodes[1].Client().Login(t.Context(), api.TokenRequest{Username: "bob", Password: testcluster.Password}); !errors.As(err, &needed) {
			t.Fatalf("a login without the second factor: %v", err)
		}
		if _, err := c.Nodes[2].Client().Login(t.Context(), api.TokenRequest{MFAToken: needed.MFAToken, OTP: code}); client.CodeOf(err) != "invalid_grant" {
			t.Errorf("the code again: %v", err)
		}

		c.CreateUser("cid")
		b = testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/login").LogIn("cid").Follow("factor-sms")
		b.Submit("phone", "+49 900 123456", "send", "1").Shows(`id="phone-fault"`)
		b.Submit("phone", "+49 171 2345678", "send", "1").Shows("+49 ••• 78")
		for len(texts.Messages) > 1 { // of the others
			<-texts.Messages
		}
		b.Submit("code", (<-texts.Messages)[1]).Shows(`id="recovery-codes"`).Follow("factor-continue").Shows(`id="nav-sign-out"`)
	})
}

// sentCodeOnce sends one code to all nodes at once.
func sentCodeOnce(t *testing.T, c *testcluster.Cluster, texts *testcluster.TextMessages) {
	var needed *client.Error
	_, err := c.Nodes[1].Client().Login(t.Context(), api.TokenRequest{Username: "ann", Password: testcluster.Password})
	if !errors.As(err, &needed) || strings.Join(needed.Methods, " ") != "email recovery_code sms" {
		t.Fatalf("a login without the second factor: %+v", err)
	}

	sent, err := c.Nodes[2].Client().SendCode(t.Context(), api.SendCodeRequest{MFAToken: needed.MFAToken, Method: "sms"})
	if err != nil || sent.SentTo != "+49 ••• 89" {
		t.Fatalf("%+v, %v", sent, err)
	}

	code := (<-texts.Messages)[1]
	var mu sync.Mutex
	opened := 0
	var all sync.WaitGroup
	for i := range 5 {
		all.Go(func() {
			_, err := c.Nodes[i%3].Client().Login(t.Context(), api.TokenRequest{MFAToken: needed.MFAToken, OTP: code})
			mu.Lock()
			defer mu.Unlock()

			if err == nil {
				opened++
			} else if code := client.CodeOf(err); code != "invalid_grant" {
				t.Errorf("%v", err)
			}
		})
	}

	if all.Wait(); opened != 1 {
		t.Errorf("one code opened %d sessions", opened)
	}

	// Of the five an hour for one number, two were sent.
	for n := range 4 {
		_, err := c.Nodes[n%3].Client().SendCode(t.Context(), api.SendCodeRequest{MFAToken: needed.MFAToken, Method: "sms"})
		if got := client.CodeOf(err); (got == "rate_limit_exceeded") != (n == 3) || err != nil && n < 3 {
			t.Errorf("message %d: %v", n+3, err)
		}
	}

	// Few can be tried, although nothing locks the account here.
	for len(texts.Messages) > 0 {
		code = (<-texts.Messages)[1]
	}

	for n := range 6 {
		tried := "000000x"
		if n == 5 {
			tried = code
		}
		if _, err := c.Nodes[n%3].Client().Login(t.Context(), api.TokenRequest{MFAToken: needed.MFAToken, OTP: tried}); client.CodeOf(err) != "invalid_grant" {
			t.Errorf("attempt %d: %v", n+1, err)
		}
	}
}
