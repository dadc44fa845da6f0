//go:build clusters

package simulation

import (
	"context"
	"errors"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

// accountLife is short, so that accounts expire while a fault lasts.
const accountLife = 4 * time.Second

var wiki = testldap.App{Name: "wiki"}

func (m *machine) createWiki() error {
	request := api.CreateClientRequest{
		ClientID:      wiki.Name,
		Name:          wiki.Name,
		ClientOptions: api.ClientOptions{Protocol: api.To("ldap")},
	}
	return m.operator.post(base+"/admin/clients", "", request, nil)
}

// binds tells whether the node accepts the password over LDAP.
func (m *machine) binds(name, password string) (bool, error) {
	ctx, cancel := context.WithTimeout(context.Background(), clientTimeout)
	defer cancel()

	socket, err := m.dialLDAP(ctx, m.frontHost+ldapsPort)
	if err != nil {
		return false, err
	}

	conn := ldap.NewConn(socket, true)
	conn.SetTimeout(clientTimeout)
	conn.Start()
	defer conn.Close()

	err = conn.Bind(wiki.Person(name), password)
	if ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials) {
		return false, nil
	}
	return err == nil, err
}

// createLDAPUser creates a user with a device password that works. After its first use, a node checks such a password without the
// leader, so only the node's lease and clock keep it from accepting an outdated one.
func (w *world) createLDAPUser(m *machine, name string, expires *time.Time) (credential, error) {
	if err := w.createUser(m, name, expires); err != nil {
		return nil, err
	}

	var made struct{ Password string }
	request := api.DevicePasswordRequest{Name: "Laptop", ClientID: wiki.Name}
	if err := m.operator.post(base+"/admin/users/"+name+"/device-passwords", "", request, &made); err != nil {
		return nil, err
	}

	if accepted, err := m.binds(name, made.Password); !accepted {
		return nil, errors.Join(errors.New("a new device password is not accepted"), err)
	}
	return func(on *machine) (bool, error) { return on.binds(name, made.Password) }, nil
}

func (w *world) bindAndLetExpire(m *machine, name string) error {
	expires := time.Now().Add(accountLife)
	password, err := w.createLDAPUser(m, name, &expires)
	if err == nil {
		record(&w.ledger, &w.ledger.expiring, deadCredential{password, "the LDAP password of the expired user " + name, expires.Add(clockSlack)})
	}
	return err
}

func (w *world) bindAndLockDown(m *machine, name string) error {
	password, err := w.createLDAPUser(m, name, nil)
	if err != nil {
		return err
	}
	if err := m.operator.post(base+"/admin/users/"+name+"/lock-down", "", struct{}{}, nil); err != nil {
		return err
	}

	w.checkAllRefuse(w.recordRevoked(password, "the LDAP password of the locked-down user "+name))
	return nil
}
