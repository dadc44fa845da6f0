package importfile

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

const (
	maxNamed      = 10_000 // roles, and groups, of one file
	maxLeftBehind = 100    // different things that are listed
	maxNamesOfRow = 1000   // roles, and groups, of one person
	maxProvided   = 200    // attributes that a second run can remove
)

// survey holds the facts about a whole file that must be known before its first person is imported.
type survey struct {
	rows     int // users and clients
	roles    catalog
	groups   catalog
	provided map[string]bool
	left     map[string]int

	sample        userSample
	twins         map[twinKey]*twins
	organizations keySpellings
	lowestKeys    map[string]string // organizationRank by organizationName

	hasUnreadable bool // some row may suspend its user
	idsCountLines bool // the external IDs are numbers, and none is higher than the number of rows

	hasUserRole   bool // for some people only, so the others get iam.RoleOwnProfile
	definesGroups bool // the file defines its groups, rather than only naming them
}

// catalog holds the roles or groups of a file, whether it defines them or only names them.
type catalog struct {
	rows       []*row
	byName     map[string]*row
	byFileName map[string]*row // roles, by roleKey
}

func (c *catalog) add(r *row) (first *row) {
	if first = c.byName[iam.Fold(r.name)]; first != nil {
		return first
	}

	if c.byName == nil {
		c.byName = map[string]*row{}
	}

	c.byName[iam.Fold(r.name)], c.rows = r, append(c.rows, r)
	return r
}

// respell gives a role or group the spelling that sorts first, so that the order of the rows doesn't matter.
func (r *row) respell(name string) {
	if name == r.name || iam.Fold(name) != iam.Fold(r.name) {
		return
	}

	r.name = min(r.name, name)
	if len(r.notes) == 0 {
		r.note("name", "has several spellings in the file, which are all imported as the same "+r.kind)
	}
}

func (f *parsedFile) takeSurvey() error {
	f.provided, f.roles.byFileName, f.organizations = map[string]bool{}, map[string]*row{}, keySpellings{}
	f.lowestKeys = map[string]string{}
	search, highestID := newTwinSearch(), 0

	var undecided doubts
	var hasPosix, someLackUserRole bool
	err := f.parse(f.text(), func(r *row) error {
		if first := f.groups.byName[iam.Fold(r.name)]; r.kind == kindGroup && first != nil && first.name != r.name {
			return &Error{
				Line: r.line,
				Reason: fmt.Sprintf("the groups %q and %q differ only in letter case, and would become one: rename one of them",
					printable(first.name), printable(r.name)),
			}
		}

		f.prepare(r)
		if r.hasOtherDateOrder {
			return otherDateOrderIn(r.line)
		}

		undecided.add(r)
		hasPosix = hasPosix || r.isPosix
		someLackUserRole = someLackUserRole || r.lacksUserRole()

		for _, field := range r.provided {
			if len(f.provided) < maxProvided || !strings.HasPrefix(field, fieldAttributes) {
				f.provided[field] = true
			}
		}

		for _, what := range r.left {
			f.leave(what)
		}

		if r.kind == kindUser || r.kind == kindClient {
			f.rows++
			f.hasUnreadable = f.hasUnreadable || r.unreadable
			search.add(f.twinKeys(r))
		}
		if r.kind == kindUser {
			f.sample.add(r)
			f.addOrganization(r)
			highestID = max(highestID, lineNumberIn(r.user.ExternalID))
		}

		switch {
		case f.o.MaxRows > 0 && f.rows > f.o.MaxRows:
			return &Error{Reason: fmt.Sprintf("the file has more than %d rows: import it with keystone import --from FILE", f.o.MaxRows)}
		case max(len(f.roles.rows), len(f.groups.rows)) > maxNamed:
			return errTooManyNamed(r.line)
		}
		return nil
	})
	if err == nil && undecided.stops && !f.o.IgnoreUnknownStatus {
		return undecided.refusal()
	}

	if f.roles.byName[iam.RoleUser] != nil && someLackUserRole {
		f.addOwnProfileRole()
	}

	f.idsCountLines = highestID > 0 && highestID <= f.rows
	f.groups.rows = slices.DeleteFunc(f.groups.rows, func(g *row) bool { return !g.isOperators && !f.definesGroups })
	f.groups.parentsFirst()
	for _, g := range f.groups.rows {
		if g.isPosix || (hasPosix && !f.definesGroups) {
			g.notePosixName(iam.PosixNameOfGroup(iam.Group{Name: g.name}))
		}
	}

	if err != nil {
		return err
	}
	if f.Rows() == 0 {
		return &Error{Reason: "the file was read as " + f.format + ", but contains no users"}
	}
	return f.compareTwins(search)
}

func (s *survey) addOrganization(r *row) {
	key := r.organization()
	s.organizations.add(key)
	if key == "" || r.refused() {
		return
	}

	name, rank := r.organizationName(), r.organizationRank()
	s.lowestKeys[name] = min(rank, cmp.Or(s.lowestKeys[name], rank))
}

// lineNumberIn returns 0 for an empty ID, and more than any file has lines for an ID that is not a number.
func lineNumberIn(id string) int {
	if id == "" {
		return 0
	}
	if n, err := strconv.Atoi(id); err == nil {
		return n
	}
	return math.MaxInt
}

func (r *row) lacksUserRole() bool {
	return r.kind == kindUser && !r.refused() && !r.user.Robot && !slices.ContainsFunc(r.roles, func(name string) bool { return strings.EqualFold(name, iam.RoleUser) })
}

func errTooManyNamed(line int) error {
	return &Error{Line: line, Reason: fmt.Sprintf("the file has more than %d roles or groups", maxNamed)}
}

// leave counts something in the file that is not imported.
func (s *survey) leave(what string) {
	if s.left == nil {
		s.left = map[string]int{}
	}

	what, _ = iam.TidyText(graphic(what), 400)
	if s.left[what] == 0 && len(s.left) >= maxLeftBehind {
		what = "other things"
	}
	s.left[what]++
}

// Rows counts the roles, groups, people and clients of the file.
func (f *parsedFile) Rows() int { return len(f.roles.rows) + len(f.groups.rows) + f.rows }

// prepare gives a row, and the roles and groups that it refers to, their names in the cluster. It also adds these roles
// and groups to the catalogs.
func (f *parsedFile) prepare(r *row) {
	switch r.kind {
	case kindRole:
		f.role(r)
	case kindUser:
		r.readDates(f.o.DateOrder, time.Now())
		r.nameUser()
		r.setSecondFactor(f.o.IgnoreUnknownStatus)
		if r.isPosix && r.user.PosixName == "" {
			r.notePosixName(iam.PosixNameOfUser(iam.User{Username: r.user.Username, Email: r.user.Email}))
		}
	}

	if max(len(r.roles), len(r.groups)) > 2*maxNamesOfRow { // a directory names each group twice: by memberOf, and by member
		r.refuse("", fmt.Sprintf("has more than %d roles or groups", maxNamesOfRow))
	}

	if r.refused() && r.kind == kindGroup {
		r.roles, r.groups = nil, nil
	} else if r.refused() {
		return
	}

	r.roles = renamed(r.roles, func(name string) *row { return f.role(&row{line: r.line, kind: kindRole, name: name}) })
	r.groups = renamedGroups(r.groups, func(name string, isFull bool) *row {
		g := f.groups.add(&row{line: r.line, kind: kindGroup, name: name})
		if !f.definesGroups {
			g.respell(name)
		}

		g.isOperators = g.isOperators || isFull || r.organization() == ""
		return g
	})

	r.hasClusterNames = true
	if r.kind == kindGroup {
		*f.groups.add(r), f.definesGroups = *r, true // a member may have named it before
	}
}

// renamed returns the names that roles or groups have in the cluster. They are sorted, so that another order in the
// file is not a change.
func renamed(names []string, find func(string) *row) []string {
	here := make([]string, len(names))
	for i, name := range names {
		here[i] = find(name).name
	}
	slices.Sort(here)
	return slices.Compact(here)
}

// renamedGroups is renamed for groups, whose names keep their iam.GroupMark. A full name means the same for everybody.
func renamedGroups(names []string, find func(name string, isFull bool) *row) []string {
	return renamed(names, func(written string) *row {
		name, hasMark := iam.CutGroupMark(written)
		if hasMark {
			return &row{name: iam.GroupMark + find(name, true).name}
		}

		_, _, isFull := iam.SplitOrganizationGroup(name)
		return find(name, isFull)
	})
}

// parentsFirst orders the groups so that parents come first, as a batch requires. It breaks the cycles that directories
// allow.
func (c *catalog) parentsFirst() {
	const entered, placed = 1, 2
	state, ordered := map[*row]int{}, make([]*row, 0, len(c.rows))
	var place func(r *row)
	place = func(r *row) {
		if state[r] != 0 {
			return
		}

		state[r] = entered
		r.groups = slices.DeleteFunc(r.groups, func(name string) bool {
			parent := c.byName[iam.Fold(name)]
			place(parent)
			if state[parent] == entered {
				r.note("parents", fmt.Sprintf("the membership in the group %q was left out, because this group would otherwise be a member of itself", printable(name)))
			}
			return state[parent] == entered
		})

		state[r], ordered = placed, append(ordered, r)
	}
	for _, r := range c.rows {
		place(r)
	}

	c.rows = ordered
}

// each reads the file again, and hands on its rows in the order of an import.
func (f *parsedFile) each(use func(*row) error) error {
	for _, r := range slices.Concat(f.roles.rows, f.groups.rows) {
		r.identify(f.source)
		if err := use(r); err != nil {
			return err
		}
	}

	return f.parse(f.text(), func(r *row) error {
		if r.kind != kindUser && r.kind != kindClient {
			return nil
		}
		f.prepare(r)
		if f.hasUserRole && r.lacksUserRole() {
			r.roles = append(r.roles, iam.RoleOwnProfile)
		}

		r.identify(f.source)
		return use(r)
	})
}

func (f *parsedFile) leftBehind() []api.ImportLeftBehind {
	all := []api.ImportLeftBehind{}
	for _, what := range slices.Sorted(maps.Keys(f.left)) {
		all = append(all, api.ImportLeftBehind{What: what, Count: f.left[what]})
	}
	return all
}
