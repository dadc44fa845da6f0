package importfile

import (
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// readNestedStatus looks for restrictions in an object that is not imported, such as app_metadata. Applications often
// use its fields to keep people out.
func (r *row) readNestedStatus(object string, v jsontext.Value, chosen map[string]string) {
	if field, isChosen := chosenField(object, chosen); isChosen && field == "" {
		return
	}

	for _, item := range listItems(v) {
		r.doubtListItem(object, item)
	}

	fields := new(row).fieldsOf(v)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		path, value := object+"."+name, fields[name]
		if items := listItems(value); len(items) == 1 && items[0].Kind() == '"' { // as Keycloak's API writes each attribute
			value = items[0]
		}

		switch field, isChosen := chosenField(path, chosen); {
		case value.Kind() == 'n':
		case field != "": // the table has a column for it
		case value.Kind() == '{', value.Kind() == '[':
			r.readNestedStatus(path, value, chosen)
		case isChosen:
		case judgeColumn(name).Restricts(scalar(value)) == accountstate.ShellForbidden:
			r.doubts = append(r.doubts, doubt{name: path, kind: accountstate.ShellForbidden})
		default:
			r.doubtValue(path, scalar(value))
		}
	}
}

// listItems returns nil for a value that is not a list.
func listItems(v jsontext.Value) (items []jsontext.Value) {
	if v.Kind() != '[' || json.Unmarshal(v, &items, repeatedKeys) != nil {
		return nil
	}
	return items
}

// doubtListItem judges an item by the name of its list, or by its own type, as in "factors": [{"type": "totp"}].
func (r *row) doubtListItem(list string, item jsontext.Value) {
	if judgeColumn(list).Suggests != accountstate.NoRestriction {
		r.doubtValue(list, scalar(item))
		return
	}

	for name, value := range new(row).fieldsOf(item) {
		if strings.HasSuffix(strings.ToLower(name), "type") && judgeColumn(scalar(value)).Suggests == accountstate.SecondFactor {
			r.doubts = append(r.doubts, doubt{name: list, kind: accountstate.SecondFactor})
		}
	}
}
