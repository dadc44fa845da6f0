package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// maxRemembered limits the applications that a browser session remembers. Older applications are notified of its end only if they still
// have a session.
const maxRemembered = 50

// remember adds an application to those that are told when the browser session ends. Their sessions at Keystone are not enough
// to go by: an application that never refreshes its tokens loses its session, and keeps the person signed in by itself.
func remember(b iam.Browser, client iam.ID) iam.Browser {
	if !slices.Contains(b.Clients, client) {
		b.Clients = append(b.Clients[max(0, len(b.Clients)+1-maxRemembered):], client)
	}
	return b
}

// notify queues a logout notice for the session's client, if the client wants one (OpenID Connect Back-Channel Logout 1.0 §2.5).
func notify(tx *store.Tx, m Meta, s iam.Session) {
	if s.Browser.IsZero() {
		return
	}
	if client, ok := tx.LogoutRecipientOf(s); ok {
		notifyClient(tx, m, s, client)
	}
}

// notifyAll does the same for every application that the person has signed in to from a browser.
func notifyAll(tx *store.Tx, m Meta, b iam.Browser) {
	for _, id := range b.Clients {
		if client, ok := tx.LogoutRecipient(id); ok {
			notifyClient(tx, m, iam.Session{UserID: b.UserID, ClientID: client.ClientID, Browser: b.ID}, client)
		}
	}
}

func notifyClient(tx *store.Tx, m Meta, s iam.Session, client iam.Client) {
	if client.BackchannelURI == "" || (m.Version >= 5 && iam.IsSiteAddress(client.BackchannelURI)) {
		return
	}
	n := iam.LogoutNotice{Client: client.ID, SID: s.SID(), User: s.UserID, Since: m.At, Next: m.At}
	if same, _ := tx.LogoutNotice(n.Key()); same != n { // several sessions may belong to one login
		tx.PutLogoutNotice(n)
	}
}

// MaxNotices bounds the notices that one SettleNotices is about.
const MaxNotices = 500

// SettleNotices records the delivery results of logout notices. Delivered and abandoned notices are deleted; the rest are retried later.
type SettleNotices struct {
	Done  []iam.LogoutNotice `cbor:"1,keyasint,omitempty"`
	Later []iam.LogoutNotice `cbor:"2,keyasint,omitempty"` // with the next time and the number of tries
}

// Kind implements Command.
func (*SettleNotices) Kind() Kind { return kindSettleNotices }

// Revokes implements Command.
func (*SettleNotices) Revokes() bool { return false }

func (*SettleNotices) event() Event { return Event{} }

// Validate implements Command.
func (c *SettleNotices) Validate() error {
	if len(c.Done)+len(c.Later) > MaxNotices {
		return iam.Errorf(iam.InternalError, "Keystone can save the delivery results of at most %d logout tokens at a time.", MaxNotices)
	}
	return nil
}

// apply passes over notices that are newer than the ones that were sent: their login ended again meanwhile.
func (c *SettleNotices) apply(tx *store.Tx, _ Meta) (any, error) {
	same := func(n iam.LogoutNotice) bool {
		is, ok := tx.LogoutNotice(n.Key())
		return ok && is.Since == n.Since
	}
	for _, n := range c.Done {
		if same(n) {
			tx.DeleteLogoutNotice(n.Key())
		}
	}
	for _, n := range c.Later {
		if same(n) {
			tx.PutLogoutNotice(n)
		}
	}
	return nil, nil
}
