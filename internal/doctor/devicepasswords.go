package doctor

import (
	"math"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const passwordAlone code = "password_alone"

var passwordAloneText = text{
	passwordAlone, warning, "%d LDAP or RADIUS {application lets|applications let} everybody sign in with only their account password.",
	"A stolen password is enough to sign in to these applications. Ask users who have a second factor to create device passwords. Then run the command below for each application. After that, the application refuses the account passwords of these users.",
	"keystone client update CLIENT_ID --passwords default", "guides/device-passwords.html",
}

func (e *examination) checkPasswordModes(r *store.Reader) {
	var waiving []string
	for _, c := range r.Clients(iam.ID{}, math.MaxInt32) {
		if c.Active && c.WaivesSecondFactor() {
			waiving = append(waiving, c.ClientID)
		}
	}
	e.reportEach(passwordAlone, iam.ScopeReadClients, waiving)
}
