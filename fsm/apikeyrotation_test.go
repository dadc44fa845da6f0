package fsm

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func apiForKeyMakers(makers ...string) iam.Client {
	api := program(7, "payments")
	api.Protocol = iam.ProtocolAPI
	api.Audiences = []string{"https://payments.example"}
	api.Scopes = nil
	api.SelfServiceKeys = makers
	return api
}

func keyOfBob(n int, application string) *CreateAPIKey {
	key := iam.APIKey{ID: id('k', n), Owner: bob, ClientID: application, Name: "script", Digest: digest(100 + n)}
	return &CreateAPIKey{Key: key, Days: 2}
}

func successorOf(old, n int, grace time.Duration) *CreateAPIKey {
	cmd := keyOfBob(n, "")
	cmd.Replaces = id('k', old)
	cmd.GraceSeconds = int64(grace.Seconds())
	return cmd
}

func (m *machine) storedKey(n int) (k iam.APIKey, exists bool) {
	m.view(func(r *store.Reader) { k, exists = r.APIKey(id('k', n)) })
	return k, exists
}

func TestAPIChoosesWhoMakesItsKeys(t *testing.T) {
	for name, c := range map[string]struct {
		makers []string
		actor  string
		isMade bool
	}{
		"the owner, by default":        {nil, bob.String(), false},
		"the owner, as a person":       {[]string{iam.KeysByPeople}, bob.String(), true},
		"the owner, for organizations": {[]string{iam.KeysByOrganizations}, bob.String(), false},
		"an administrator":             {nil, ann.String(), true},
	} {
		t.Run(name, func(t *testing.T) {
			m := peopled(t)
			m.do(&Activate{Version: Version()})
			m.do(&CreateClient{Client: apiForKeyMakers(c.makers...)})

			refusal := m.ask(Origin{Actor: c.actor}, keyOfBob(1, "payments")).Refusal
			if (refusal == nil) != c.isMade {
				t.Fatalf("the refusal is %v", refusal)
			}

			unknown := m.ask(Origin{Actor: c.actor}, keyOfBob(2, "nothing")).Refusal
			if !c.isMade && refusal.Error() != unknown.Error() {
				t.Errorf("the refusal %v reveals the API, because an unknown one gets %v", refusal, unknown)
			}
		})
	}
}

func TestKeysFromBeforeTheChoiceKeepWorking(t *testing.T) {
	m := peopled(t)
	m.atVersion(OldestVersion)
	m.do(&CreateClient{Client: apiForKeyMakers()})
	m.doAs(bob.String(), keyOfBob(1, "payments"))

	m.do(&Activate{Version: Version()})
	m.view(func(r *store.Reader) {
		if working := access.WorkingAPIKeys(access.Moment{State: r, Now: m.now}, bob); len(working) != 1 {
			t.Errorf("%d keys work", len(working))
		}
	})

	rotation := successorOf(1, 2, time.Hour)
	rotation.Key.ClientID = "payments"
	if m.ask(Origin{Actor: bob.String()}, rotation).Refusal == nil {
		t.Error("the owner has rotated a key that they can't create")
	}
	m.doAs(bob.String(), &RevokeAPIKey{Owner: bob, ID: id('k', 1)})
}

func TestRotationEndsTheOldKey(t *testing.T) {
	for grace, left := range map[time.Duration]time.Duration{time.Hour: time.Hour, 72 * time.Hour: 48 * time.Hour, 0: 0} {
		m := peopled(t)
		m.do(&Activate{Version: Version()})
		m.do(keyOfBob(1, ""))

		rotation := successorOf(1, 2, grace)
		m.do(rotation)
		old, exists := m.storedKey(1)
		if exists != (left > 0) || (exists && old.ExpiresAt.Sub(m.now).Round(time.Minute) != left) {
			t.Errorf("with a grace period of %s, the old key is %+v", grace, old)
		}
		if last := m.lastAudit(); !Revokes(rotation) || !strings.Contains(last, "api_key.rotated") {
			t.Errorf("the rotation waits for all nodes: %t. The log has %q", Revokes(rotation), last)
		}
	}
}

func TestRotationRefusals(t *testing.T) {
	m := peopled(t)
	m.do(&Activate{Version: Version()})
	for n := 1; n <= iam.MaxAPIKeys; n++ {
		m.do(keyOfBob(n, ""))
	}

	foreign := successorOf(1, 50, time.Hour)
	foreign.Key.Owner = ann
	m.refuse(foreign, iam.NotFound)
	m.refuse(successorOf(49, 50, time.Hour), iam.NotFound)

	for n := 1; n <= iam.MaxAPIKeys; n++ {
		m.do(successorOf(n, iam.MaxAPIKeys+n, time.Hour))
	}
	m.refuse(successorOf(iam.MaxAPIKeys+1, 50, time.Hour), iam.Conflict)

	m.do(&RevokeAPIKey{Owner: bob, ID: id('k', 2)})
	m.refuse(successorOf(1, 50, time.Hour), iam.Conflict) // it has a successor
	m.do(successorOf(iam.MaxAPIKeys+1, 50, time.Hour))
}

func TestImportDoesNotLengthenARotatedKey(t *testing.T) {
	m := peopled(t)
	old := iam.APIKey{Service: true, ClientID: "app", CreatedAt: m.now, ExpiresAt: m.now.Add(time.Hour), Rotated: true}
	for end, want := range map[iam.Time]iam.Time{0: old.ExpiresAt, old.ExpiresAt + 1: old.ExpiresAt, m.now: m.now} {
		m.view(func(r *store.Reader) {
			row := iam.APIKey{Service: true, ClientID: "app", ExpiresAt: end}
			if merged := MergeImportedKey(r, old, row); merged.ExpiresAt != want || !merged.Rotated {
				t.Errorf("a row that ends at %d gives %+v", end, merged)
			}
		})
	}
}

// A service still uses its old key for a while after the rotation.
func TestRotatedServiceKeyLapsesOnlyIfItsSuccessorIsUnused(t *testing.T) {
	for _, isUsed := range []bool{true, false} {
		m := peopled(t)
		m.do(&Activate{Version: Version()})
		for _, cmd := range []*CreateAPIKey{keyOfBob(1, ""), successorOf(1, 2, time.Hour)} {
			cmd.Key.Owner, cmd.Key.Service = id('c', 1), true
			m.do(cmd)
		}

		m.wait(time.Minute)
		m.do(&RecordKeyUse{Uses: []Use{{ID: id('k', 1), Last: m.now}}})
		if isUsed {
			m.do(&RecordKeyUse{Uses: []Use{{ID: id('k', 2), Last: m.now}}})
		}

		old, _ := m.storedKey(1)
		m.view(func(r *store.Reader) {
			if access.ServiceKeyLapsed(access.Moment{State: r, Now: old.ExpiresAt}, old) == isUsed {
				t.Errorf("the key has lapsed: %t, although the successor is in use: %t", isUsed, isUsed)
			}
		})
	}
}
