package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/phase"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

const (
	// bindPatience is how long a server may take to accept the search account while there is another one to ask.
	bindPatience = ldapPatience / 2
	// demotion is how long a server that has failed stays at the end of the list of servers to try.
	demotion = time.Minute
)

// directory is a connection to one server of a provider, bound as the search account.
type directory struct {
	iam.Provider
	conn     *ldap.Conn
	password string // of the search account
}

// askDirectory calls ask with one server after another, until it succeeds. patience is the time for each.
func (s *Service) askDirectory(ctx context.Context, p iam.Provider, patience time.Duration, ask func(*directory) error) error {
	// Keep waiting if the caller leaves. Otherwise a caller could avoid the check of their account by closing one
	// direction of the connection.
	return s.askDirectoryForCaller(wait.WithoutCaller(ctx), p, patience, ask)
}

// askDirectoryForCaller is askDirectory for a question that is dropped if the caller leaves while it waits.
func (s *Service) askDirectoryForCaller(ctx context.Context, p iam.Provider, patience time.Duration, ask func(*directory) error) error {
	defer phase.Begin(ctx, phase.Provider).End()

	d, leave, err := s.admitToDirectories(ctx, p)
	if err != nil {
		return err
	}
	defer leave()

	servers := s.serversInOrder(p)
	for i, address := range servers {
		last, connect := i == len(servers)-1, bindPatience
		if last {
			connect = ldapPatience
		}

		err = s.askServer(ctx, d, address, connect, patience, ask)
		s.noteServer(address, err)

		if err == nil || last || ctx.Err() != nil {
			break
		}

		s.Log.Warn("a server of an LDAP directory has failed, so the next one is asked", "provider", p.Name, "server", address, "error", err)
	}
	return err
}

// serversInOrder puts those that have failed lately last, so that not every sign-in waits for a dead one.
func (s *Service) serversInOrder(p iam.Provider) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	servers, long := p.Addresses(), s.Now().Add(-demotion)
	slices.SortStableFunc(servers, func(a, b string) int { return cmp.Compare(max(s.failedAt[a], long), max(s.failedAt[b], long)) })
	return servers
}

func (s *Service) noteServer(address string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err == nil {
		delete(s.failedAt, address)
		return
	}
	if s.failedAt == nil || len(s.failedAt) >= 10*iam.MaxListedProviders { // only replaced addresses can fill the map
		s.failedAt = map[string]iam.Time{}
	}

	s.failedAt[address] = s.Now()
}

// askServer connects to one server, binds and calls ask. connect is the time limit for connecting and binding, and
// patience the limit for everything together.
func (s *Service) askServer(ctx context.Context, d directory, address string, connect, patience time.Duration, ask func(*directory) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	impatient := time.AfterFunc(connect, cancel) // which closes the connection

	if d.conn, err = s.dialDirectory(ctx, address); err == nil {
		defer func() { _ = d.conn.Close() }() // nothing depends on how it ends
		err = d.bind()
	}
	if !impatient.Stop() {
		return fmt.Errorf("%s did not answer in time", address)
	}
	if err != nil {
		return err
	}
	return ask(&d)
}

// bind authenticates the connection as the search account.
func (d *directory) bind() error {
	err := d.conn.Bind(d.ClientID, d.password)
	if refusesPerson(err) {
		return errors.New("the directory does not accept the DN or the password of the search account")
	}
	return explainLDAP(err)
}

// dialDirectory connects to ldaps://host, or to ldap://host and then asks for TLS. Nothing is sent without it.
func (s *Service) dialDirectory(ctx context.Context, address string) (*ldap.Conn, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, errors.New("the address of the directory is not valid")
	}

	direct := u.Scheme == "ldaps"
	port := cmp.Or(u.Port(), map[bool]string{true: "636", false: "389"}[direct])
	raw, err := s.Web.Dial(ctx, net.JoinHostPort(u.Hostname(), port), direct)
	if err != nil {
		return nil, err
	}

	conn := ldap.NewConn(raw, direct)
	conn.SetTimeout(ldapPatience)
	conn.Start()

	if direct {
		return conn, nil
	}
	if err := conn.StartTLS(s.Web.TLS(u.Hostname())); err != nil {
		_ = conn.Close() // the error that counts is that of TLS
		return nil, fmt.Errorf("the StartTLS request to the directory failed: %w", explainLDAP(err))
	}
	return conn, nil
}
