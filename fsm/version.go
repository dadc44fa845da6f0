package fsm

import (
	"fmt"
	"reflect"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// version is this build's command version. Raise it once per release that adds a command, a command field or a rule of apply.
const version = 13

// OldestVersion is the command version of the release before this one, whose rules this build knows too. No cluster
// serves below it. Every new entry asks for at least this version, so none is spared an iam.Migration.
const OldestVersion = version - 1

// newer is a command that may need a later version than its kind does, because of a new value in an old field.
// A new field needs only a tag: see versionOfFields.
type newer interface{ needsVersion() uint64 }

// Version is the highest command version that this build can apply. A log entry that needs a higher one stops the node, because skipping it
// would make this node's state diverge.
func Version() uint64 { return version }

// Needs is the version that a node must have to apply the command.
func Needs(cmd Command) uint64 {
	least := uint64(OldestVersion)
	if registered, exists := registry[KindOf(cmd)]; exists {
		least = max(registered.version, registered.fields().versionOfFields(reflect.ValueOf(cmd)))
	}
	if c, ok := cmd.(newer); ok {
		return max(least, c.needsVersion())
	}
	return least
}

// Activate enables the rules of a command version: from this entry on, Meta.Version is at least Version. The leader proposes it once all
// members support the version, so that old and new nodes never apply an entry by different rules.
type Activate struct {
	Version uint64 `cbor:"1,keyasint"`
}

func (c *Activate) event() Event {
	return Event{"cluster.version_activated", strconv.FormatUint(c.Version, 10)}
}

// needsVersion keeps the command out of the log while a member does not know the version.
func (c *Activate) needsVersion() uint64 { return c.Version }

// Validate implements Command.
func (c *Activate) Validate() error {
	if c.Version < OldestVersion || c.Version > Version() {
		return iam.Errorf(iam.InternalError, "The cluster can't be upgraded to version %d "+
			"of Keystone's internal command set. This node supports upgrades only to versions %d and %d.",
			c.Version, OldestVersion, Version())
	}
	return nil
}

// apply starts a sweep for rows left by older versions. It need not store the version, which is recorded for every entry.
func (*Activate) apply(tx *store.Tx, m Meta) (any, error) {
	tx.BeginSweep(0)
	catchUpWithRules(tx, m)
	return nil, nil
}

// Needs returns the highest command version required by any applied entry. A build with a lower version must not use this state.
func (f *FSM) Needs() uint64 { return max(1, f.needs.Load()) }

// understands refuses a state written with a newer command version, because this node would apply outdated rules to it.
func (f *FSM) understands(meta store.Meta) error {
	if meta.Needs <= f.Version {
		return nil
	}
	return fmt.Errorf("the data in %s was written by a newer Keystone release: start the newer version. "+
		"The data needs version %d of Keystone's internal command set, but this release supports only version %d",
		f.Store.Path(), meta.Needs, f.Version)
}

// A node stops at a log entry with a field that it does not know. So a new field declares its command version in a tag:
//
//	Example bool `cbor:"500,keyasint,omitempty" since:"13"`
//
// The tag holds in every command that carries the field, at any depth.

// versionedField is a field that has a since tag, or that contains such a field.
type versionedField struct {
	index int
	since uint64
}

// versionedFieldsOf finds the tagged fields of a kind of command. That spares each command a walk through all of its fields.
func versionedFieldsOf[C any]() versionedTypes {
	types := versionedTypes{}
	types.addType(reflect.TypeFor[C]())
	return types
}

// versionedTypes has the versioned fields of the structs in commands.
type versionedTypes map[reflect.Type][]versionedField

// addType reports whether a value of the type can contain a tagged field.
func (types versionedTypes) addType(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return types.addType(t.Elem())
	case reflect.Struct:
		if fields, seen := types[t]; seen {
			return len(fields) > 0
		}
		types[t] = nil
		for i := range t.NumField() {
			field := t.Field(i)
			if field.Tag.Get("cbor") == "-" {
				continue
			}

			since, _ := strconv.ParseUint(field.Tag.Get("since"), 10, 64) // TestNewFieldsDeclareTheirVersion finds a misspelled tag
			if types.addType(field.Type) || since > 0 {
				types[t] = append(types[t], versionedField{i, since})
			}
		}
		return len(types[t]) > 0
	default:
		return false
	}
}

// versionOfFields returns the highest version of the tagged fields that are set in v.
func (types versionedTypes) versionOfFields(v reflect.Value) (version uint64) {
	switch v.Kind() {
	case reflect.Pointer:
		return types.versionOfFields(v.Elem())
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, element := range v.Seq2() {
			version = max(version, types.versionOfFields(element))
		}
	case reflect.Struct:
		for _, field := range types[v.Type()] {
			if value := v.Field(field.index); isEncoded(value) {
				version = max(version, field.since, types.versionOfFields(value))
			}
		}
	default:
	}
	return version
}

// isEncoded tells whether an optional field with this value is written to the log.
func isEncoded(v reflect.Value) bool {
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		return v.Len() > 0
	}
	return !v.IsZero()
}
