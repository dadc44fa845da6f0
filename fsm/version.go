package fsm

import (
	"fmt"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// version is that of the commands of this source. It is raised once a release in which a command, a field of one, or a rule
// of apply is new.
const version = 7

// newer is a command of which only some values need a later version than its kind does, such as those that use a new field.
type newer interface{ needsVersion() uint64 }

// withField is the version of a command that has a field which came with a version, or that has not.
func withField(set bool, since uint64) uint64 {
	if set {
		return since
	}
	return 1
}

// Version is the highest command version that this build can apply. A log entry that asks for more
// stops the node: skipping it would make this node's state another one than its neighbours'.
func Version() uint64 { return version }

// Needs is the version that a node must have to apply the command.
func Needs(cmd Command) uint64 {
	least := max(1, registry[cmd.Kind()].version)
	if c, ok := cmd.(newer); ok {
		return max(least, c.needsVersion())
	}
	return least
}

// Activate lets the rules of a version begin: from its entry on Meta.Version is at least that. The leader proposes it as
// soon as all members know the version, so that old and new nodes never apply one entry by different rules.
type Activate struct {
	Version uint64 `cbor:"1,keyasint"`
}

// Kind implements Command.
func (*Activate) Kind() Kind { return kindActivate }

// Revokes implements Command.
func (*Activate) Revokes() bool { return false }

func (c *Activate) event() Event {
	return Event{"cluster.version_activated", strconv.FormatUint(c.Version, 10)}
}

// needsVersion keeps the command out of the log while a member does not know the version.
func (c *Activate) needsVersion() uint64 { return max(2, c.Version) }

// Validate implements Command.
func (c *Activate) Validate() error {
	if c.Version < 2 || c.Version > Version() {
		return iam.Errorf(iam.InternalError, "The cluster can't be upgraded to version %d of Keystone's internal command set. This node supports upgrades only to versions 2 to %d.", c.Version, Version())
	}
	return nil
}

// apply looks for what older versions have left behind. The state takes the version of each entry by itself.
func (*Activate) apply(tx *store.Tx, _ Meta) (any, error) {
	tx.BeginSweep(0)
	return nil, nil
}

// Needs is the highest version that an entry needed which this state has applied. No program of an earlier one may
// go on with it.
func (f *FSM) Needs() uint64 { return max(1, f.needs.Load()) }

// understands refuses a state that was made by commands which this node does not know: it would go on by rules that
// are no longer those of its cluster.
func (f *FSM) understands(meta store.Meta) error {
	if meta.Needs <= f.Version {
		return nil
	}
	return fmt.Errorf("the data in %s was written by a newer Keystone release: start the newer version. "+
		"The data needs version %d of Keystone's internal command set, but this release supports only version %d",
		f.Store.Path(), meta.Needs, f.Version)
}
