package fsm

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func beforeSecretsWereRemembered(t *testing.T) *machine {
	t.Helper()
	m := peopled(t)
	m.atVersion(10)
	return m
}

// wantSecrets compares the secrets that the client app accepts, by their numbers.
func (m *machine) wantSecrets(want ...int) {
	m.Helper()
	c := m.client()
	valid := [][]byte{currentSecret(c)}
	for _, s := range iam.StillInGrace(c.OldSecrets(), m.now) {
		valid = append(valid, oldSecret(s))
	}

	var got []int
	for n := range 20 {
		if containsDigest(valid, digest(n)) {
			got = append(got, n)
		}
	}
	if !slices.Equal(got, want) {
		m.Fatalf("the secrets %v work, want %v", got, want)
	}
}

func (m *machine) rotateTo(n int, grace time.Duration) {
	m.Helper()
	m.do(&RotateSecret{ID: id('c', 1), Digest: digest(n), Grace: int64(grace.Seconds())})
}

func TestEachReplacedSecretWorksUntilItsTime(t *testing.T) {
	m := peopled(t)
	m.rotateTo(1, 3*time.Hour)
	m.rotateTo(2, time.Hour)
	m.rotateTo(3, 2*time.Hour)
	m.editApp(func(c *iam.Client) { c.Name, c.OlderSecrets = "Other", nil })
	m.wantSecrets(0, 1, 2, 3)

	m.wait(90 * time.Minute)
	m.wantSecrets(0, 2, 3)
	m.wait(time.Hour)
	m.wantSecrets(0, 3)
	m.wait(time.Hour)
	m.wantSecrets(3)
	m.check()
}

func TestTheSecretThatExpiresFirstMakesRoom(t *testing.T) {
	m := peopled(t)
	for i, hours := range []time.Duration{9, 9, 1, 9, 9} {
		m.rotateTo(i+1, hours*time.Hour)
	}
	m.wantSecrets(0, 1, 2, 3, 4, 5)

	before := m.client()
	m.rotateTo(6, time.Minute)
	m.wantSecrets(0, 1, 3, 4, 5, 6)
	if current, older := EndedSecrets(before, m.client()); current || len(older) != 1 {
		t.Errorf("reported as ended: %v, %v", current, older)
	}
}

func TestWhatEndsAllReplacedSecrets(t *testing.T) {
	app := id('c', 1)
	enable := func(c *iam.Client) { c.Active = true }
	for name, end := range map[string]func(*machine){
		"no grace period": func(m *machine) { m.rotateTo(9, 0) },
		"a lock-down and a rotation": func(m *machine) {
			m.do(&LockDownClient{ID: app})
			m.rotateTo(9, time.Hour)
			m.editApp(enable)
		},
		"a lock-down that is lifted": func(m *machine) {
			m.do(&LockDownClient{ID: app})
			m.editApp(enable)
			m.wantSecrets()
			m.rotateTo(9, time.Hour)
		},
		"a certificate": func(m *machine) {
			m.editApp(func(c *iam.Client) { c.CertName = "DNS:app.example" })
			m.editApp(func(c *iam.Client) { c.CertName = "" })
			m.rotateTo(9, time.Hour)
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := peopled(t)
			for n := 1; n <= 3; n++ {
				m.rotateTo(n, time.Hour)
			}
			end(m)
			m.wantSecrets(9)
		})
	}
}

func TestAReplacedSecretNeverReturns(t *testing.T) {
	m, app := peopled(t), id('c', 1)
	const last = maxReplacedSecrets + 2
	for n := 1; n < last; n++ {
		m.rotateTo(n, 0)
	}
	m.rotateTo(last, time.Hour)

	for n := range last {
		m.refuse(&RotateSecret{ID: app, Digest: digest(n)}, iam.ValidationError)
	}
	m.rotateTo(last, 0) // which only ends the grace period
	m.wantSecrets(last)

	m.do(&DeleteClient{ID: app})
	again := program(2, "app")
	m.refuse(&CreateClient{Client: again}, iam.ValidationError)
	again.SecretDigest = digest(last)
	m.do(&CreateClient{Client: again})
	m.refuse(&RotateSecret{ID: again.ID, Digest: digest(1)}, iam.ValidationError)

	m.do(&CreateClient{Client: program(3, "other")}) // clients may share a secret
	m.check()
}

func TestASecretReplacedBeforeTheUpgradeNeverReturns(t *testing.T) {
	m, app := beforeSecretsWereRemembered(t), id('c', 1)
	m.rotateTo(1, time.Hour)
	m.rotateTo(2, time.Hour)
	m.wantSecrets(1, 2)

	m.do(&Activate{Version: OldestVersion})
	m.refuse(&RotateSecret{ID: app, Digest: digest(0)}, iam.ValidationError)
	m.do(&DeleteClient{ID: app})
	m.refuse(&CreateClient{Client: program(2, "app")}, iam.ValidationError)
}

func TestAnImportBringsNoReplacedSecret(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	row := func(client, secret int) ImportedClient {
		c := program(client, "shop")
		c.SecretDigest = nil
		c.SecretHash = "$pbkdf2-sha256$i=1000$c2FsdHNhbHRzYWx0c2FsdA$" + strings.Repeat(string(rune('B'+secret)), 42) + "A"
		return ImportedClient{Client: c, Hash: digest(secret)}
	}
	bring := func(row ImportedClient) (notes string, here iam.Client) {
		notes, _ = s.bring(ImportBatch{Clients: []ImportedClient{row}})
		return notes, stored(m, (*store.Reader).Client, row.Client.ID)
	}

	bring(row(5, 1))
	bring(row(5, 2))
	for range 2 {
		notes, here := bring(row(5, 1))
		if currentSecret(here) != nil || !strings.Contains(notes, "!1; client refused client_secret_hash") {
			t.Errorf("after the source has gone back to a replaced secret: %s", notes)
		}
	}

	inGrace := row(5, 3)
	inGrace.Client.PreviousHash = row(5, 1).Client.SecretHash
	inGrace.Client.PreviousUntil = m.now.Add(time.Hour)
	notes, here := bring(inGrace)
	if here.SecretHash != inGrace.Client.SecretHash || here.PreviousHash != "" {
		t.Errorf("the secret returns as the previous one: %s", notes)
	}

	rotated := row(5, 4)
	rotated.Client.PreviousHash = inGrace.Client.SecretHash
	rotated.Client.PreviousUntil = m.now.Add(time.Hour)
	if notes, here = bring(rotated); here.PreviousHash != inGrace.Client.SecretHash {
		t.Errorf("the source's rotation has no grace period: %s", notes)
	}

	if notes, here = bring(row(5, 3)); here.SecretHash == inGrace.Client.SecretHash {
		t.Errorf("the secret in its grace period is the current one again: %s", notes)
	}

	m.do(&RotateSecret{ID: here.ID, Digest: digest(7)})
	m.do(&DeleteClient{ID: here.ID})
	if notes, here = bring(row(6, 4)); currentSecret(here) != nil {
		t.Errorf("a new client has the secret that was replaced here: %s", notes)
	}
	m.check()
}

func TestANewSecretEndsTheRefusalOfAReplacedOne(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	rows := func(letter string) ImportBatch {
		hash := "$pbkdf2-sha256$i=1000$c2FsdHNhbHRzYWx0c2FsdA$" + strings.Repeat(letter, 42) + "A"
		return ImportBatch{Clients: []ImportedClient{tool(5, "shop", hash)}}
	}

	for _, letter := range []string{"B", "C", "B"} {
		s.bring(rows(letter))
	}

	m.do(&RotateSecret{ID: id('c', 5), Digest: digest(7)})
	if notes, out := s.bring(rows("B")); out.Refused != 0 {
		t.Errorf("after a rotation in Keystone: %s", notes)
	}
	if here := stored(m, (*store.Reader).Client, id('c', 5)); !hasSecret(here, digest(7)) {
		t.Error("the new secret is gone")
	}
}

func TestEachReplacedKeyOfAWebhookSigns(t *testing.T) {
	m := peopled(t)
	s := hook(1)
	for n := range 4 {
		s.OlderSecrets = nil
		s.OldSecret = s.Secret
		s.OldUntil = m.now.Add(time.Hour)
		s.Secret = digest(n)
		m.do(&PutStream{Stream: s})
	}
	s.Title = "Other"
	s = decoded[iam.Stream](m, m.do(&PutStream{Stream: s}))

	old := s.OldSecrets()
	if len(old) != 3 || !bytes.Equal(old[2].Sealed, digest(0)) {
		t.Errorf("the old keys are %v", old)
	}
}
