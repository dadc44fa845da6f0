package view

import (
	"hash/maphash"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A cached answer has a stamp: the sum of the change counters that it depends on. A sum is enough, because the
// counters never decrease. Two rules keep answers from going stale:
//
//   - A reader takes the stamp before it reads the state, and a commit moves the counters after it has changed the state.
//   - A commit moves rights.general before any narrower counter. Otherwise an answer could get the new stamp, and still
//     be computed from an outdated cachedRole.

const (
	clientSlots = 1 << 12
	// anyClient is the client slot of an answer that may depend on any client or role.
	anyClient = 0
	// maxHolders bounds the search for the holders of a role or group, because the state machine waits for it.
	maxHolders = 20_000
)

// stamp changes with every change of a role, group or client, and of the people in a slot.
func (r *rights) stamp(slot uint32) uint64 { return r.general.Load() + uint64(r.people[slot].Load()) }

// personStamp changes with every change that affects the people in a slot, apart from changes of clients.
func (r *rights) personStamp(slot uint32) uint64 {
	return r.everybody.Load() + uint64(r.people[slot].Load())
}

// stampOf returns the stamp that a cache entry must have to be current.
func (r *rights) stampOf(t *remembered) uint64 {
	if t.clientSlot == anyClient {
		return r.stamp(t.slot)
	}

	stamp := r.personStamp(t.slot) + uint64(r.clients[t.clientSlot].Load())
	if t.cookie {
		stamp += r.allCookies.Load() + uint64(r.cookies[t.slot].Load())
	}
	return stamp
}

// clientSlotOf never returns anyClient.
func clientSlotOf(clientID string) uint16 {
	return uint16(1 + maphash.String(seed, clientID)%(clientSlots-1))
}

// clientSlotOfToken returns anyClient unless the token depends only on its person and its own client.
func clientSlotOfToken(c *token.Claims) uint16 {
	isExchanged := len(c.Sources) > 0
	mayNameAnySession := !c.Proven && !c.SessionID.IsZero() // which ends with the session's client, not the token's
	if c.Type == token.TypeService || isExchanged || mayNameAnySession {
		return anyClient
	}
	return clientSlotOf(c.ClientID)
}

func (r *rights) outdatePerson(id iam.ID) { r.people[r.slotOf(id)].Add(1) }

func (r *rights) outdateEverybody() {
	r.general.Add(1)
	r.everybody.Add(1)
}

func (r *rights) outdateClient(clientID string) {
	r.general.Add(1)
	r.clients[clientSlotOf(clientID)].Add(1)
}

// outdateAffectedPeople is the last step of a commit that has moved rights.general, or has changed the given groups of
// organizations.
func (r *rights) outdateAffectedPeople(changes []store.Change, groups []iam.ID) {
	var roles, providers []iam.ID
	for _, c := range changes {
		switch row := c.Row.(type) {
		case iam.User: // a command that changes a role or group need not raise the versions of the users that it writes
			r.outdatePerson(row.ID)
		case iam.Role:
			if c.HoldersOnly {
				roles = append(roles, row.ID)
			}
		case iam.Group:
			if c.HoldersOnly {
				groups = append(groups, row.ID)
			}
		case iam.Provider:
			if c.HoldersOnly {
				providers = append(providers, row.ID)
			}
		}
	}

	if len(roles)+len(groups)+len(providers) > 0 {
		r.outdateHolders(roles, groups, providers)
	}
}

// outdateHolders outdates the people who hold one of the roles or groups now, or depend on one of the providers. A
// person who has just lost one is outdated by the row that took it away.
func (r *rights) outdateHolders(roles, groups, providers []iam.ID) {
	var holders []iam.ID
	err := r.store.View(func(state *store.Reader) error {
		for _, role := range roles {
			holders = append(holders, state.HoldersOf(role, maxHolders-len(holders))...)
		}
		for _, group := range append(access.GroupsGiving(state, roles...), access.GroupsWithin(state, groups)...) {
			holders = append(holders, state.MembersOf(group, iam.ID{}, maxHolders-len(holders))...)
		}
		for _, provider := range providers {
			holders = append(holders, state.OwnedUsers(provider, iam.ID{}, maxHolders-len(holders))...)
			holders = append(holders, state.LinkedUsers(provider, iam.ID{}, maxHolders-len(holders))...)
		}
		return nil
	})
	if err != nil || len(holders) >= maxHolders {
		r.outdateEverybody()
		return
	}

	for _, id := range holders {
		r.outdatePerson(id)
	}
}
