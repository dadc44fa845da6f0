package access

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file answers who can use an application, for access explain and access report.

// ClientStanding is what the access rules say about a person at an application.
type ClientStanding struct {
	Subject           Subject
	Decision          Decision // for somebody who proves all that is asked of them
	Paths             []Path
	NeedsSecondFactor bool
	HasSecondFactor   bool
	APIKeys           int // that work, and are for this application
}

// StandingAtClient returns the standing of a person at an application.
func StandingAtClient(m Moment, u iam.User, client *iam.Client) ClientStanding {
	r := m.State
	subject := Resolve(r, u)
	has := HasSecondFactor(r, u.ID)
	needs := has || client.SecondFactor || client.Passwords == iam.PasswordsWithCode || NeedsSecondFactor(r, u)
	decision := AdmitWithStrongestLogin(m, u, client)
	if decision == Admitted && !MayUseName(r, u, u.Username, client, true) {
		decision = ReservedName
	}

	return ClientStanding{
		APIKeys:           CountWorkingAPIKeys(m, u.ID, client.ClientID),
		Subject:           subject,
		Paths:             subject.Paths(client),
		HasSecondFactor:   has,
		Decision:          decision,
		NeedsSecondFactor: needs && !client.WaivesSecondFactor() && !u.Robot,
	}
}

// CountWorkingAPIKeys counts the keys that a person has for a client, or that a service has for itself.
func CountWorkingAPIKeys(m Moment, owner iam.ID, clientID string) (count int) {
	for _, k := range WorkingAPIKeys(m, owner) {
		if k.ClientID == clientID {
			count++
		}
	}
	return count
}

// EnabledCallersOfAPI returns the clients that can get tokens for an API now, by client ID.
func EnabledCallersOfAPI(r *store.Reader, api *iam.Client) []iam.Client {
	callers := slices.DeleteFunc(CallersOfAPI(r, api), func(c iam.Client) bool { return !c.Active })
	slices.SortFunc(callers, func(a, b iam.Client) int { return strings.Compare(a.ClientID, b.ClientID) })
	return callers
}

// GetsPeoplesTokens tells whether a client has a grant type by which it acts for people.
func GetsPeoplesTokens(c iam.Client) bool {
	return len(iam.Without(c.GrantTypes(), []string{iam.GrantClientCredentials, iam.GrantRefreshToken})) > 0
}
