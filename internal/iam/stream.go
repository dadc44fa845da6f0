package iam

import (
	"slices"
	"strings"
	"time"
)

// Stream sends entries of the audit log to a receiver, in their order.
type Stream struct {
	ID    ID         `cbor:"1,keyasint"`
	Kind  StreamKind `cbor:"2,keyasint"`
	Title string     `cbor:"3,keyasint,omitempty"` // a description for people
	URL   string     `cbor:"4,keyasint,omitempty"`
	// Events are the event types to send: exact types, or prefixes that end with a star, such as user.*. An empty list
	// means all types.
	Events []string `cbor:"5,keyasint,omitempty"`

	// Secret signs the requests, and is sealed under the data key "streams". OldSecret signs them too until OldUntil.
	Secret    []byte `cbor:"6,keyasint,omitempty"`
	OldSecret []byte `cbor:"7,keyasint,omitempty"`
	OldUntil  Time   `cbor:"8,keyasint,omitempty"`
	// OlderSecrets still signed requests at the last rotation.
	OlderSecrets []OldSecret `cbor:"195,keyasint,omitempty"`

	Cursor  uint64      `cbor:"9,keyasint"` // sequence number of the last processed entry
	State   StreamState `cbor:"10,keyasint,omitempty"`
	Failing Time        `cbor:"11,keyasint,omitempty"` // since when the receiver has been failing; 0: it is not failing
	Status  int         `cbor:"12,keyasint,omitempty"` // HTTP status of the last answer that was not usable; 0: there was none

	CreatedAt Time   `cbor:"13,keyasint"`
	Version   uint64 `cbor:"14,keyasint"`           // log index of the last change, not counting the cursor's progress
	Replayed  uint64 `cbor:"15,keyasint,omitempty"` // log index at which somebody set the cursor

	// Pending is the last entry of a failed request. The next leader sends the same request, under the same id.
	Pending uint64 `cbor:"170,keyasint,omitempty"`

	// Sites says how far a stream that IsSyslog has come in the audit logs of sites. A site that is missing is at its beginning.
	Sites []SiteCursor `cbor:"470,keyasint,omitempty"`

	// These fields are only for receivers of Shared Signals.
	Client   string        `cbor:"16,keyasint,omitempty"` // the client_id of the receiver
	Excluded []ID          `cbor:"17,keyasint,omitempty"` // users about whom it wants no events
	Verify   *Verification `cbor:"18,keyasint,omitempty"` // the verification event that it waits for
}

// Revision is the id and the version of the row.
func (s Stream) Revision() (ID, uint64) { return s.ID, s.Version }

// Verification is an event by which a receiver finds out whether its stream works (SSF 1.0 §8.1.4).
type Verification struct {
	ID    ID     `cbor:"1,keyasint"`
	State string `cbor:"2,keyasint,omitempty"` // a value that the receiver wants to get back
	At    Time   `cbor:"3,keyasint"`
}

// StreamKind is the way in which a stream delivers events.
type StreamKind string

// The kinds of streams.
const (
	StreamWebhook StreamKind = "webhook" // JSON that is signed with a shared secret
	StreamPush    StreamKind = "push"    // security event tokens (RFC 8935)
	StreamPoll    StreamKind = "poll"    // security event tokens that the receiver fetches (RFC 8936)
)

// StreamState says why a stream sends nothing.
type StreamState string

// The states of streams.
const (
	StreamOn     StreamState = ""
	StreamPaused StreamState = "paused" // paused on request
	StreamOff    StreamState = "off"    // the receiver wants nothing, now or later
	StreamBehind StreamState = "behind" // entries that it had not sent were removed from the audit log
)

const (
	// MaxStreams bounds the streams of a cluster.
	MaxStreams = 100
	// StreamPatience is how long the audit log keeps entries that a stream has not sent yet.
	StreamPatience = 7 * 24 * time.Hour
	// DataKeyStreams seals the secrets of streams.
	DataKeyStreams = "streams"

	// MaxExcluded bounds Stream.Excluded.
	MaxExcluded = 500

	maxStreamEvents = 50
)

// Check says what is wrong with the stream.
func (s Stream) Check() error {
	signals := s.Kind == StreamPush || s.Kind == StreamPoll
	problem := redirectProblem(s.URL)
	switch {
	case s.Kind == StreamPoll && s.URL == "":
		problem = ""
	case s.IsSyslog():
		problem = syslogProblem(s.URL)
	case problem == "" && !strings.HasPrefix(s.URL, "http"):
		problem = "must begin with https://"
	}

	known := isEventFilter
	if signals {
		known = func(e string) bool { return len(e) <= 200 }
	}

	for _, err := range []error{
		when(s.Kind != StreamWebhook && !signals, "kind", "must be \"webhook\", \"push\" or \"poll\""),
		CheckText("title", s.Title, 100),
		when(problem != "", "url", "%s", problem),
		when(len(s.URL) > 2000, "url", "must be at most 2000 characters long"),
		when(len(s.Events) > maxStreamEvents, "events", "must list at most %d event types", maxStreamEvents),
		when(slices.ContainsFunc(s.Events, func(e string) bool { return !known(e) }), "events", "must be event types such as user.created, or prefixes that end with *, such as user.*"),
		when(!slices.Contains([]StreamState{StreamOn, StreamPaused, StreamOff, StreamBehind}, s.State), "state", "is not known"),
		when(signals && s.Client == "", "client", "must be set to the client_id of the application that receives the Shared Signals events"),
		when(!signals && s.Client != "", "client", "must be empty for a webhook. This field is only for receivers of Shared Signals events"),
		when(len(s.Excluded) > MaxExcluded, "subject", "can't be removed. A stream must remember each removed subject, and this stream has reached the limit of %d", MaxExcluded),
	} {
		if err != nil {
			return err
		}
	}
	return nil
}

func isEventFilter(s string) bool {
	s, _ = strings.CutSuffix(s, "*")
	return len(s) > 0 && len(s) <= 64 && !strings.ContainsFunc(s, func(r rune) bool { return r != '.' && r != '_' && (r < 'a' || r > 'z') })
}

// IsPausedByReceiver reports whether a webhook's receiver has stopped it by answering with status 410 (Gone).
func (s Stream) IsPausedByReceiver() bool {
	const statusGone = 410
	return s.Kind == StreamWebhook && s.State == StreamPaused && s.Status == statusGone
}
