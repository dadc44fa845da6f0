package bench

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
)

// directory is the LDAP listener of one node.
type directory struct {
	url    url.URL
	secure *tls.Config
}

func (d directory) dial() (*ldap.Conn, error) {
	c, err := ldap.DialURL(d.url.String(), ldap.DialWithTLSConfig(d.secure), ldap.DialWithDialer(&net.Dialer{Timeout: answerTimeout}))
	if err != nil {
		return nil, err
	}

	c.SetTimeout(answerTimeout)
	if d.url.Scheme == "ldap" {
		if err := c.StartTLS(d.secure); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	return c, nil
}

// directoryOf finds a node's listener. It tries the host of the node's API first, because all nodes may share the name in their URLs.
func (s *fixtures) directoryOf(member api.Node, roots *x509.CertPool) (d directory, err error) {
	u, err := url.Parse(member.LDAPURLs[0])
	if err != nil {
		return d, err
	}

	d = directory{*u, trustingMembers(u.Hostname(), roots, s.cluster.Nodes)}
	hosts := []string{u.Host}
	if own, err := url.Parse(NodeURL(member)); err == nil {
		hosts = []string{net.JoinHostPort(own.Hostname(), u.Port()), u.Host}
	}
	if inside := s.site.Inside[NodeURL(member)].LDAP; inside != "" {
		hosts = []string{inside}
	}

	for _, d.url.Host = range hosts {
		var c *ldap.Conn
		if c, err = d.dial(); err == nil {
			return d, c.Close()
		}
	}
	return d, err
}

func (s *fixtures) directories(authority string) (all []directory, _ error) {
	roots := s.site.Roots
	if authority != "" {
		roots = x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(authority))
	}

	for _, member := range s.cluster.Nodes {
		if len(member.LDAPURLs) == 0 {
			continue
		}

		d, err := s.directoryOf(member, roots)
		if err != nil {
			return nil, fmt.Errorf("can't connect to the LDAP listener of the node %s: %w", member.Name, err)
		}

		all = append(all, d)
	}

	if all == nil {
		return nil, errors.New("--ldap-binds needs an LDAP listener, but no node has one. To turn it on, run: keystone listener enable ldaps")
	}
	return all, nil
}

// ldapAccounts creates an LDAP application and users with device passwords for it. Their usernames are their DNs.
func (s *fixtures) ldapAccounts(ctx context.Context) ([]directory, []person, error) {
	r := api.CreateClientRequest{ClientID: s.name("ldap"), Name: "Load test"}
	r.Protocol = api.To("ldap")
	if _, err := s.createClient(ctx, r); err != nil {
		return nil, nil, fmt.Errorf("can't create a test application for LDAP: %w", err)
	}

	settings, err := s.site.Admin.LDAPSettings(ctx, r.ClientID)
	if err != nil {
		return nil, nil, fmt.Errorf("can't read the LDAP settings: %w", err)
	}

	directories, err := s.directories(settings.CACertificate)
	if err != nil {
		return nil, nil, err
	}

	people, err := s.people(ctx, s.users())
	if err != nil {
		return nil, nil, err
	}

	accounts := make([]person, len(people))
	err = s.each(ctx, len(people), hands, func(ctx context.Context, i int, _ *conn) error {
		made, err := s.site.Admin.CreateDevicePassword(ctx, people[i].username, api.DevicePasswordRequest{
			Name:     "Load test",
			ClientID: r.ClientID,
		})
		accounts[i] = person{"uid=" + ldap.EscapeDN(people[i].username) + "," + settings.PeopleDN, made.Password}
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("can't create device passwords for the test users: %w", err)
	}

	_, err = s.program(ctx, tokenSeconds) // a node that knows this client also knows the passwords, which were written before
	return directories, accounts, err
}

func prepareLDAPBinds(ctx context.Context, s *fixtures) (*load, error) {
	directories, accounts, err := s.ldapAccounts(ctx)
	if err != nil {
		return nil, err
	}

	open := make([]*ldap.Conn, s.plan.Connections)
	s.made = append(s.made, func(context.Context) error {
		for _, c := range open {
			if c != nil {
				_ = c.Close() // it may be broken already
			}
		}
		return nil
	})

	// Each connection has a spare node. Those of one node are spread evenly over the others.
	choices := make([][2]directory, len(open))
	for i := range choices {
		n := len(directories)
		choices[i] = [2]directory{directories[i%n], directories[(i+1+i/n%max(1, n-1))%n]}
	}

	bind := func(i int, p person) (err error) {
		if open[i] == nil || open[i].IsClosing() {
			if open[i], err = choices[i][0].dial(); err != nil {
				open[i], err = choices[i][1].dial()
			}
			if err != nil {
				return err
			}
		}
		return open[i].Bind(p.username, p.password)
	}

	err = s.each(ctx, len(open), fewHands, func(_ context.Context, i int, _ *conn) error { return bind(i, accounts[i%len(accounts)]) })
	if err != nil {
		return nil, fmt.Errorf("the test users can't bind over LDAP: %w", err)
	}

	return &load{operations: []string{opLDAPBind}, step: func(w *worker) {
		start := w.begin()
		result, kind := outcomeOfBind(bind(w.number, accounts[w.random.IntN(len(accounts))]))
		w.record(0, result, time.Since(start), kind)
		if w.failed && open[w.number] != nil {
			_ = open[w.number].Close() // it may be broken already
			slices.Reverse(choices[w.number][:])
		}
	}}, nil
}

func outcomeOfBind(err error) (outcome, string) {
	var answer *ldap.Error
	switch {
	case err == nil:
		return answered, ""
	case !errors.As(err, &answer) || answer.ResultCode == ldap.ErrorNetwork:
		return failed, kindOf(err)
	case answer.ResultCode == ldap.LDAPResultBusy, answer.ResultCode == ldap.LDAPResultUnavailable:
		return failed, "LDAP " + ldap.LDAPResultCodeMap[answer.ResultCode]
	}
	return refused, "LDAP " + ldap.LDAPResultCodeMap[answer.ResultCode]
}
