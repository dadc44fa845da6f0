package importfile

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// jsonTable decodes a JSON list into a table. The header has the fields of all entries, and null is an empty cell.
type jsonTable struct {
	table
	list   jsonList
	chosen map[string]string

	names     []string       // the fields of all entries
	inProfile []string       // the paths of the fields in their profileObjects
	columnOf  map[string]int // by the name of a field. Several spellings of a name share a column
	nested    map[int]string // the path of each column that was chosen inside an object, as in profile.email
}

func (f *parsedFile) openJSONList() error {
	list, err := findJSONList(f.text(), f.o.Columns)
	if err != nil {
		return err
	}

	t := &jsonTable{list: list, chosen: f.o.Columns}
	signs, err := t.learnFields(f.text(), f.leave)
	if err != nil {
		return err
	}

	f.format = api.FormatJSON
	if signs.isAuth0(t.names) {
		f.format = api.FormatAuth0
	}

	isAuth0 := f.format == api.FormatAuth0
	if !isAuth0 {
		t.chooseProfileFields()
	}

	t.makeHeader(func(name string) bool { return isAuth0 && isAuth0Field(name) })
	if err := t.mapColumns(t.chosenInHeader()); err != nil {
		return err
	}

	hasLogin := slices.ContainsFunc(t.columns, func(c column) bool { return isLoginField(c.field) })
	if !hasLogin && !isAuth0 && len(t.names) > 0 {
		return &Error{
			Option: "columns",
			Reason: "the file is JSON, but has no list of objects with the field \"username\" or \"email\". " +
				"Its fields are " + listOf(slices.Concat(t.names, t.inProfile)) + ". " +
				"Rename the field that people sign in with, or map it to one of these two",
		}
	}

	t.readRest = t.readStructured
	if isAuth0 {
		useAuth0Names(t.columns)
		t.readRest = t.readAuth0
	}
	return f.useTable(&t.table, t.jsonRecords)
}

func (t *jsonTable) learnFields(text io.Reader, leave func(what string)) (signs auth0Signs, err error) {
	known := map[string]bool{}
	skipped := func(name string) { leave("the field " + name + " beside the list of people") }

	err = t.list.each(text, skipped, func(v jsontext.Value, line int) error {
		object := new(row).fieldsOf(v)
		signs.readIDs(object)

		before := len(t.names)
		for name := range object {
			if !known[name] {
				known[name] = true
				t.names = append(t.names, name)
			}
		}
		slices.Sort(t.names[before:])

		for _, outer := range profileObjects {
			if object[outer].Kind() != '{' {
				continue
			}

			for name := range new(row).fieldsOf(object[outer]) {
				if path := outer + "." + name; !slices.Contains(t.inProfile, path) && len(t.inProfile) < maxColumns {
					t.inProfile = append(t.inProfile, path)
				}
			}
		}

		if len(t.names) > maxColumns {
			return &Error{Line: line, Reason: fmt.Sprintf("the entries have more than %d different fields", maxColumns)}
		}
		return nil
	})
	return signs, err
}

// profileObjects are where Okta and Ory keep a person's names and addresses.
var profileObjects = []string{"profile", "traits"}

// chooseProfileFields reads the known fields of profileObjects, if the entries have nothing else to sign in with.
func (t *jsonTable) chooseProfileFields() {
	slices.Sort(t.inProfile)

	taken := map[string]bool{}
	for _, name := range slices.Concat(t.names, slices.Collect(maps.Keys(t.chosen))) {
		field, _ := meaningOf(name, t.chosen)
		taken[field] = true
	}

	if taken[fieldUsername] || taken[fieldEmail] {
		return
	}

	chosen := map[string]string{}
	for _, path := range t.inProfile {
		_, name, _ := strings.Cut(path, ".")
		_, isChosen := chosenField(path, t.chosen)
		if m := meanings[plainHeader(name)]; m.field != "" && !m.vague && !taken[m.field] && !isChosen {
			chosen[path] = m.field
		}
	}

	maps.Copy(chosen, t.chosen)
	t.chosen = chosen
}

func listOf(names []string) string {
	const most = 30

	text, _ := iam.TidyText(graphic(strings.Join(names[:min(len(names), most)], ", ")), 600)
	return text
}

// makeHeader gives each field a column, unless the format reads that field itself.
func (t *jsonTable) makeHeader(isOwn func(name string) bool) {
	t.columnOf = map[string]int{}
	bySpelling := map[string]int{}

	for _, name := range t.names {
		field, certainty := meaningOf(name, t.chosen)
		if certainty != byChoice && isOwn(name) {
			continue
		}

		spelling := name
		if certainty == byChoice {
			spelling = "chosen " + strings.ToLower(name)
		} else if meanings[plainHeader(name)].field == field && field != "" && !isDirectoryAttribute(name) {
			spelling = "known " + plainHeader(name)
		}

		if _, found := bySpelling[spelling]; !found {
			bySpelling[spelling] = len(t.header)
			t.header = append(t.header, name)
		}
		t.columnOf[name] = bySpelling[spelling]
	}

	t.nested = map[int]string{}
	for _, path := range slices.Sorted(maps.Keys(t.chosen)) {
		outer, _, isPath := strings.Cut(path, ".")
		if isPath && hasHeader(t.names, outer) && !hasHeader(t.names, path) {
			t.nested[len(t.header)] = path
			t.header = append(t.header, path)
		}
	}
}

// chosenInHeader leaves out the restrictions that nobody has today, because many programs then omit the field.
func (t *jsonTable) chosenInHeader() map[string]string {
	chosen := maps.Clone(t.chosen)
	maps.DeleteFunc(chosen, func(name, field string) bool {
		return !hasHeader(t.header, name) && slices.Contains(restrictionFields, field)
	})
	return chosen
}

func (t *jsonTable) jsonRecords(text io.Reader, _ int, use func(record) error) error {
	return t.list.each(text, func(string) {}, func(v jsontext.Value, line int) error { return use(t.decode(v, line)) })
}

func (t *jsonTable) decode(v jsontext.Value, line int) record {
	var faults row
	object := faults.fieldsOf(v)

	values := make([]jsontext.Value, len(t.columns))
	for name, value := range object {
		i, hasColumn := t.columnOf[name]
		switch {
		case !hasColumn:
		case values[i] == nil || scalar(values[i]) == "":
			values[i] = value
		case scalar(value) != "" && scalar(value) != scalar(values[i]):
			faults.refuse(printable(t.header[i]), "occurs twice with different values: remove one of them")
		}
	}

	for i, path := range t.nested {
		values[i] = object.at(path)
	}

	cells := make([]string, len(values))
	for i, value := range values {
		cells[i] = cellOf(value, t.columns[i])
		if t.columns[i].field == fieldHash && object.hasFirebaseHash() {
			cells[i] = fmt.Sprintf(`{"passwordHash":%s,"salt":%s}`, object["passwordHash"], object["salt"])
		}
	}

	return record{cells: cells, line: line, whole: true, object: object, fault: faults.refusal}
}

// hasFirebaseHash tells whether an entry is from "firebase auth:export", which keeps the salt apart from the hash.
func (o jsonObject) hasFirebaseHash() bool {
	return o["localId"] != nil && o["passwordHash"].Kind() == '"' && o["salt"].Kind() == '"'
}

// at returns the value at a path such as profile.email, or nil.
func (o jsonObject) at(path string) jsontext.Value {
	outer, rest, _ := strings.Cut(path, ".")
	for _, name := range slices.Sorted(maps.Keys(o)) {
		if sameHeader(name, path) {
			return o[name]
		}
		if sameHeader(name, outer) && o[name].Kind() == '{' {
			return new(row).fieldsOf(o[name]).at(rest)
		}
	}
	return nil
}

// cellOf returns a value as a CSV file would have it. v is nil if the entry lacks the field.
func cellOf(v jsontext.Value, c column) string {
	switch {
	case v == nil && c.field == fieldActive: // many lists have a status only for those who are not active
		return "yes"
	case !isStructured(v):
		return scalar(v)
	case fitsCell(v, c):
		if items := listItems(v); len(items) == 1 && !c.isList() && !isStructured(items[0]) {
			return scalar(items[0])
		}

		v = v.Clone()
		_ = v.Compact() // the decoder has checked it
		return string(v)
	case c.field == fieldActive:
		return "yes" // readStructured asks about a restriction in it
	}
	return ""
}

// fitsCell tells whether a column reads an object or a list. Keycloak's API writes each single value as a list.
func fitsCell(v jsontext.Value, c column) bool {
	if c.isList() || c.field == fieldOrganization || strings.HasPrefix(c.field, fieldAttributes+".") {
		return true
	}

	items := listItems(v)
	return c.field != "" && len(items) == 1 && !isStructured(items[0])
}

// readStructured reads the objects and lists that have no cell. They are left behind, but may restrict the account.
func (t *jsonTable) readStructured(r *row, object jsonObject) {
	var names []string
	for name, v := range object {
		if i, hasColumn := t.columnOf[name]; isStructured(v) && (!hasColumn || !fitsCell(v, t.columns[i])) {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	for _, name := range names {
		if v := object[name]; !r.readAuth0Nested(name, v, t.chosen) && !isBlank(v) {
			t.leaveObject(r, name, v)
			r.readNestedStatus(name, v, t.chosen)
		}
	}
}

// leaveObject reports an object as left behind. If some of its fields are read, it reports only the others.
func (t *jsonTable) leaveObject(r *row, path string, v jsontext.Value) {
	isPartlyRead := false
	for i, read := range t.nested {
		if t.columns[i].field != "" && sameHeader(read, path) {
			return
		}
		isPartlyRead = isPartlyRead || strings.HasPrefix(iam.Fold(read), iam.Fold(path)+".")
	}

	if !isPartlyRead {
		r.leave("values of " + path)
		return
	}

	fields := new(row).fieldsOf(v)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !isBlank(fields[name]) {
			t.leaveObject(r, path+"."+name, fields[name])
		}
	}
}
