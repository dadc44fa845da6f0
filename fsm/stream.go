package fsm

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutStream adds a stream, or replaces the stream with the same id. Invariant: unless Replay is set, a new stream
// begins with the events after its creation, and an existing stream keeps its cursor. Its value is the iam.Stream.
type PutStream struct {
	Stream    iam.Stream `cbor:"1,keyasint"`
	IfVersion uint64     `cbor:"2,keyasint,omitempty"` // as in UpdateUser
	// Replay sets the cursor to that of Stream, so that the entries after it are sent, or sent again.
	Replay bool `cbor:"3,keyasint,omitempty"`
	// Replaced are the SHA-256 digests of the secrets that a webhook gives up; see WasReplacedInWebhook.
	Replaced [][]byte `cbor:"195,keyasint,omitempty"`
}

func (c *PutStream) event() Event {
	if c.Replay {
		return Event{"stream.replayed", c.Stream.ID.String()}
	}
	return Event{"stream.saved", c.Stream.ID.String()}
}

// Validate implements Command.
func (c *PutStream) Validate() error {
	if c.Stream.ID.IsZero() || len(c.Stream.Secret) > 4<<10 || len(c.Stream.OldSecret) > 4<<10 {
		return iam.Errorf(iam.InternalError, "A webhook or other event receiver needs an id, and its encrypted secret must be at most 4 KiB.")
	}
	if len(c.Replaced) > iam.MaxOldSecrets+1 {
		return iam.Errorf(iam.InternalError, "A webhook can't replace more secrets than it can have.")
	}
	return c.Stream.Check()
}

func (c *PutStream) apply(tx *store.Tx, m Meta) (any, error) {
	s := c.Stream
	old, exists := tx.Stream(s.ID)
	if !exists && len(tx.Streams()) >= iam.MaxStreams {
		return nil, iam.Errorf(iam.Conflict, "There can be at most %d webhooks and other event receivers in total: delete one first.", iam.MaxStreams)
	}
	if err := unchanged(c.IfVersion, old.Version); err != nil {
		return nil, err
	}

	if s.Client != "" {
		if _, known := tx.ClientByClientID(s.Client); !known {
			return nil, noClient()
		}
		if other, has := StreamOf(&tx.Reader, s.Client); has && other.ID != s.ID {
			return nil, iam.Errorf(iam.Conflict, "This receiver already has a stream: change or delete the existing stream.")
		}
	}

	first, last := tx.AuditRange()
	s.CreatedAt, s.Version, s.Replayed, s.Pending = m.At, m.Index, old.Replayed, old.Pending
	s.Sites = c.siteCursors(tx, old)
	if exists {
		s.CreatedAt, s.Failing, s.Status, s.Verify = old.CreatedAt, old.Failing, old.Status, old.Verify
	}

	switch {
	case c.Replay:
		s.Cursor, s.Replayed, s.Pending = min(s.Cursor, last), m.Index, 0
	case exists:
		s.Cursor = old.Cursor
	default:
		s.Cursor = last
	}

	if s.State == iam.StreamOn { // removed audit entries cannot be sent
		s.Cursor = max(s.Cursor+1, first) - 1
	}

	s.OlderSecrets = olderSecretsOfStream(m, old, s)
	for _, digest := range c.Replaced {
		noteReplaced(tx, ownersOfWebhook(s), digest)
	}

	tx.PutStream(s)
	return s, nil
}

// olderSecretsOfStream returns the secrets that go on signing beside next.Secret and next.OldSecret.
func olderSecretsOfStream(m Meta, old, next iam.Stream) []iam.OldSecret {
	if bytes.Equal(old.OldSecret, next.OldSecret) {
		return old.OlderSecrets
	}
	if inGrace := iam.MakeRoomInGrace(old.OldSecrets(), m.At); len(inGrace) > 0 && !m.Version.Predates(iam.GracePeriodsOverlap) {
		return inGrace
	}
	return nil
}

// StreamOf returns the stream through which a client receives shared signals.
func StreamOf(r *store.Reader, client string) (iam.Stream, bool) {
	for _, s := range r.Streams() {
		if client != "" && s.Client == client {
			return s, true
		}
	}
	return iam.Stream{}, false
}

// MoveStream records a stream's progress, and whether its receiver responds. Invariant: it never undoes a replay. It writes no audit entry,
// because each delivery would then cause another.
type MoveStream struct {
	ID       iam.ID   `cbor:"1,keyasint"`
	Replayed uint64   `cbor:"2,keyasint,omitempty"` // as the leader knows it
	Cursor   uint64   `cbor:"3,keyasint"`
	Failing  iam.Time `cbor:"4,keyasint,omitempty"`
	Status   int      `cbor:"5,keyasint,omitempty"`

	Verify   *iam.Verification `cbor:"6,keyasint,omitempty"` // requested by the receiver; the latest one counts
	Verified iam.ID            `cbor:"7,keyasint,omitzero"`  // the verification that was delivered

	Pending uint64 `cbor:"170,keyasint,omitempty"` // see iam.Stream

	// Sites are those of iam.Stream.Sites that have moved. It is a pointer so that the command stays comparable.
	Sites *[]iam.SiteCursor `cbor:"470,keyasint,omitzero"`
}

func (*MoveStream) event() Event { return Event{} }

// Validate implements Command.
func (c *MoveStream) Validate() error {
	if c.Verify != nil && len(c.Verify.State) > 1000 {
		return iam.Invalid("state", "must be at most 1000 bytes long")
	}
	if c.Sites != nil && len(*c.Sites) > MaxSiteCursors {
		return iam.Errorf(iam.InternalError, "Keystone tried to save its progress in delivering events for more than %d sites at once.", MaxSiteCursors)
	}
	return nil
}

func (c *MoveStream) apply(tx *store.Tx, _ Meta) (any, error) {
	s, ok := tx.Stream(c.ID)
	if !ok {
		return nil, noStream()
	}
	if s.Replayed != c.Replayed {
		return nil, iam.Errorf(iam.PreconditionFailed, "Somebody has just asked Keystone to send earlier events to this receiver again. Delivery continues from the event that they chose.")
	}

	_, last := tx.AuditRange()
	s.Cursor, s.Failing, s.Status = min(max(s.Cursor, c.Cursor), last), c.Failing, c.Status
	s.Pending = c.Pending
	if c.Sites != nil {
		s.Sites = advanceSiteCursors(tx, s.Sites, *c.Sites)
	}
	if c.Verify != nil {
		s.Verify = c.Verify
	}
	if s.Verify != nil && s.Verify.ID == c.Verified {
		s.Verify = nil
	}

	tx.PutStream(s)
	return nil, nil
}

// DeleteStream removes a stream. Its receiver gets nothing more.
type DeleteStream struct {
	ID iam.ID `cbor:"1,keyasint"`
}

func (c *DeleteStream) event() Event { return Event{"stream.deleted", c.ID.String()} }

// Validate implements Command.
func (c *DeleteStream) Validate() error { return nil }

func (c *DeleteStream) apply(tx *store.Tx, _ Meta) (any, error) {
	if _, ok := tx.Stream(c.ID); !ok {
		return nil, noStream()
	}
	tx.DeleteStream(c.ID)
	return nil, nil
}

func noStream() *iam.Error { return iam.NoSuch("stream") }

// stopLaggingStreams stops the streams that have not yet sent all audit entries up to the removed one.
func stopLaggingStreams(tx *store.Tx, m Meta, removed uint64) {
	for _, s := range tx.Streams() {
		if s.State != iam.StreamBehind && s.Cursor < removed {
			s.State, s.Version = iam.StreamBehind, m.Index
			tx.PutStream(s)
		}
	}
}

// MaxSiteCursors bounds the sites of one MoveStream.
const MaxSiteCursors = 100

// siteCursors returns a stream's positions in the sites' audit logs after a PutStream. A new syslog stream skips the entries that sites
// have already reported. A replay of the whole log includes them.
func (c *PutStream) siteCursors(tx *store.Tx, old iam.Stream) (cursors []iam.SiteCursor) {
	switch {
	case !c.Stream.IsSyslog(), c.Replay && c.Stream.Cursor == 0:
		return nil
	case old.IsSyslog():
		return old.Sites
	}

	tx.EachSite(func(site iam.Site, status iam.SiteStatus) {
		cursors = append(cursors, iam.SiteCursor{Site: site.ID, Count: status.Log.Count})
	})
	return cursors
}

// advanceSiteCursors never moves a cursor back, or beyond what its site has reported.
func advanceSiteCursors(tx *store.Tx, cursors, moved []iam.SiteCursor) []iam.SiteCursor {
	for _, to := range moved {
		to.Count = min(to.Count, tx.SiteStatus(to.Site).Log.Count)
		switch i := slices.IndexFunc(cursors, func(c iam.SiteCursor) bool { return c.Site == to.Site }); {
		case i >= 0:
			cursors[i].Count = max(cursors[i].Count, to.Count)
		case to.Count > 0:
			cursors = append(cursors, to)
		}
	}
	return cursors
}
