package doctor

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const openedByHelpDesk code = "protected_opened_by_help_desk"

var openedByHelpDeskText = text{
	openedByHelpDesk, warning, "%d {user|users} whom the help desk may no longer manage {has|have} a password or passkey that was set through a link from the help desk.",
	"The help desk created the links before these accounts became too sensitive for it, for example by getting an administrative role. " +
		"Somebody at the help desk may have used a link to take over the account. Give each " +
		"user a new link yourself, and remove any passkeys that the user doesn't recognize.",
	"keystone user invite NAME", "guides/help-desk.html",
}

// checkOpenedByHelpDesk looks at the newest users, as checkUnverifiedAddresses does.
func (e *examination) checkOpenedByHelpDesk(r *store.Reader) {
	var names []string
	now := access.Moment{State: r, Now: iam.TimeOf(e.now), Version: access.Latest}.ForManyDecisions()
	r.WalkUsers(store.UsersByCreation, nil, true, maxAddressesChecked, func(at store.UserAt) bool {
		if u := at.User(); u.Active && access.OpenedByHelpDesk(now, u) {
			names = append(names, u.Username)
		}
		return true
	})
	e.reportEach(openedByHelpDesk, iam.ScopeReadUsers, names)
}
