//go:build clusters

package simulation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const (
	base      = "/api/v1"
	username  = "ada"
	tokenLife = time.Minute
	// clockSlack is how much later a token may expire. The clocks of the issuer and of the checker may each be two seconds off.
	clockSlack = 5 * time.Second
)

// ledger is what the cluster has confirmed.
type ledger struct {
	mu       sync.Mutex
	users    []string
	revoked  []deadCredential
	expiring []deadCredential
}

// credential presents a token or a password to a node.
type credential func(*machine) (accepted bool, err error)

func bearer(token string) credential {
	return func(m *machine) (bool, error) { return m.accepts(token) }
}

// deadCredential is one that no node may accept from some moment on, whatever its own clock shows.
type deadCredential struct {
	present credential
	what    string
	from    time.Time
}

func record[T any](l *ledger, list *[]T, entry T) {
	l.mu.Lock()
	defer l.mu.Unlock()
	*list = append(*list, entry)
}

// dead returns the credentials that were revoked last and those that expired last, at most count of each.
func (l *ledger) dead(count int) []deadCredential {
	l.mu.Lock()
	defer l.mu.Unlock()
	expired := slices.DeleteFunc(slices.Clone(l.expiring), func(d deadCredential) bool { return time.Now().Before(d.from) })
	slices.SortFunc(expired, func(a, b deadCredential) int { return a.from.Compare(b.from) })
	return slices.Concat(l.revoked[max(0, len(l.revoked)-count):], expired[max(0, len(expired)-count):])
}

func (w *world) newUsername(m *machine) string {
	return fmt.Sprintf("%s-%d", m.Name, w.lastUser.Add(1))
}

func (w *world) createUser(m *machine, name string, expires *time.Time) error {
	request := api.CreateUserRequest{
		Username:  name,
		Email:     name + "@example.org",
		Password:  testcluster.Password,
		ExpiresAt: expires,
	}

	err := w.writeDurably(request.Email, func() error { return m.operator.post(base+"/admin/users", "", request, nil) })
	if err == nil {
		record(&w.ledger, &w.ledger.users, name)
	}
	return err
}

func (m *machine) signIn() (token string, err error) {
	var out api.TokenResponse
	err = m.public.post(base+"/auth/token", "", api.TokenRequest{Username: username, Password: testcluster.Password}, &out)
	return out.AccessToken, err
}

func (m *machine) accepts(token string) (bool, error) {
	var out struct{ Active bool }
	err := m.operator.post(base+"/auth/introspect", "", api.IntrospectRequest{Token: token}, &out)
	return out.Active, err
}

// checkRefuses fails the test if the node accepts one of the credentials. It returns an error if the node doesn't answer.
func (w *world) checkRefuses(m *machine, dead ...deadCredential) error {
	var failed error
	for _, d := range dead {
		accepted, err := d.present(m)
		if accepted {
			w.errorf("%s accepts %s, %s too late", m.Name, d.what, time.Since(d.from))
		}
		failed = cmp.Or(failed, err) // one protocol may answer although another doesn't
	}
	return failed
}

// signInAndRevoke is what a node must be able to do to count as serving.
func (w *world) signInAndRevoke(m *machine) (deadCredential, error) {
	token, err := m.signIn()
	if err != nil {
		return deadCredential{}, err
	}
	if accepted, err := m.accepts(token); !accepted {
		return deadCredential{}, errors.Join(errors.New("a new token is not accepted"), err)
	}
	if err := m.public.post(base+"/auth/revoke", token, api.RevokeRequest{Token: token}, nil); err != nil {
		return deadCredential{}, err
	}
	return w.recordRevoked(bearer(token), "a token that was revoked on "+m.Name), nil
}

func (w *world) recordRevoked(c credential, what string) deadCredential {
	revoked := deadCredential{c, what, time.Now()}
	record(&w.ledger, &w.ledger.revoked, revoked)
	return revoked
}

func (w *world) checkAllRefuse(d deadCredential) {
	onEach(w.machines, func(m *machine) error { return w.checkRefuses(m, d) })
}

// work is one round of a user on one node. It may fail, but what it is told must be true.
func (w *world) work(m *machine, round int) error {
	if err := w.checkRefuses(m, w.ledger.dead(1)...); err != nil {
		return err
	}

	name := w.newUsername(m)
	switch round % 4 {
	case 0:
		token, err := m.signIn()
		if err == nil {
			record(&w.ledger, &w.ledger.expiring, deadCredential{bearer(token), "an expired token", time.Now().Add(tokenLife + clockSlack)})
		}
		return err
	case 1:
		return w.bindAndLetExpire(m, name)
	case 2:
		return w.bindAndLockDown(m, name)
	}

	revoked, err := w.signInAndRevoke(m)
	if err == nil {
		w.checkAllRefuse(revoked)
	}
	return err
}

// startUsers keeps a user at work on each node, including the sick ones.
func (w *world) startUsers() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var users sync.WaitGroup
	for i, m := range w.machines {
		users.Go(func() {
			for round := i; ctx.Err() == nil; round++ {
				if err := w.work(m, round); err != nil {
					w.note("  %s answers %v", m.Name, err)
				}
				time.Sleep(time.Duration(700*len(w.machines)+70*i) * time.Millisecond)
				time.Sleep(time.Until(time.Unix(w.closedUntil.Load(), 0)))
			}
		})
	}
	return func() { cancel(); users.Wait() }
}

// onEach calls fn for all machines at once, and returns the errors.
func onEach(machines []*machine, fn func(*machine) error) []error {
	errs := make([]error, len(machines))
	var all sync.WaitGroup
	for i, m := range machines {
		all.Go(func() {
			if err := fn(m); err != nil {
				errs[i] = fmt.Errorf("%s: %w", m.Name, err)
			}
		})
	}

	all.Wait()
	return slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}

// serving returns an error unless these machines are ready and serve. So many of them may fail.
func (w *world) serving(machines []*machine, spare int) error {
	errs := onEach(machines, func(m *machine) error {
		_, err := w.signInAndRevoke(m)
		return errors.Join(err, m.ready())
	})
	if len(errs) <= spare {
		return nil
	}
	return errors.Join(errs...)
}

// checkLedger checks a healthy node against everything that was ever confirmed.
func (w *world) checkLedger(m *machine) {
	for _, name := range w.ledger.users {
		if err := m.operator.get(base+"/admin/users/"+name, nil); err != nil {
			w.errorf("%s has lost a confirmed user: %v", m.Name, err)
		}
	}
	w.must(w.checkRefuses(m, w.ledger.dead(len(w.ledger.revoked)+len(w.ledger.expiring))...))
}
