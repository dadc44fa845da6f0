package fsm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// envelopeFormat is the first member of every log entry.
const envelopeFormat = 1

// MaxCommand bounds an encoded log entry in bytes, so that none delays the heartbeats of raft.
const MaxCommand = 256 << 10

// Command is one change of the state. The registry has its number, and says whether it revokes access.
type Command interface {
	// Validate refuses what could never be applied. It is stateless and runs before the log.
	Validate() error

	// event names the change in the audit log; the zero Event keeps it out.
	event() Event
	// apply makes the change, or refuses with an *iam.Error before its first write.
	apply(tx *store.Tx, m Meta) (any, error)
}

// Event is what the audit log says of a command: its type, such as user.created, and whom it is
// about.
type Event struct {
	Type   string
	Target string
}

// Origin says who asked for a command, and by which request.
type Origin struct {
	// RequestID makes a retry recognizable: a second command under the same id is answered with the
	// first one's outcome for OutcomeLifetime. The zero id asks the proposer for a fresh one.
	RequestID iam.ID `cbor:"1,keyasint"`
	Actor     string `cbor:"2,keyasint,omitempty"` // user id, client_id, "operator" or "system"
	IP        string `cbor:"3,keyasint,omitempty"`
	UserAgent string `cbor:"4,keyasint,omitempty"`
	Trace     string `cbor:"5,keyasint,omitempty"` // the HTTP request's id, as in X-Request-ID
	// Agent is set if the actor acts for an organization, and so must change nothing outside it; see agentPayload.
	Agent iam.Agent `cbor:"-"`

	Language string `cbor:"-"` // that the caller reads, as in Accept-Language; for emails

	Source iam.MembershipSource `cbor:"-"` // of the roles and groups that the request gives; see SourceRecorder
	Reason string               `cbor:"-"` // that the caller gives for them; see ReasonRecorder

	Receipts  *Receipts      `cbor:"-"` // collects the receipts of the request, if anybody wants them
	Diagnosis *iam.Diagnosis `cbor:"-"` // collects why the request failed, if anybody wants to know
}

// Meta is what a command may know besides the state and itself.
type Meta struct {
	Origin
	Index uint64   // of the log entry
	At    iam.Time // the state's time: the proposer's clock, but never earlier than that of any command before
	// Version is the command version that is in force. A rule that came with a later one must not apply before, for other
	// nodes may not know it.
	Version iam.CommandVersion

	// formerVersion was in force before this entry.
	formerVersion iam.CommandVersion
	// later defers the removal of ended sessions; see importing.done.
	later bool
	// cause is why sessions end, where that is worth telling; see iam.EndedSession.
	cause iam.Cause
	// givenReason is why the actor changes a user; see grantedForReason.
	givenReason string
	// inferred says that nobody is known to have decided a loss of roles or groups; see doubtKeys.
	inferred bool
	// suspendsKeys says that API keys and device passwords are suspended instead of removed; see feeding.signingOut.
	suspendsKeys bool
	// sparesImportedKeys says that imported API keys outlast a sign-out; see importing.sparingKeysOfUser.
	sparesImportedKeys bool
	// feedBegan is the log index of BeginFeed, in the steps that apply the feed; see indexForReviews.
	feedBegan uint64
	// begun is store.Tx.Changed before the command. Earlier changes belong to other entries of the batch.
	begun int
	// importNotes mark each audit entry that an import causes.
	importNotes iam.AuditNotes
}

func (m Meta) because(cause iam.Cause) Meta {
	m.cause = cause
	return m
}

// Result is what became of a command that was applied.
type Result struct {
	Index uint64 `cbor:"1,keyasint"`           // the log index at which it holds
	Value []byte `cbor:"2,keyasint,omitempty"` // what apply returned, encoded

	// Receipt is there when the command took something away, see Receipt.
	Receipt *Receipt `cbor:"3,keyasint,omitempty"`

	// After is set for a plain rotation. It is the last earlier entry that was anything else; see FSM.noteRotation.
	After uint64 `cbor:"4,keyasint,omitempty"`
}

// Decode reads the value into v, which has the type that the command documents.
func (r Result) Decode(v any) error {
	if err := store.Decode(r.Value, v); err != nil {
		return fmt.Errorf("the result of a command cannot be read: %w", err)
	}
	return nil
}

// unchanged refuses a write if the row's version has changed since the writer read it. A want of 0 accepts any version.
func unchanged(want, is uint64) error {
	if want != 0 && want != is {
		return iam.Errorf(iam.PreconditionFailed, "Somebody else changed this item in the meantime. Read the item again, then repeat your change.")
	}
	return nil
}

// Proposer commits a command through the log. Cluster nodes implement it, as does a state machine without a log in tests. An expected
// refusal is returned as an *iam.Error.
type Proposer interface {
	Propose(ctx context.Context, origin Origin, cmd Command) (Result, error)
}

// envelope is a log entry.
type envelope struct {
	Format     uint64   `cbor:"1,keyasint"`
	Kind       Kind     `cbor:"2,keyasint"`
	MinVersion uint64   `cbor:"3,keyasint"`
	At         iam.Time `cbor:"4,keyasint"`
	Origin     Origin   `cbor:"5,keyasint"`
	Payload    []byte   `cbor:"6,keyasint"`
}

// Encode validates the command and makes a log entry of it. The error is an *iam.Error.
func Encode(origin Origin, at iam.Time, cmd Command) ([]byte, error) {
	if err := cmd.Validate(); err != nil {
		return nil, explainInvalidCommand(err)
	}
	entry := store.Encode(envelope{
		Format: envelopeFormat, Kind: KindOf(cmd), MinVersion: Needs(cmd), At: at,
		Origin: bounded(origin), Payload: store.Encode(tidy(cmd)),
	}.withAgentPacked())
	if len(entry) > MaxCommand {
		return nil, iam.Errorf(iam.PayloadTooLarge, "The request is too large to be stored as one change: split it into smaller requests.")
	}
	// An entry that cannot be read back would stop every node of the cluster, forever. Text that is
	// not UTF-8 is enough, and whoever sends a request chooses its bytes.
	if _, _, err := decode(entry, Version()); err != nil {
		return nil, iam.Errorf(iam.InvalidRequest, "The request contains too many values, or contains text that is not valid UTF-8.")
	}
	return entry, nil
}

// explainInvalidCommand tells the reader of the log what to do about a rule that only Keystone's own code can have broken.
// Refusals of a caller's input stay as they are.
func explainInvalidCommand(err error) error {
	var refusal *iam.Error
	if !errors.As(err, &refusal) || refusal.Code != iam.InternalError {
		return err
	}
	return iam.Errorf(iam.InternalError, "Nothing was changed, because of a bug in Keystone. Please report the bug with this detail: %q", refusal.Message)
}

// tidy truncates and sanitizes caller-supplied text where a refusal would harm others: one malformed header must not keep a whole batch of
// audit entries out of the log.
func tidy(cmd Command) Command {
	switch c := cmd.(type) {
	case *StartSession:
		started := *c
		started.Session.UserAgent = cut(c.Session.UserAgent, 256)
		return &started
	case *RedeemLegacy:
		redeemed := *c
		redeemed.Session.UserAgent = cut(c.Session.UserAgent, 256)
		return &redeemed
	case *NoteSignIns:
		return c.withBoundedTexts()
	case *RecordAudit:
		entries := slices.Clone(c.Entries)
		for i := range entries {
			e := &entries[i]
			e.Type, e.Result, e.Reason = cut(e.Type, 64), cut(e.Result, 64), cut(e.Reason, 64)
			e.Actor, e.Target, e.IP = cut(e.Actor, 255), cut(e.Target, 255), cut(e.IP, 64)
			e.UserAgent, e.RequestID = cut(e.UserAgent, 256), cut(e.RequestID, 64)
			e.Notes = boundedNotes(e.Notes)
		}
		return &RecordAudit{Entries: entries}
	}
	return cmd
}

// bounded truncates the caller-supplied fields.
func bounded(o Origin) Origin {
	o.UserAgent = cut(o.UserAgent, 256)
	o.Actor = cut(o.Actor, 255)
	o.IP = cut(o.IP, 64)
	o.Trace = cut(o.Trace, 64)
	return o
}

func cut(s string, most int) string {
	if len(s) > most {
		s = s[:most]
	}
	// The log accepts only UTF-8. The input may have been invalid, or been cut in the middle of a character.
	return strings.ToValidUTF8(s, "?")
}

// Check refuses an entry that another node made and that this one could not apply: once in the log
// it would stop this node, and every other one of its version. It returns the time that the entry
// carries, and the version that it needs. The error is an *iam.Error.
func (f *FSM) Check(entry []byte) (at iam.Time, needs uint64, err error) {
	if len(entry) > MaxCommand {
		return 0, 0, iam.Errorf(iam.InternalError, "The change is too large for one entry in the cluster's log: split it into smaller requests.")
	}
	e, cmd, err := decode(entry, f.Version)
	if err == nil {
		err = cmd.Validate()
	}
	switch {
	case e.MinVersion > f.Version:
		return 0, 0, iam.Errorf(iam.Conflict, "This change is not possible until all nodes run the newer Keystone. Upgrade the remaining nodes, including the leader. "+
			"(The change needs version %d of Keystone's internal command set, and the leader supports only version %d.)", e.MinVersion, f.Version)
	case err != nil:
		return 0, 0, iam.Errorf(iam.InternalError, "The cluster's leader can't make this change, because it runs a different version of Keystone "+
			"than the node that received your request. Try again when all nodes run the same version.")
	}
	return e.At, e.MinVersion, nil
}

// decode reads a log entry for a state machine of the known version. An error means that it must not go on.
func decode(entry []byte, known uint64) (envelope, Command, error) {
	var e envelope
	if err := store.DecodeStrict(entry, &e); err != nil {
		return e, nil, fmt.Errorf("the entry cannot be read (%w). It is damaged, or a newer Keystone wrote it. Check the disk, and check that this node runs the same release as the other nodes", err)
	}
	const newer = "this node found a change from a newer release of Keystone. Upgrade this node. "
	if e.Format != envelopeFormat && !e.endsMigration() {
		return e, nil, fmt.Errorf(newer+"The change uses log format %d, but this node reads only format %d", e.Format, envelopeFormat)
	}
	if e.MinVersion > known {
		return e, nil, fmt.Errorf(newer+"The change needs command version %d, but this node supports only versions up to %d", e.MinVersion, known)
	}
	if err := e.unpackAgent(); err != nil {
		return e, nil, fmt.Errorf("the agent in this entry cannot be read (%w). The entry is damaged: check the disk", err)
	}
	registered, exists := registry[e.Kind]
	if !exists {
		return e, nil, fmt.Errorf("this node found a change of the unknown type %d. The change comes from a newer release of Keystone. Upgrade this node", e.Kind)
	}
	cmd := registered.build()
	if err := store.DecodeStrict(e.Payload, cmd); err != nil {
		return e, nil, fmt.Errorf("the change in this entry cannot be read (type %d: %w). It is damaged, or a newer Keystone wrote it. "+
			"Check the disk, and check that this node runs the same release as the other nodes", e.Kind, err)
	}
	return e, cmd, nil
}
