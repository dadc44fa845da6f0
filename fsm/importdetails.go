package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"reflect"
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// details are fields that imports carry, and that most sources do not have. Each function copies fields that change
// together. iam.Imported.Details depends on their order: only append.
type details[R any] []func(to, from *R)

var (
	scopeDetails = details[iam.Scope]{
		func(to, from *iam.Scope) { to.Action = from.Action },
	}
	roleDetails = details[iam.Role]{
		func(to, from *iam.Role) { to.SecondFactor = from.SecondFactor },
		func(to, from *iam.Role) { to.DirectoryName, to.ExternalID = from.DirectoryName, from.ExternalID },
		func(to, from *iam.Role) { to.Protected = from.Protected },
		func(to, from *iam.Role) { to.BuiltIn = from.BuiltIn },
	}
)

func copyPreviousSecret(to, from *iam.Client) {
	to.PreviousDigest, to.PreviousHash, to.PreviousUntil = from.PreviousDigest, from.PreviousHash, from.PreviousUntil
	to.OlderSecrets = from.OlderSecrets
}

// encoded returns the details of a row, without its other fields; nil if none is set.
func (d details[R]) encoded(row *R) []byte {
	var only R
	for _, copyDetail := range d {
		copyDetail(&only, row)
	}

	if reflect.ValueOf(&only).Elem().IsZero() { // as for most rows
		return nil
	}

	var none R
	if encoded := store.Encode(&only); !bytes.Equal(encoded, store.Encode(&none)) {
		return encoded
	}
	return nil
}

// marks returns a digest of each detail of the source's row, with zeros for a detail that is not set. It returns nil if
// no detail is set.
func (d details[R]) marks(theirs *R) []byte {
	if d.encoded(theirs) == nil {
		return nil
	}

	marks := make([]byte, len(d)*markBytes)
	for i := range d {
		if encoded := d[i : i+1].encoded(theirs); encoded != nil {
			sum := sha256.Sum256(encoded)
			copy(marks[i*markBytes:], sum[:markBytes])
		}
	}
	return marks
}

// merge copies the details whose marks have changed. A detail that the source never had keeps its local value.
func (d details[R]) merge(here, theirs *R, was, now []byte) {
	for i, copyDetail := range d {
		if markAt(was, i) != markAt(now, i) {
			copyDetail(here, theirs)
		}
	}
}

func markAt(marks []byte, i int) (mark [markBytes]byte) {
	copy(mark[:], marks[min(len(marks), i*markBytes):])
	return mark
}

// secretless tells whether a confidential client authenticates by keys or a certificate alone.
func secretless(c iam.Client) bool {
	return c.Type == iam.Confidential && c.SecretHash == "" && len(c.SecretDigest) == 0 && c.AuthMethod() != iam.AuthBasic
}

func checkUserDetails(u iam.User) error {
	if err := cmp.Or(
		iam.CheckText("owning_provider", u.Ownership.Name, 50),
		checkMoments(moment{"owner_confirmed_at", u.Ownership.ConfirmedAt}),
	); err != nil {
		return err
	}

	if len(u.PreviousHashes) > iam.MaxPreviousHashes || slices.ContainsFunc(u.PreviousHashes, func(hash string) bool { return len(hash) > iam.MaxHashLength }) {
		return iam.Invalid("previous_hashes", "must list at most %d password hashes, of at most %d bytes each", iam.MaxPreviousHashes, iam.MaxHashLength)
	}
	return checkMoments(moment{"confirmed_apart", u.ConfirmedApart})
}

func checkClientDetails(c iam.Client) error {
	switch {
	case c.Registrant != "" && c.Registrant != iam.RegisteredItself && c.Registrant != iam.RegisteredByDocument:
		return iam.Invalid("registrant", "must be \"registration\" or \"document\"")
	case len(c.ManageDigest) != 0 && len(c.ManageDigest) != sha256.Size:
		return iam.Invalid("registration_token_digest", "must be a SHA-256 digest")
	case len(c.PreviousHash) > iam.MaxHashLength:
		return iam.Invalid("previous_secret_hash", "must be at most %d bytes", iam.MaxHashLength)
	case len(c.OlderSecrets) >= iam.MaxOldSecrets:
		return iam.Invalid("older_secrets", "must have at most %d entries", iam.MaxOldSecrets-1)
	}

	for _, s := range c.OlderSecrets {
		if len(s.Hash) > iam.MaxHashLength {
			return iam.Invalid("older_secrets", "must have hashes of at most %d bytes", iam.MaxHashLength)
		}
		if err := checkMoments(moment{"older_secrets", s.Until}); err != nil {
			return err
		}
	}
	return cmp.Or(c.Hold.Check(), checkMoments(moment{"previous_secret_until", c.PreviousUntil}))
}

const markBytes = iam.MarkBytes

// columnGroups holds the marks of a source row's parts. Each part is compared separately.
type columnGroups struct {
	marks []byte
	buf   []byte
	grow  bool // rows may have been marked when there were fewer parts
}

// add appends the mark of a part that consists of these values. Each value is prefixed with its length, so that
// different lists never have the same encoding.
func (p *columnGroups) add(values ...string) {
	p.buf = p.buf[:0]
	for _, v := range values {
		p.buf = binary.AppendUvarint(p.buf, uint64(len(v)))
		p.buf = append(p.buf, v...)
	}
	sum := sha256.Sum256(p.buf)
	p.marks = append(p.marks, sum[:markBytes]...)
}

// forget clears the mark of a part, so that the next import treats the part as changed.
func (p *columnGroups) forget(part int) {
	for i := range markBytes {
		p.marks[part*markBytes+i] = 0
	}
}

// changed tells whether a part differs from the last import. A part that the earlier version did not mark counts as unchanged, or adding a
// new part would overwrite local edits.
func (p *columnGroups) changed(was []byte, part int) bool {
	from, to := part*markBytes, (part+1)*markBytes
	if p.grow && len(was) > 0 {
		return len(was) >= to && !bytes.Equal(was[from:to], p.marks[from:to])
	}
	return len(was) != len(p.marks) || !bytes.Equal(was[from:to], p.marks[from:to])
}

// same tells whether nothing has changed.
func (p *columnGroups) same(was []byte) bool { return bytes.Equal(was, p.marks) }

func moments(all ...iam.Time) []string {
	out := make([]string, len(all))
	for i, t := range all {
		out[i] = strconv.FormatInt(int64(t), 10)
	}
	return out
}

// renameBuiltInRole makes room for a role of the source that happens to be called support or audit-reader. If the two were merged,
// its holders would become the help desk or auditors.
func (b *importing) renameBuiltInRole(role iam.Role) {
	b.roles[role.Name] = iam.ID{}
	renamed := moveBuiltInRole(b.tx, b.m, role)
	b.audit("role.saved", role.ID.String(), "name="+renamed)
	b.note("name", "a built-in role had the same name. To keep the two roles apart, Keystone renamed the built-in role to "+renamed)
}

// makeRoomForScope keeps an application's scope support:users and the help desk's apart. It refuses the row, and returns false, if
// the other one is in use here.
func (b *importing) makeRoomForScope(s iam.Scope) bool {
	if takesHelpDeskScope(b.tx, s) {
		removeHelpDeskScope(b.tx, b.m)
		clear(b.roles)
		delete(b.scopes, s.Name)
		b.note("name", "Keystone had a built-in scope with the same name, \"support:users\", for its help desk role. "+
			"Nobody was using that role, so Keystone removed the role and the built-in scope")
	}

	if _, inUse := b.tx.Scope(iam.HelpDeskScopeID); inUse && isNamesakeOfHelpDeskScope(s) {
		b.refuse(iam.ImportScope, s.ID, "name", "this name belongs to Keystone's built-in help desk scope, which is in use. Rename your scope in the source system")
		return false
	}
	return true
}

// mayGiveScope withholds the help desk's scope unless the source is a Keystone cluster that has brought the same scope.
func (b *importing) mayGiveScope(s iam.Scope) bool {
	if s.ID != iam.HelpDeskScopeID {
		return true
	}
	_, brought := b.known(iam.ImportScope, s.ID)
	return brought
}

// takeProtection imports iam.GroupOptions. A field that the source has never set keeps its local value.
func (b *importing) takeProtection(g *iam.Group, theirs iam.Group, rec *iam.Imported) {
	theirs.ManagedBy = b.localGroupIDs(theirs.ManagedBy)
	marks := b.groupDetails().marks(&theirs)
	b.groupDetails().merge(g, &theirs, rec.Details, marks)
	rec.Details = marks
}

// localGroupIDs returns the ids that groups of the source have here. A group that has not arrived yet usually keeps its id. If it is
// merged with a local group instead, it manages nothing until the next import.
func (b *importing) localGroupIDs(theirs []iam.ID) (here []iam.ID) {
	for _, id := range theirs {
		if rec, known := b.known(iam.ImportGroup, id); known {
			id = rec.Local()
		}
		here = append(here, id)
	}
	return iam.SortedIDs(here)
}

// groupDetails depends on the command version, because the stored marks are as long as this list.
func (b *importing) groupDetails() (all details[iam.Group]) {
	for i := range iam.GroupOptions {
		all = append(all, iam.GroupOptions[i].Copy)
	}

	if b.m.Version.Predates(iam.GrantsAreAccountable) {
		return all[:3]
	}
	return all
}

// holdAfterImport turns the help desk's hold into an administrator's hold if the source has disabled the person too,
// because the person has then left.
func holdAfterImport(here iam.Hold, theirs iam.User, merged iam.Hold) iam.Hold {
	if here == iam.HoldHelpDesk && !theirs.Active && theirs.Hold != iam.HoldHelpDesk {
		return iam.HoldDisabled
	}
	return merged
}
