package iam

import (
	"reflect"
	"slices"
	"strings"
)

// Writer is a set of those who may write a field. The zero Writer leaves it to the state machine.
type Writer uint8

// The writers.
const (
	ByAdministrator Writer = 1 << iota // in an update of the row, which SCIM and providers use too
	BySource                           // an import or a feed
	BySite                             // a site, in a row that comes from its center
	AtCreation                         // whoever creates the row
)

// Loss says how soon it must take effect that a user or client has lost something.
type Loss uint8

// The losses, from the mildest. The zero Loss counts from the next sign-in, or its command ends what it must.
const (
	CutsAccess Loss = iota + 1 // all nodes must know of it before it is confirmed, and a client's tokens end
	SignsOut                   // it also ends sessions and tokens
)

func (l Loss) when(loses func(old, next *Client) bool) func(old, next *Client) Loss {
	return func(old, next *Client) Loss {
		if loses(old, next) {
			return l
		}
		return 0
	}
}

// Difference is a field in which two rows differ. A replaced value is both lost and gained, and a text is neither.
type Difference[R any] struct {
	*Field[R]
	Lost, Gained bool
}

// Comparison is what a change of a row means, in the order of the table.
type Comparison[R any] []Difference[R]

// Compare says which fields were lost, gained or merely changed.
func (fields Fields[R]) Compare(old, next *R) (c Comparison[R]) {
	for i := range fields {
		f := &fields[i]
		if !f.differs(old, next) {
			continue
		}

		d := Difference[R]{Field: f}
		if f.Is.loses != nil {
			d.Lost, d.Gained = f.Is.loses(old, next), f.Is.loses(next, old)
		}
		c = append(c, d)
	}
	return c
}

// differs needs reflection only in the tables without directions.
func (f *Field[R]) differs(old, next *R) bool {
	if f.Is.differs != nil {
		return f.Is.differs(old, next)
	}
	return !sameValue(reflect.ValueOf(old).Elem().FieldByName(f.Go), reflect.ValueOf(next).Elem().FieldByName(f.Go))
}

// Loses tells whether a change has a loss of at least this weight. It reads only the fields that can have one.
func (fields Fields[R]) Loses(old, next *R, least Loss) bool {
	for i := range fields {
		f := &fields[i]
		if f.Weigh != nil && f.Weigh(old, next) >= least {
			return true
		}
		if f.Loss >= least && f.differs(old, next) && f.Is.loses(old, next) {
			return true
		}
	}
	return false
}

// Narrow returns old without the access that wanted lacks. It applies no gain and no text.
func (fields Fields[R]) Narrow(old, wanted R) R {
	for i := range fields {
		if narrow := fields[i].Is.narrow; narrow != nil {
			narrow(&old, &wanted)
		}
	}
	return old
}

// Clear gives the fields their zero values.
func (fields Fields[R]) Clear(row *R) {
	for i := range fields {
		fields[i].Copy(row, new(R))
	}
}

// Protect undoes the changes of next that none of the writers may make.
func (fields Fields[R]) Protect(old, next *R, writers Writer) {
	for i := range fields {
		if f := &fields[i]; f.By&writers == 0 {
			f.Copy(next, old)
		}
	}
}

// CopyPart copies the fields that a writer may write.
func (fields Fields[R]) CopyPart(to, from *R, writer Writer) {
	for i := range fields {
		if f := &fields[i]; f.By&writer != 0 {
			f.Copy(to, from)
		}
	}
}

// Copy copies the field from one row to another.
func (f *Field[R]) Copy(to, from *R) { f.Is.copy(to, from) }

// IsOn tells whether the field is a switch that is on.
func (f *Field[R]) IsOn(row *R) bool { return f.Is.value(row) == any(true) }

// Word names a switch in audit entries and feeds.
func (f *Field[R]) Word() string { return strings.TrimPrefix(f.Name, "is_") }

// TakeAway turns a permission off, or a restriction on.
func (f *Field[R]) TakeAway(row *R) { f.Is.takeAway(row) }

// Lost tells whether any field takes access away.
func (c Comparison[R]) Lost() bool {
	return slices.ContainsFunc(c, func(d Difference[R]) bool { return d.Lost })
}

// OnlyNarrows tells whether a change is certain to give no access, and changes no text and no credential.
func (c Comparison[R]) OnlyNarrows() bool {
	return !slices.ContainsFunc(c, func(d Difference[R]) bool {
		return d.Gained || d.Is.Direction == IsText || d.Is.Direction == IsCredential
	})
}

// Of returns the difference of the field with this Go name. It has no Field if the rows don't differ there.
func (c Comparison[R]) Of(goName string) Difference[R] {
	if i := slices.IndexFunc(c, func(d Difference[R]) bool { return d.Go == goName }); i >= 0 {
		return c[i]
	}
	return Difference[R]{}
}

// Names returns the API's names of the fields, each once. It leaves out the fields that have none.
func (c Comparison[R]) Names() (names []string) {
	for _, d := range c {
		if d.Name != "" && !slices.Contains(names, d.Name) {
			names = append(names, d.Name)
		}
	}
	return names
}
