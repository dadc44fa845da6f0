package access

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Remedy tells administrators how to let in a user who was refused. It returns "" for a user who is admitted. It names
// missing roles and groups even if the refusal had another reason.
func (d Decision) Remedy(r *store.Reader, u iam.User, client *iam.Client) string {
	remedy := d.word(Moment{State: r, Now: r.Now()}, u, client).NextStep
	if isAssigned(r, u, client) {
		return remedy
	}

	opening := " To let the person in, "
	if remedy != "" { // the missing role or group is a second obstacle
		opening += "you must also "
	}
	if !client.Restricted() {
		return strings.TrimSpace(remedy + describeLapsedMembership(r, u, client) + opening + waysInForOutsider(u, client))
	}
	if u.Fed && !client.Fed {
		return strings.TrimSpace(remedy + opening + "change the application to allow a role or group that they already have.")
	}

	remedy += describeLapsedMembership(r, u, client)
	var ways []string
	if names := GroupNames(r, client.NamedGroups()); len(names) > 0 {
		ways = append(ways, "add them to the group "+strings.Join(names, " or "))
	}
	if names := RoleNames(r, client.NamedRoles()); len(names) > 0 {
		ways = append(ways, "give them the role "+strings.Join(names, " or "))
	}

	where := ""
	if u.Fed {
		where = " at the main cluster"
	}
	return strings.TrimSpace(remedy + opening + strings.Join(ways, ", or ") + where + ".")
}

// waysInForOutsider completes "To let the person in," for a client that is not limited.
func waysInForOutsider(u iam.User, client *iam.Client) string {
	where := func(fed bool) string {
		if fed {
			return " at the main cluster"
		}
		return ""
	}

	return "admit one of their groups or roles: run keystone client update with --add-admit" + where(client.Fed) +
		". If the person should have every application that is not limited, " +
		"run keystone user update with --outsider=false" + where(u.Fed) + "."
}

// describeLapsedMembership describes a membership that would open the client if it still counted. It returns "" if
// there is none.
func describeLapsedMembership(r *store.Reader, u iam.User, client *iam.Client) string {
	for _, id := range slices.Concat(u.Roles, u.Groups) {
		terms := TermsOf(r, u, id)
		state := StateOfMembership(r, u.ID, terms)
		if state == MembershipActive {
			continue
		}

		one := ResolveGiven(r, u.WithoutMemberships(func(other iam.ID) bool { return other != id }))
		if !one.Opens(client) {
			continue
		}

		name := quoted(strings.Join(append(RoleNames(r, []iam.ID{id}), GroupNames(r, []iam.ID{id})...), ""))
		switch p, _ := r.Provider(terms.Provider); state {
		case MembershipEnded:
			return " The person's membership of " + name + " has ended."
		case MembershipProviderDisabled:
			return " The person was a member of " + name + " through the identity provider " + quoted(p.Name) + ", but that provider is disabled."
		default:
			return " The person was a member of " + name + " through an identity provider, but that provider is no longer linked to their account."
		}
	}
	return ""
}
