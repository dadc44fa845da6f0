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

// row returns the owner's row, which may be new or left over from a deletion. The second result is false if an import
// has given a user and a group the same id.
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
	p = putPosix(tx, owner, p)
	if !owner.isNew {
		recordPosixChange(tx, m, owner, old, p)
	}
	return true
}

// takePosixOfSource is like choosePosix, for an import or a directory. It leaves out the fields that are refused, and
// changes nothing if the source sends the same values as before.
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
		p.FormerNumbers = allBut(p.FormerNumbers, choice.Number)
		if p.Number != 0 {
			p.FormerNumbers = append(p.FormerNumbers, p.Number)
		}
		p.Number = choice.Number
	}

	p.PrimaryGroup = cmp.Or(choice.PrimaryGroup, p.PrimaryGroup)
	if p.PrimaryGroup == iam.PosixSharedGroupNumber {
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
		if isCurrent {
			refusal.Fields[0].Rule = iam.RuleTaken
		}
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
		putChangedUser(tx, m, u)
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

// movePosixRange prepares the switch to a new range. It writes nothing if it returns an error. Users and groups keep their numbers.
func movePosixRange(tx *store.Tx, next iam.PosixRange) error {
	var reserved []iam.PosixIdentity
	if next != iam.DefaultPosixRange { // nobody can choose the default range's two reserved numbers anyway
		reserved = []iam.PosixIdentity{reservedGroupNumber(iam.PosixSharedGroup, next.First), reservedGroupNumber(iam.HostSudoGroupName, next.Last)}
	}

	for _, p := range reserved {
		if holder, held := tx.PosixNumberHolder(true, p.FormerNumbers[0]); held && holder.Owner != p.Owner {
			return iam.Invalid(iam.PosixRangeSetting, "can't begin or end with %d, because a group has or had that GID. Keystone needs these two numbers for the groups %s and %s",
				p.FormerNumbers[0], iam.PosixSharedGroup, iam.HostSudoGroupName)
		}
	}

	for _, p := range reserved {
		tx.PutPosix(p)
	}

	state, _ := tx.PosixState()
	if first, last := next.Assignable(tx.IsSite()); state.Last < first || state.Last > last {
		state.Last = 0
	}

	// The old range may have run out, and left some without an identity.
	state.GroupsPending, state.UsersPending, state.After = state.Assigns, state.Assigns, iam.ID{}
	tx.PutPosixState(state)
	return nil
}

// followPosixRange returns a site's Settings.Posix after the center's range has changed from was to is. The site keeps
// a range that it has chosen itself. It also keeps its range if one of its groups has a number that the new range
// reserves.
func followPosixRange(tx *store.Tx, own, was, is iam.PosixRange) iam.PosixRange {
	if own != was || own == is || is.Check() != nil {
		return own
	}
	if err := movePosixRange(tx, cmp.Or(is, iam.DefaultPosixRange)); err != nil {
		return own
	}
	return is
}

// checkNotReservedGID refuses the two numbers of the range that belong to Keystone's own groups.
func checkNotReservedGID(tx *store.Tx, field string, number uint32) error {
	const refusal = "is reserved for the group %q: choose another number"
	switch r := tx.PosixRange(); {
	case r == iam.DefaultPosixRange: // iam.PosixChoice.Check knows its numbers
	case number == r.First:
		return iam.Invalid(field, refusal, iam.PosixSharedGroup)
	case number == r.Last:
		return iam.Invalid(field, refusal, iam.HostSudoGroupName)
	}
	return nil
}

// reservedGroupNumber returns a row that reserves a number, like the row of a deleted group. No other group ever gets
// the number, and it counts as nobody's primary group. Having the sudo group as the primary group would give sudo.
func reservedGroupNumber(name string, number uint32) iam.PosixIdentity {
	return iam.PosixIdentity{
		Owner:         iam.PosixChoice{Name: name, Number: number}.Mark(),
		IsGroup:       true,
		FormerNumbers: []uint32{number},
	}
}

// checkPosixHalf keeps a center and its sites from choosing numbers that the other side assigns.
func checkPosixHalf(tx *store.Tx, field string, number uint32) error {
	for _, r := range []iam.PosixRange{iam.DefaultPosixRange, tx.PosixRange()} {
		switch isOfSites := number >= r.FirstOfSites(); {
		case number < r.First || number > r.Last:
		case tx.IsSite() && !isOfSites:
			return iam.Invalid(field, "must be outside the range %d to %d, because that range is reserved for the center (your main cluster)", r.First, r.FirstOfSites()-1)
		case tx.SiteCount() > 0 && isOfSites:
			return iam.Invalid(field, "must be below %d, because the higher numbers are reserved for this cluster's sites", r.FirstOfSites())
		}
	}
	return nil
}

// putPosix gives a fed user or group the identity that it has at the center. It ignores one that would be a system account here.
func (f feeding) putPosix(id iam.ID, isGroup bool, fed iam.PosixChoice) {
	tx, owner := f.tx, posixOwner{id: id, isGroup: isGroup, fed: true}
	old, usable := owner.row(tx)
	if !usable || fed.Name == "" || fed.Number == 0 || fed.Check(isGroup) != nil {
		return
	}

	if own := tx.PosixRange(); isGroup && (fed.Number == own.First || fed.Number == own.Last) {
		return
	}

	fed.PrimaryGroup = cmp.Or(fed.PrimaryGroup, iam.PosixSharedGroupNumber)
	if sameRow(old, withPosixChoice(old, fed)) {
		return
	}

	notePosixNumber(tx, 0) // deletions are followed only once there is a state
	var displaced []iam.PosixIdentity
	byName, _ := tx.PosixNameHolder(isGroup, fed.Name)
	byNumber, _ := tx.PosixNumberHolder(isGroup, fed.Number)
	if byNumber.Owner == byName.Owner {
		byNumber.Owner = iam.ID{}
	}

	for _, other := range []iam.PosixIdentity{byName, byNumber} {
		if !other.Owner.IsZero() && other.Owner != id {
			tx.PutPosix(releasePosix(other, fed))
			displaced = append(displaced, other)
		}
	}

	p := putPosix(tx, owner, withPosixChoice(old, fed))
	if old.Name != "" {
		recordPosixChange(tx, f.m, owner, old, p)
	}

	for _, was := range displaced {
		f.replacePosix(was)
	}
}

// releasePosix returns an identity without the name and the number of a fed one.
func releasePosix(p iam.PosixIdentity, fed iam.PosixChoice) iam.PosixIdentity {
	p.FormerNames, p.FormerNumbers = allBut(p.FormerNames, iam.PosixNameDigest(fed.Name)), allBut(p.FormerNumbers, fed.Number)
	if p.Name == fed.Name {
		p.Name = ""
	}
	if p.Number == fed.Number {
		p.Number = 0
	}
	return p
}

// replacePosix gives a user or group a new name or number for the one that it had to release.
func (f feeding) replacePosix(was iam.PosixIdentity) {
	owner, exists := findPosixOwner(f.tx, was.Owner, was.IsGroup)
	p, _ := f.tx.PosixRow(was.Owner)
	if !exists || was.Name == "" || p.Choice() == was.Choice() {
		return
	}

	owner.usualName = iam.PosixNameWith(was.Name, "-local")
	recordPosixChange(f.tx, f.m, owner, was, putPosix(f.tx, owner, p))
	kind := iam.FedKindUser
	if was.IsGroup {
		kind = iam.FedKindGroup
	}

	f.displace(kind, owner.id, owner.fed, "posix", "posix")
}
