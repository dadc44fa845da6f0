package quorum

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"time"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

// This file has the messages between nodes. Nodes of different versions may talk to each other, so a number is never
// reused, and a node that does not understand a question is treated as unreachable.

const (
	maxAsks   = 512 // in one batch
	maxRules  = 8   // in one ask
	maxCaller = 256
	maxName   = 64
	longest   = 366 * 24 * time.Hour
)

// Batch is a list of questions that are sent together. An empty batch only checks that the node is reachable.
type Batch struct {
	Asks []Ask `cbor:"1,keyasint,omitempty"`
}

// Replies answers a Batch, question by question.
type Replies struct {
	Replies []Reply `cbor:"1,keyasint,omitempty"`
}

// Kind says what an Ask wants.
type Kind uint8

// The kinds of questions.
const (
	kindAdmit    Kind = 1 // count one more request, if all of the rules admit it
	kindTakeBack Kind = 2 // remove the request that was admitted at the times in At
	kindStrike   Kind = 3 // extend the key's streak, and return its length
	kindForget   Kind = 4 // end the key's streak
	// 5 is no longer used, and must not be reused.
	kindLook   Kind = 6 // like kindAdmit, but count nothing
	kindLock   Kind = 7 // end the key's streak, and lock the key until At[0]
	kindLocked Kind = 8 // return the end of the key's lock in Reply.At
	kindOnce   Kind = 9 // record the use of a one-time value that was made at At[0], until At[1]
	kindUnused Kind = 10
)

// Ask is one question about one caller.
type Ask struct {
	Kind   Kind          `cbor:"1,keyasint"`
	Caller string        `cbor:"2,keyasint"`
	Rules  []Rule        `cbor:"3,keyasint,omitempty"`
	At     []iam.Time    `cbor:"4,keyasint,omitempty"` // for each rule, by the clock of the node that is asked; or until when
	Gap    time.Duration `cbor:"5,keyasint,omitempty"` // the longest pause within a streak
}

// Rule is a limit as the asking node has it.
type Rule struct {
	Name  string        `cbor:"1,keyasint"`
	Count int           `cbor:"2,keyasint"`
	Per   time.Duration `cbor:"3,keyasint"`
}

// Reply is a node's answer to an Ask. Reset and Retry are durations, because the nodes' clocks differ.
type Reply struct {
	Allowed   bool          `cbor:"1,keyasint,omitempty"`
	Rule      int           `cbor:"2,keyasint,omitempty"` // which of the rules is the tightest, or refuses for the longest time
	Remaining int           `cbor:"3,keyasint,omitempty"`
	Reset     time.Duration `cbor:"4,keyasint,omitempty"`
	Retry     time.Duration `cbor:"5,keyasint,omitempty"`
	At        []iam.Time    `cbor:"6,keyasint,omitempty"` // the times to send back for a refund, or the end of the key's lock
	Count     int           `cbor:"7,keyasint,omitempty"` // the length of the streak, or one of the once constants
	// Former are earlier counters that may know of a proof's use. The asking node may have started too late to know of them.
	Former []Counters `cbor:"8,keyasint,omitempty"`
}

var errForm = errors.New("a rate limit request from another node has values that are out of range")

// check limits the data that another node can make this node store.
func (a Ask) check() error {
	if len(a.Rules) > maxRules || len(a.Caller) > maxCaller || a.Gap < 0 || a.Gap > longest {
		return errForm
	}

	for _, r := range a.Rules {
		if r.limit().Off() || r.Count > ratelimit.MaxCount || r.Per > longest || len(r.Name) > maxName {
			return errForm
		}
	}

	wrongTimes := (a.Kind == kindTakeBack && len(a.At) != len(a.Rules)) ||
		(a.Kind == kindLock && len(a.At) != 1) ||
		((a.Kind == kindOnce || a.Kind == kindUnused) && len(a.At) != 2)
	if wrongTimes {
		return errForm
	}
	return nil
}

func (r Rule) limit() ratelimit.Limit {
	return ratelimit.Limit{Name: r.Name, Count: r.Count, Per: r.Per}
}

// rulesOf leaves out the limits that are off.
func rulesOf(limits []ratelimit.Limit) []Rule {
	var rules []Rule
	for _, l := range limits {
		if l = l.Bounded(); !l.Off() {
			rules = append(rules, Rule{Name: l.Name, Count: l.Count, Per: min(l.Per, longest)})
		}
	}
	return rules
}

// callerKey returns a caller's name in a form that is safe to send. A name that is too long or not UTF-8 is hashed.
// Otherwise it would make its question invalid, and with it the whole batch.
func callerKey(name string) string {
	if len(name) <= maxCaller && utf8.ValidString(name) {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return "digest " + hex.EncodeToString(sum[:])
}
