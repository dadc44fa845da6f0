//go:build clusters

package admission_test

import (
	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

func registerForLDAP(c *api.CreateClientRequest) { c.SignIn, c.Protocol = api.SignIn{}, api.To("ldap") }

// ldapGranted tells whether an LDAP request was granted. Only a refusal counts as no.
func (v *visitor) ldapGranted(err error) bool {
	v.t.Helper()
	if err != nil && !ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials, ldap.LDAPResultInsufficientAccessRights) {
		v.t.Fatal(err)
	}
	return err == nil
}

func (v *visitor) ldapBind(app testldap.App, password string) func() bool {
	conn := testldap.Of(v.node()).Dial(v.t)
	return func() bool { return v.ldapGranted(conn.Bind(app.Person(v.name), password)) }
}

func (v *visitor) bindWithAccountPassword() func() bool {
	bind := v.ldapBind(testldap.App{Name: v.name}, testcluster.Password)
	if !bind() { // so that the password is remembered
		v.t.Fatal("the first bind is refused")
	}
	return bind
}

func (v *visitor) bindWithDevicePassword() func() bool {
	app := testldap.App{Name: v.name}
	return v.ldapBind(app, app.DevicePassword(v.t, v.operator, v.name))
}

// collectBinds gives the holder a device password, and connections that are bound with it and with the account password.
func (h *holder) collectBinds() {
	app := testldap.NewApp(h.t, h.operator, h.name+"-binds", api.ClientOptions{Passwords: api.To("alone")})
	device := app.DevicePassword(h.t, h.operator, h.name)
	for kind, password := range map[string]string{"device": device, "account": h.password} {
		conn := testldap.Of(h.node()).Bound(h.t, app.Person(h.name), password)
		h.has("LDAP connection by "+kind+" password", ldapBind, func() bool {
			_, err := conn.WhoAmI(nil)
			return h.ldapGranted(err)
		})
	}

	h.has("LDAP bind by device password", ldapBind, h.ldapBind(app, device))
}
