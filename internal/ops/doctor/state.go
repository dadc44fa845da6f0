package doctor

import (
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// maxAdministrators limits how many holders of each administrative role are checked.
const maxAdministrators = 1000

// adaptSecondFactorAdvice leaves out the steps that were already taken for the administrators who have no second factor.
func (e *examination) adaptSecondFactorAdvice(r *store.Reader, requiredForAll bool) {
	f, found := e.found[adminWithoutFactor]
	if !found {
		return
	}

	if requiredForAll {
		f.Remedy, f.Command = "These administrators are required to use a second factor, but don't have one yet. Ask them to sign in and set up a passkey or an authenticator app.", ""
	} else if role, _ := r.RoleByName(iam.RoleAdmin); role.SecondFactor {
		f.Command = "keystone role update ROLE --second-factor"
	}

	e.found[adminWithoutFactor] = f
}

func (e *examination) checkPeople(r *store.Reader) {
	admins := administrators(r)
	var weak []string
	active, factorIsRequired := 0, true
	for _, u := range admins {
		if !access.HasAccess(r, u, iam.TimeOf(e.now)) {
			continue
		}

		active++

		// A user with neither a password nor a directory signs in at a provider, whose factors Keystone does not see.
		if !access.HasSecondFactor(r, u.ID) && (!iam.Unusable(u.PasswordHash) || access.OwnerOf(r, u).IsDirectory()) {
			weak = append(weak, u.Username)
			factorIsRequired = factorIsRequired && access.NeedsSecondFactor(r, u)
		}
	}

	e.reportEach(adminWithoutFactor, iam.ScopeReadUsers, weak)
	e.adaptSecondFactorAdvice(r, factorIsRequired)
	e.checkUnsentEmails(r)
	e.checkUnverifiedAddresses(r)
	e.checkOpenedByHelpDesk(r)
	e.checkRADIUSAdministrators(r)
	e.checkLastAdministrator(r, admins)
	e.checkOwners(r)
	e.checkMembershipLimits(r)
	e.checkAccountsLeftOutside(r)

	if active == 0 {
		e.report(noAdmin)
	}
	if r.PeopleCount() <= len(admins) && r.ProviderCount() == 0 {
		e.report(noPeople)
	}

	role, _ := r.RoleByName(e.settings.DefaultRole)
	switch {
	case e.settings.Registration == iam.RegistrationOff:
	case administers(r, role):
		e.report(registrationIsAdmin)
	default:
		e.report(registrationOpen)
	}
}

// administers tells whether a role lets its holders change something in Keystone. Scopes of applications, such as admin:shop, do not.
func administers(r *store.Reader, role iam.Role) bool {
	return slices.ContainsFunc(r.ScopeNames(role.Scopes), iam.Administered)
}

func administrators(r *store.Reader) map[iam.ID]iam.User {
	found := r.Superusers(maxAdministrators)
	for _, role := range r.Roles(iam.ID{}, math.MaxInt32) {
		if administers(r, role) {
			found = append(found, r.UsersWithRole(role.ID, maxAdministrators)...)
			for id := range access.PeopleIn(r, access.GroupsGiving(r, role.ID), maxAdministrators) {
				u, _ := r.User(id)
				found = append(found, u)
			}
		}
	}

	admins := map[iam.ID]iam.User{}
	for _, u := range found {
		if !u.Robot {
			admins[u.ID] = u
		}
	}
	return admins
}

func (e *examination) checkClients(r *store.Reader) {
	if len(r.Clients(iam.ID{}, 1)) == 0 {
		e.report(noApplication)
	}
}

func (e *examination) checkWebhooks(r *store.Reader) {
	var failing []string
	for _, s := range r.Streams() {
		if s.Kind == iam.StreamWebhook && (s.State == iam.StreamBehind || s.IsPausedByReceiver() || (s.State == iam.StreamOn && s.Failing != 0)) {
			failing = append(failing, s.ID.String()) // its URL may contain a token
		}
	}
	e.reportEach(webhookFailing, iam.ScopeReadCluster, failing)
}
