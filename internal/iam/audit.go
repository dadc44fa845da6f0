package iam

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"strings"
	"time"
)

// AuditEntry is one line of the audit log: who did what to whom, and how it ended. Each carries the
// hash of the one before, so that none can be changed, removed or put in between without a trace.
type AuditEntry struct {
	Sequence  uint64 `cbor:"1,keyasint"`
	At        Time   `cbor:"2,keyasint"`
	Type      string `cbor:"3,keyasint"` // such as user.created
	Actor     string `cbor:"4,keyasint,omitempty"`
	Target    string `cbor:"5,keyasint,omitempty"`
	Result    string `cbor:"6,keyasint"`           // AuditSuccess or AuditRefused
	Reason    string `cbor:"7,keyasint,omitempty"` // the code of a refusal; of a success what was given (+) and taken (-)
	IP        string `cbor:"8,keyasint,omitempty"`
	UserAgent string `cbor:"9,keyasint,omitempty"`
	RequestID string `cbor:"10,keyasint,omitempty"`
	// Count is how many refusals that were alike the entry stands for; 0 = itself alone. The address of
	// the client, the request and the time are those of the first.
	Count    uint64     `cbor:"11,keyasint,omitempty"`
	Previous AuditHash  `cbor:"12,keyasint,omitzero"`  // the Hash of the entry before
	Hash     AuditHash  `cbor:"13,keyasint,omitzero"`  // what Sum returns
	Session  ID         `cbor:"14,keyasint,omitzero"`  // that began, went on or ended
	Notes    AuditNotes `cbor:"15,keyasint,omitzero"`  // from command version 4 on
	NotesSum uint32     `cbor:"16,keyasint,omitempty"` // a checksum of the Notes, which shows damage but not forgery
}

// AuditNotes help administrators to read an entry. Sum leaves them out, so that programs which verify exports keep working.
type AuditNotes struct {
	Client string `cbor:"1,keyasint,omitempty"` // the client_id of the application
	User   ID     `cbor:"2,keyasint,omitzero"`  // whom a refusal is about
	Cause  Cause  `cbor:"3,keyasint,omitempty"`
	Detail string `cbor:"4,keyasint,omitempty"` // the value that was refused, and the message if the cause is only a code
	// Requests are the ids of further requests that the entry stands for, as many as fit, with spaces between them.
	Requests string `cbor:"5,keyasint,omitempty"`
	Routine  bool   `cbor:"6,keyasint,omitempty"` // the entry continues or repeats another one
	// Provider is the name of the identity provider of a sign-in, a link or a new account.
	Provider string `cbor:"300,keyasint,omitempty"`
}

// BlockedBy returns the notes with the account that kept a person from signing in. The log stores no names, so Detail
// gets its ID.
func (n AuditNotes) BlockedBy(account ID) AuditNotes {
	if !account.IsZero() {
		n.Detail = account.String()
	}
	return n
}

// InTheWay returns the account that BlockedBy has noted, if any.
func (n AuditNotes) InTheWay() (ID, bool) {
	account, err := ParseID(n.Detail)
	return account, err == nil && n.Cause != "" && n.Cause != causeImport
}

// causeImport marks the entries of an import, whose name is then the Detail. A new field would not do, because sites
// report their entries to centers of earlier releases.
const causeImport Cause = "import"

// NotesOfImport returns the notes of an entry that the import with this name has caused.
func NotesOfImport(name string) AuditNotes { return AuditNotes{Cause: causeImport, Detail: name} }

// Import returns the name of the import that has caused the entry, or "".
func (n AuditNotes) Import() string {
	if n.Cause != causeImport {
		return ""
	}

	return n.Detail
}

// The most bytes of AuditNotes.Detail and AuditNotes.Requests. The latter holds 20 ids that nodes made.
const (
	MaxAuditDetail   = 256
	MaxAuditRequests = 20 * 37
)

// How an audited action ended.
const (
	AuditSuccess = "success"
	AuditRefused = "refused"
)

// AuditLate is how far an entry's time may lie before that of the entries around it: a refusal waits
// for others before it is recorded. What waited longer is dated that long before it was recorded, so
// that a span of time can be found in the log without an index.
const AuditLate = 10 * time.Minute

// How much of the audit log can be kept at most, where it is not kept for ever.
const (
	MaxAuditDays  = 36_500
	MaxAuditCount = 1_000_000_000
)

// The actors that are neither a person nor a client.
const (
	ActorOperator = "operator" // whoever may open the socket in the data folder of a node
	ActorSystem   = "system"   // the cluster itself
)

// linuxUserMark begins the user agent of the operator's requests. The hash of an entry covers that field, so existing
// verifiers protect the name too.
const linuxUserMark = "Linux user "

// WithLinuxUser returns the user agent for an audit entry of the operator.
func WithLinuxUser(name, userAgent string) string { return linuxUserMark + name + "; " + userAgent }

// LinuxUser returns who has used the operator's socket, or "". Other actors choose their whole user agent themselves.
func (e AuditEntry) LinuxUser() string {
	rest, isMarked := strings.CutPrefix(e.UserAgent, linuxUserMark)
	if !isMarked || e.Actor != ActorOperator {
		return ""
	}

	name, _, _ := strings.Cut(rest, ";")
	return name
}

// clientActor stands before a client_id that would read like another kind of actor.
const clientActor = "client:"

// ClientActor is the name of a client in the audit log: its client_id, unless that could be taken for a
// person, whose name there is a UUID, for the operator or for the system.
func ClientActor(clientID string) string {
	if _, err := ParseID(clientID); err == nil || reservedActor(clientID) {
		return clientActor + clientID
	}
	return clientID
}

// ActorClientID is the client_id of a client that the audit log names so; see ClientActor.
func ActorClientID(actor string) string { return strings.TrimPrefix(actor, clientActor) }

// reservedActor tells whether a name belongs to an actor that is no client.
func reservedActor(name string) bool {
	name = Fold(name)
	return name == ActorOperator || name == ActorSystem || strings.HasPrefix(name, clientActor)
}

// IsActor tells whether the entry's actor is the one that is looked for. A client is found by its client_id
// as well, but for one that bears a reserved name.
func (e AuditEntry) IsActor(wanted string) bool {
	return e.Actor == wanted || !reservedActor(wanted) && e.Actor == clientActor+wanted
}

// ByOther tells whether somebody else than the person did it, such as an administrator.
func (e AuditEntry) ByOther(person string) bool { return e.Actor != "" && !e.IsActor(person) }

// CheckNewID says what is wrong with the client_id of a new client. Those that exist keep theirs.
func (c Client) CheckNewID() error {
	if reservedActor(c.ClientID) {
		return Invalid("client_id", "is reserved. It must not be %q or %q, and must not begin with %q", ActorOperator, ActorSystem, clientActor)
	}
	return c.checkClientID()
}

// AuditHash is the SHA-256 that chains the audit log.
type AuditHash [sha256.Size]byte

// IsZero tells whether there is no hash: the first entry of a log follows none.
func (h AuditHash) IsZero() bool { return h == AuditHash{} }

// String returns the hash in hexadecimal digits.
func (h AuditHash) String() string { return hex.EncodeToString(h[:]) }

// ParseAuditHash is the inverse of String.
func ParseAuditHash(text string) (h AuditHash, ok bool) {
	raw, err := hex.DecodeString(text)
	return h, err == nil && copy(h[:], raw) == len(raw) && len(raw) == len(h)
}

// Sum computes the hash of an entry, over a form that others can make of the exported JSON as well:
// the line "keystone audit entry v1", then each field in the order of the struct, Hash and Notes excepted, and Session only where there is
// one. Numbers are 8 bytes, the most significant first; texts, hashes and ids follow their length as a number,
// so that no two entries read alike.
func (e AuditEntry) Sum() AuditHash {
	b := make([]byte, 0, 512)
	b = append(b, "keystone audit entry v1\n"...)
	b = binary.BigEndian.AppendUint64(b, e.Sequence)
	b = binary.BigEndian.AppendUint64(b, uint64(e.At))
	for _, text := range []string{e.Type, e.Actor, e.Target, e.Result, e.Reason, e.IP, e.UserAgent, e.RequestID} {
		b = binary.BigEndian.AppendUint64(b, uint64(len(text)))
		b = append(b, text...)
	}
	b = binary.BigEndian.AppendUint64(b, e.Count)
	b = binary.BigEndian.AppendUint64(b, uint64(len(e.Previous)))
	b = append(b, e.Previous[:]...)
	if !e.Session.IsZero() {
		b = binary.BigEndian.AppendUint64(b, uint64(len(e.Session)))
		b = append(b, e.Session[:]...)
	}
	return sha256.Sum256(b)
}

// AuditCheckpoint is a signed statement about the audit log: the entry with that sequence number had
// that hash. The key follows from the cluster secret, so that who can change the files of every node
// still cannot make another history pass for the one that was signed.
type AuditCheckpoint struct {
	Sequence uint64    `cbor:"1,keyasint"`
	Hash     AuditHash `cbor:"2,keyasint"`
	At       Time      `cbor:"3,keyasint"`
	// Removed says that the entries up to this one were removed because of their age or number. It is
	// signed as well: else any checkpoint would be a licence to remove what lies before it.
	Removed   bool   `cbor:"4,keyasint,omitempty"`
	Key       []byte `cbor:"5,keyasint"` // the Ed25519 public key
	Signature []byte `cbor:"6,keyasint"`
}

// Message is what is signed: the line "keystone audit checkpoint v1", then the sequence number, the
// hash, the time in microseconds and 1 for Removed, else 0; numbers as 8 bytes, the most significant first.
func (c AuditCheckpoint) Message() []byte {
	b := append([]byte{}, "keystone audit checkpoint v1\n"...)
	b = binary.BigEndian.AppendUint64(b, c.Sequence)
	b = append(b, c.Hash[:]...)
	b = binary.BigEndian.AppendUint64(b, uint64(c.At))
	removed := uint64(0)
	if c.Removed {
		removed = 1
	}
	return binary.BigEndian.AppendUint64(b, removed)
}
