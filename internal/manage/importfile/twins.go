package importfile

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Twins are rows about the same person or client. If they differ, all of them are refused, so that their order decides
// nothing.

// twinKey is a value that only one row may have.
type twinKey struct{ field, value string }

// twins describes the rows that share a twinKey.
type twins struct {
	lines []int // the first two

	first              rowDigests
	differ             bool
	differInOrg        bool
	differBesideAccess bool // in more than the status, organization, roles and groups

	isDisabled    bool // one of the rows says so
	roles, groups map[string]bool
}

type rowDigests struct {
	access, rest [sha256.Size]byte
	organization string
}

func digestsOf(one *row) (d rowDigests) {
	u := one.sentUser()
	d.organization = one.organization()
	d.access = sha256.Sum256(fmt.Appendf(nil, "%t %d %q %q", u.Active, u.DisabledUntil.Unix(), u.Roles, u.Groups))
	u.DisabledUntil = time.Time{}
	u.Active, u.DisabledBy, u.Roles, u.Groups, u.Organization, u.OrganizationTitle = false, nil, nil, nil, nil, nil

	rest, _ := json.Marshal([]any{u, one.client, one.secret, one.refusal}, json.Deterministic(true)) // the text is valid
	d.rest = sha256.Sum256(rest)
	return d
}

// twinKeys returns the keys of a user's or client's row. The address comes last.
func (f *parsedFile) twinKeys(one *row) []twinKey {
	keys := []twinKey{{fieldID, one.kind + " " + cmp.Or(one.key, iam.Fold(one.name))}}
	if id, err := iam.ParseID(one.key); err == nil && !id.IsZero() {
		keys[0].value = one.kind + " " + id.String()
	}

	switch {
	case one.key == "" && one.name == "":
		return nil
	case one.kind != kindUser:
		return keys
	case one.key == "" && !f.idsCountLines:
		keys = append(keys, twinKey{fieldExternalID, one.user.ExternalID})
	}

	// The username comes first, because it has the most twins: those with and without an ID.
	keys = slices.Insert(keys, 0, twinKey{fieldUsername, iam.Fold(one.name)})
	keys = append(keys, twinKey{fieldEmail, iam.Fold(one.user.Email)})
	return slices.DeleteFunc(keys, func(key twinKey) bool { return key.value == "" })
}

// twinSearch finds the keys that may be repeated. It keeps only their hashes, because a file can have millions.
type twinSearch struct {
	seed           maphash.Seed
	seen, repeated map[uint64]bool
}

func newTwinSearch() *twinSearch {
	return &twinSearch{maphash.MakeSeed(), map[uint64]bool{}, map[uint64]bool{}}
}

func (s *twinSearch) add(keys []twinKey) {
	for _, key := range keys {
		hash := maphash.Comparable(s.seed, key)
		if s.seen[hash] {
			s.repeated[hash] = true
		}
		s.seen[hash] = true
	}
}

// compareTwins reads the file once more if it repeats a key.
func (f *parsedFile) compareTwins(s *twinSearch) error {
	if len(s.repeated) == 0 {
		return nil
	}

	f.twins = map[twinKey]*twins{}
	return f.each(func(one *row) error {
		for _, key := range f.twinKeys(one) {
			if !s.repeated[maphash.Comparable(s.seed, key)] {
				continue
			}

			if f.twins[key] == nil {
				f.twins[key] = &twins{first: digestsOf(one), roles: map[string]bool{}, groups: map[string]bool{}}
			}
			f.twins[key].add(one)
		}
		return nil
	})
}

func (t *twins) add(one *row) {
	if len(t.lines) < 2 {
		t.lines = append(t.lines, one.line)
	}

	d := digestsOf(one)
	t.differ = t.differ || d != t.first
	t.differInOrg = t.differInOrg || d.organization != t.first.organization
	t.differBesideAccess = t.differBesideAccess || d.rest != t.first.rest
	t.isDisabled = t.isDisabled || one.saysDisabled()

	for _, name := range one.roles {
		t.roles[name] = true
	}
	for _, name := range one.groups {
		t.groups[name] = true
	}
}

// settleTwin refuses a row that has a twin. The row then takes away only the access that none of the twins gives.
func (r *run) settleTwin(one *row) {
	if len(r.file.twins) == 0 {
		return
	}

	for _, key := range r.file.twinKeys(one) {
		t := r.file.twins[key]
		isName := key.field == fieldUsername || key.field == fieldEmail

		switch {
		case t == nil || len(t.lines) < 2 || (isName && r.o.OnConflict == api.ConflictRename):
		case t.differ && key.field == fieldEmail:
			one.sharesEmail = true // only the cluster knows who has the address today
		case t.differ:
			t.refuse(one, key)
			return
		case r.repeated[t]:
			one.refuseAsTwin(key, fmt.Sprintf("is the same as in line %d", t.lines[0]))
			one.isRepeat = true
			return
		default:
			r.repeated[t] = true
		}
	}
}

func (t *twins) refuse(one *row, key twinKey) {
	other := t.lines[0]
	if one.line == other {
		other = t.lines[1]
	}

	reason := fmt.Sprintf("is also in line %d, and the rows differ. Keep only one of them", other)
	if t.differInOrg {
		one.user.Organization = nil
		reason = fmt.Sprintf("is also in line %d, but the rows name different organizations. "+
			"A person can belong to only one, so keep only one row", other)
	}

	one.refuseAsTwin(key, reason)
	one.roles, one.groups = slices.Sorted(maps.Keys(t.roles)), slices.Sorted(maps.Keys(t.groups))

	if t.isDisabled {
		one.user.Active, one.statusUnknown, one.provided = false, false, append(one.provided, fieldActive)
		one.user.DisabledUntil = time.Time{}
	}
	if t.differBesideAccess || one.kind == kindClient {
		one.unreadable, one.onlyExpiryUnreadable, one.changesNothing = true, false, !t.isDisabled
	}
}

func (r *row) refuseAsTwin(key twinKey, reason string) {
	if key.field == fieldID && r.key == "" {
		key.field = fieldUsername // the ID is derived from it
	}
	r.refuseByRule(iam.RuleDuplicate, strings.TrimPrefix(key.field, "external_"), reason)
}
