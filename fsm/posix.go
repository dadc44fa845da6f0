package fsm

import (
	"cmp"
	"errors"
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// SetPosix chooses the POSIX name or numbers of a user or a group. Invariant: nobody gets a name or number that another user or group
// has or had, or that hosts use for a system account. Its value is the iam.PosixIdentity.
type SetPosix struct {
	Owner   iam.ID          `cbor:"1,keyasint"`
	IsGroup bool            `cbor:"2,keyasint,omitempty"`
	Choice  iam.PosixChoice `cbor:"3,keyasint"`
	// FromSource says that a directory has made the choice; see iam.PosixIdentity.SourceMark.
	FromSource bool   `cbor:"4,keyasint,omitempty"`
	IfVersion  uint64 `cbor:"5,keyasint,omitempty"` // of a user, as in UpdateUser
}

// Kind implements Command.
func (*SetPosix) Kind() Kind { return kindSetPosix }

// Revokes implements Command. The old name must no longer bind anywhere when the change is confirmed.
func (*SetPosix) Revokes() bool { return true }

// event is zero because apply writes an entry with what has changed.
func (*SetPosix) event() Event { return Event{} }

// Validate implements Command.
func (c *SetPosix) Validate() error {
	if c.Choice.IsZero() {
		return iam.Errorf(iam.InvalidRequest, "The request needs a POSIX name, a UID or a GID.")
	}
	if c.FromSource { // takePosixOfSource checks each field separately
		return nil
	}
	return c.Choice.Check(c.IsGroup)
}

func (c *SetPosix) apply(tx *store.Tx, m Meta) (any, error) {
	owner, exists := findPosixOwner(tx, c.Owner, c.IsGroup)
	switch {
	case !exists:
		return nil, iam.NoSuch(owner.kind())
	case owner.fed:
		return nil, refuseIfFed(true, owner.kind())
	}
	if c.FromSource {
		takePosixOfSource(tx, m, owner, c.Choice)
	} else {
		u, _ := tx.User(c.Owner)
		if err := cmp.Or(unchanged(c.IfVersion, u.Version), checkPosixChoice(tx, owner, c.Choice)); err != nil {
			return nil, err
		}
		choosePosix(tx, m, owner, c.Choice)
	}
	p, _ := tx.Posix(c.Owner)
	return p, nil
}

// posixOwner is a user or a group.
type posixOwner struct {
	id           iam.ID
	isGroup, fed bool
	isNew        bool   // this command has created it, and has an audit entry for that
	usualName    string // the POSIX name that it gets if that is free
}

func posixOwnerOfUser(u iam.User) posixOwner {
	return posixOwner{id: u.ID, fed: u.Fed, usualName: iam.PosixNameOfUser(u)}
}

func posixOwnerOfGroup(g iam.Group) posixOwner {
	return posixOwner{id: g.ID, isGroup: true, fed: g.Fed, usualName: iam.PosixNameOfGroup(g)}
}

func findPosixOwner(tx *store.Tx, id iam.ID, isGroup bool) (posixOwner, bool) {
	if isGroup {
		g, exists := tx.Group(id)
		return posixOwnerOfGroup(g), exists
	}
	u, exists := tx.User(id)
	return posixOwnerOfUser(u), exists
}

func (o posixOwner) kind() string {
	if o.isGroup {
		return "group"
	}
	return "user"
}

// row returns the owner's row, which may be new or left from a deletion. It is false if an import has given a user and a group one id.
func (o posixOwner) row(tx *store.Tx) (iam.PosixIdentity, bool) {
	if p, exists := tx.PosixRow(o.id); exists {
		return p, p.IsGroup == o.isGroup
	}
	return iam.PosixIdentity{Owner: o.id, IsGroup: o.isGroup}, true
}

// choosePosix stores a choice that has passed checkPosixChoice, and assigns a name or number if one is still missing.
func choosePosix(tx *store.Tx, m Meta, owner posixOwner, choice iam.PosixChoice) (changed bool) {
	old, _ := owner.row(tx)
	p := withPosixChoice(old, choice)
	if sameRow(old, p) && p.Name != "" {
		return false
	}
	notePosixNumber(tx, p.Number)
	if p = putPosix(tx, owner, p); !owner.isNew {
		recordPosixChange(tx, m, owner, old, p)
	}
	return true
}

// takePosixOfSource is choosePosix for an import or a directory. It leaves out the fields that are refused, and leaves the identity alone
// while the source says what it said before.
func takePosixOfSource(tx *store.Tx, m Meta, owner posixOwner, theirs iam.PosixChoice) (changed bool, refused []iam.FieldError) {
	if p, usable := owner.row(tx); !usable || (p.Name != "" && p.SourceMark == theirs.Mark()) {
		return false, nil
	}
	passes := func(part iam.PosixChoice) bool {
		var refusal *iam.Error
		if errors.As(checkPosixChoice(tx, owner, part), &refusal) {
			refused = append(refused, refusal.Fields...)
		}
		return refusal == nil
	}
	var choice iam.PosixChoice
	if passes(iam.PosixChoice{Name: theirs.Name}) {
		choice.Name = theirs.Name
	}
	if passes(iam.PosixChoice{Number: theirs.Number}) {
		choice.Number = theirs.Number
	}
	// The primary group is often the user's private one, which must not be shared with whoever has the number.
	if choice.Number == theirs.Number || theirs.PrimaryGroup != theirs.Number {
		if passes(iam.PosixChoice{PrimaryGroup: theirs.PrimaryGroup}) {
			choice.PrimaryGroup = theirs.PrimaryGroup
		}
	}
	changed = choosePosix(tx, m, owner, choice)
	p, _ := tx.PosixRow(owner.id)
	p.SourceMark = theirs.Mark()
	tx.PutPosix(p)
	return changed, refused
}

// withPosixChoice applies a choice, and adds the replaced values to the former names and numbers.
func withPosixChoice(p iam.PosixIdentity, choice iam.PosixChoice) iam.PosixIdentity {
	if choice.Name != "" && choice.Name != p.Name {
		p = withoutPosixName(p)
		p.Name, p.FormerNames = choice.Name, allBut(p.FormerNames, iam.PosixNameDigest(choice.Name))
	}
	if choice.Number != 0 && choice.Number != p.Number {
		if p.FormerNumbers = allBut(p.FormerNumbers, choice.Number); p.Number != 0 {
			p.FormerNumbers = append(p.FormerNumbers, p.Number)
		}
		p.Number = choice.Number
	}
	if p.PrimaryGroup = cmp.Or(choice.PrimaryGroup, p.PrimaryGroup); p.PrimaryGroup == iam.PosixSharedGroupNumber {
		p.PrimaryGroup = 0
	}
	return p
}

func withoutPosixName(p iam.PosixIdentity) iam.PosixIdentity {
	if p.Name != "" {
		p.Name, p.FormerNames = "", append(slices.Clip(p.FormerNames), iam.PosixNameDigest(p.Name))
	}
	return p
}

func allBut[T comparable](all []T, one T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(other T) bool { return other == one })
}

func checkPosixChoice(tx *store.Tx, owner posixOwner, choice iam.PosixChoice) error {
	if err := choice.Check(owner.isGroup); err != nil || choice.IsZero() {
		return err
	}
	old, usable := owner.row(tx)
	if !usable {
		other := posixOwner{isGroup: !owner.isGroup}
		return iam.Errorf(iam.Conflict, "This %s can't get a POSIX name or number, because a %s with the same UUID already got one. "+
			"Create a new %s, which gets a different UUID.", owner.kind(), other.kind(), owner.kind())
	}
	p, field := withPosixChoice(old, choice), iam.PosixNumberField(owner.isGroup)
	taken := func(field, what string, isCurrent bool) error {
		text, why := "belonged to another "+owner.kind()+" in the past and can't be reused", " Files or access rules on Linux hosts may still refer to it."
		if isCurrent {
			text, why = "belongs to another "+owner.kind(), ""
		}
		refusal := iam.Errorf(iam.Conflict, "This %s %s.%s Choose a different value.", what, text, why)
		refusal.Fields = []iam.FieldError{{Field: field, Message: text}}
		return refusal
	}
	if other, held := tx.PosixNameHolder(owner.isGroup, p.Name); held && other.Owner != owner.id {
		return taken("posix_name", "POSIX name", other.Name == p.Name)
	}
	if err := checkNotReservedGID(tx, field, p.Number); owner.isGroup && err != nil {
		return err
	}
	if other, held := tx.PosixNumberHolder(owner.isGroup, p.Number); held && other.Owner != owner.id {
		return taken(field, "number", other.Name != "" && other.Number == p.Number)
	}
	switch wrongHalf := checkPosixHalf(tx, field, p.Number); {
	case p.Number != old.Number && wrongHalf != nil:
		return wrongHalf
	case choice.Name != "" && len(p.FormerNames) > iam.MaxPosixChanges:
		return iam.Invalid("posix_name", "can't be used, because this %s has already changed its POSIX name %d times, which is the limit. You can still go back to an earlier name",
			owner.kind(), iam.MaxPosixChanges)
	case len(p.FormerNumbers) > iam.MaxPosixChanges:
		return iam.Invalid(field, "can't be used, because this %s has already changed its number %d times, which is the limit. You can still go back to an earlier number",
			owner.kind(), iam.MaxPosixChanges)
	}
	return nil
}

// recordPosixChange writes an audit entry, with numbers but without the names of people. It also marks a user as changed, because hosts
// keep an entry while its modifyTimestamp is the same.
func recordPosixChange(tx *store.Tx, m Meta, owner posixOwner, old, p iam.PosixIdentity) {
	if u, isUser := tx.User(owner.id); isUser && u.Version != m.Index {
		u.UpdatedAt, u.Version = m.At, m.Index
		tx.PutUser(u)
	}
	var changes []string
	if old.Name != p.Name {
		changes = append(changes, "posix_name")
	}
	number := func(field string, was, is uint32) {
		if was != is && was != 0 {
			changes = append(changes, "-"+field+":"+strconv.FormatUint(uint64(was), 10))
		}
		if was != is && is != 0 {
			changes = append(changes, "+"+field+":"+strconv.FormatUint(uint64(is), 10))
		}
	}
	number(iam.PosixNumberField(owner.isGroup), old.Number, p.Number)
	number("gid_number", old.PrimaryGroup, p.PrimaryGroup)
	granted(tx, m, owner.kind()+".posix_changed", owner.id.String(), changes)
}
