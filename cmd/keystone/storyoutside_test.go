//go:build system && unix

package main

import (
	"net"
	"net/textproto"
	"strings"

	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// This file has the story's mail server and its partner organization.

func (s *story) startMailServer([]string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	s.ts.Check(err)
	s.Cleanup(func() { l.Close() })
	_, port, _ := net.SplitHostPort(l.Addr().String())
	s.ts.Setenv("SMTP_PORT", port)
	s.emails = make(chan string, 1000)
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go s.receiveEmails(textproto.NewConn(c))
		}
	}()
}

func (s *story) receiveEmails(c *textproto.Conn) {
	defer c.Close()

	c.PrintfLine("220 ready")

	for line, err := c.ReadLine(); err == nil; line, err = c.ReadLine() {
		switch line {
		case "DATA":
			c.PrintfLine("354 go on")
			quoted, _ := c.ReadDotBytes()
			s.emails <- strings.NewReplacer("=\n", "", "=3D", "=").Replace(string(quoted))
			c.PrintfLine("250 taken")
		case "QUIT":
			c.PrintfLine("221 bye")
		default:
			c.PrintfLine("250 ok")
		}
	}
}

// requestResetByMail waits for an email to the person that has the words of the argument.
func (s *story) requestResetByMail(p *storyPerson, args []string) {
	address := p.name + "@example.org"
	s.ts.Check(s.public.RequestPasswordReset(s.Context(), address))
	testwait.Until(s, "no email says "+args[0], func() bool {
		select {
		case p.email = <-s.emails:
			return strings.Contains(p.email, address) && strings.Contains(p.email, args[0])
		default:
			return false
		}
	})
}

// startPartner calls the node localhost, so that browsers keep its cookies apart from those of 127.0.0.1.
func (s *story) startPartner([]string) {
	address := "http://" + s.ts.Getenv("PARTNER")
	s.ts.Setenv("PARTNER_URL", strings.Replace(address, "127.0.0.1", "localhost", 1))
	testprocess.Start(s, s.machineCommand("keystone", "serve", "--config", "partner.yaml")).AwaitReady(testprocess.Dial(s, address))
}

func (s *story) signInThroughPartner(p *storyPerson, args []string) {
	b := testbrowser.New(s).Open(s.publicURL() + "/login").Submit(`id="provider-partner"`)
	b.Submit(`id="login-submit"`, "username", p.name, "password", args[0]).Shows(`id="nav-sign-out"`)
}
