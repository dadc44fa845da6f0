package applyfile

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/state/settings"
)

const (
	maxProblems = 50
	maxDepth    = 32
	// Aliases can expand a small file into a huge one. The limit is minBudget bytes, plus expansion times the file's
	// size.
	minBudget = 4 << 20
	expansion = 4
	nodeCost  = 4
)

// decoder turns YAML into JSON values. The Go type decides what a scalar means, so the values no, 007 and 1.10 stay
// strings where a string is expected.
type decoder struct {
	dialect  dialect
	secrets  Secrets
	lines    map[string]int
	names    entryNames
	problems []Problem
	budget   int
	blank    []string // top-level lists that have a key but no value
}

// pair is one key and value of a mapping.
type pair struct{ key, value *yaml.Node }

func (d *decoder) fail(n *yaml.Node, path, format string, args ...any) any {
	if len(d.problems) < maxProblems && d.budget >= 0 {
		d.problems = append(d.problems, Problem{n.Line, cmp.Or(d.names.in(path), "the file") + " " + fmt.Sprintf(format, args...)})
	}
	return nil
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// isBlank tells whether a value is left out after its key, as by a template whose variable is not set.
func isBlank(n *yaml.Node) bool {
	n = cmp.Or(n.Alias, n)
	return isNull(n) && n.Value == ""
}

// isEmptyText is isBlank for a template that also puts the value in quotes.
func isEmptyText(n *yaml.Node) bool {
	n = cmp.Or(n.Alias, n)
	return n.Kind == yaml.ScalarNode && strings.TrimSpace(n.Value) == ""
}

var plainTags = []string{"!!null", "!!bool", "!!str", "!!int", "!!float", "!!timestamp", "!!seq", "!!map", "!!merge"}

// enter follows an alias, and returns nil for a node that must not be read.
func (d *decoder) enter(n *yaml.Node, path string, depth int) *yaml.Node {
	at := n
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}

	cost := nodeCost + len(n.Value)
	switch {
	case cost > d.budget || depth > maxDepth:
		d.fail(at, "", "is nested too deeply, or its YAML aliases expand to too much data")
		d.budget = -1
	case !slices.Contains(plainTags, n.ShortTag()):
		d.fail(at, path, "has a YAML tag, which is not supported: if a string begins with !, put it in quotes")
	default:
		d.budget -= cost
		return n
	}
	return nil
}

// value decodes a node as a value of type t. It returns nil for null, and after a problem.
func (d *decoder) value(n *yaml.Node, t reflect.Type, path string, depth int) any {
	if n = d.enter(n, path, depth); n == nil || isNull(n) {
		return nil
	}

	switch t = bare(t); {
	case t == reflect.TypeFor[api.KeySet]():
		return d.keySet(n, path, depth)
	case t == reflect.TypeFor[time.Time]():
		return d.scalar(n, reflect.String, path)
	case t.Kind() == reflect.Struct && n.Kind == yaml.ScalarNode && reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()):
		return n.Value // its short form
	case t.Kind() == reflect.Struct:
		return d.object(n, t, path, depth)
	case t.Kind() == reflect.Map:
		values := map[string]any{}
		for _, p := range d.pairs(n, path, depth) {
			values[p.key.Value] = d.value(p.value, t.Elem(), d.mark(path, p.key), depth+1)
		}
		return values
	case t.Kind() == reflect.Slice:
		return d.list(n, t.Elem(), path, depth)
	}
	return d.scalar(n, t.Kind(), path)
}

// bare strips pointers and api.Patch from a type.
func bare(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return bare(t.Elem())
	}
	if patch, ok := reflect.Zero(t).Interface().(interface{ Inner() reflect.Type }); ok {
		return bare(patch.Inner())
	}
	return t
}

func (d *decoder) scalar(n *yaml.Node, kind reflect.Kind, path string) any {
	word := strings.ToLower(n.Value)
	switch kind {
	case reflect.String:
		if n.Kind != yaml.ScalarNode {
			return d.fail(n, path, "must be a string: put it in quotes if it has a colon or brackets")
		}
		return n.Value
	case reflect.Bool:
		if yes := slices.Contains([]string{"true", "yes", "on"}, word); yes || slices.Contains([]string{"false", "no", "off"}, word) {
			return yes
		}
		return d.fail(n, path, "must be true or false")
	}

	number, err := strconv.ParseInt(word, 10, 64)
	if err != nil {
		return d.fail(n, path, "must be a whole number, without a unit")
	}
	return number
}

func (d *decoder) list(n *yaml.Node, of reflect.Type, path string, depth int) any {
	if n.Kind != yaml.SequenceNode {
		return d.fail(n, path, "must be a list: write [a, b], or begin each item with a dash")
	}

	items := []any{}
	for i, item := range n.Content {
		at := fmt.Sprintf("%s[%d]", path, i)
		d.lines[strings.ToLower(at)] = item.Line
		if depth == 1 {
			d.names.note(at, cmp.Or(item.Alias, item))
		}
		if isNull(cmp.Or(item.Alias, item)) || (of.Kind() == reflect.String && isEmptyText(item)) {
			d.fail(item, at, "is empty")
		}

		items = append(items, d.value(item, of, at, depth+1))
	}
	return items
}

// pairs returns the keys and values of a mapping, including those that << merges into it.
func (d *decoder) pairs(n *yaml.Node, path string, depth int) (all []pair) {
	if n.Kind != yaml.MappingNode {
		d.fail(n, path, "must have fields, each written as name: value")
		return nil
	}

	seen := map[string]int{}
	var merged []*yaml.Node
	for i := 0; i+1 < len(n.Content); i += 2 {
		switch key, value := d.enter(n.Content[i], path, depth), n.Content[i+1]; {
		case key == nil:
		case key.Kind != yaml.ScalarNode:
			d.fail(key, path, "contains a YAML key that is not a string. An unfilled template placeholder such as {{ name }} can cause this: replace each placeholder with its value")
		case seen[key.Value] > 0:
			d.fail(key, join(path, key), "appears twice: it is already on line %d", seen[key.Value])
		case key.ShortTag() == "!!merge" && value.Kind == yaml.SequenceNode:
			merged = append(merged, value.Content...)
		case key.ShortTag() == "!!merge":
			merged = append(merged, value)
		default:
			seen[key.Value] = key.Line
			all = append(all, pair{key, value})
		}
	}

	for _, source := range merged {
		if source = d.enter(source, path, depth+1); source == nil {
			continue
		}

		for _, p := range d.pairs(source, path, depth+1) {
			if seen[p.key.Value] == 0 {
				seen[p.key.Value] = p.key.Line
				all = append(all, p)
			}
		}
	}
	return all
}

// harmless matches the keys that errors may quote. Other keys could be secrets, or contain terminal escape codes.
var harmless = regexp.MustCompile(`^[A-Za-z][A-Za-z_-]{0,47}$`)

func join(path string, key *yaml.Node) string {
	name := key.Value
	if !harmless.MatchString(name) {
		name = "…"
	}
	return strings.TrimPrefix(path+"."+name, ".")
}

// mark records the line of a field, and returns its path.
func (d *decoder) mark(path string, key *yaml.Node) string {
	path = join(path, key)
	d.lines[strings.ToLower(path)] = key.Line
	return path
}

// membersOf returns the types of a struct's fields, by their JSON names.
func membersOf(t reflect.Type) map[string]reflect.Type {
	members := map[string]reflect.Type{}
	for _, f := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
			members[name] = f.Type
		}
	}
	return members
}

// removable holds the top-level fields for which null means removal.
var removable = membersOf(reflect.TypeFor[api.InfrastructureChange]())

// admissionLists say who or what is admitted. If one of them has no value, a template has probably lost it, so the
// cluster must be able to tell it from a list that is left out.
var admissionLists = []string{"allowed_groups", "allowed_roles", "allowed_ips", "organizations"}

// otherLimits are like the admissionLists, except that a spelled-out null counts as absent.
var otherLimits = strings.Fields(`
	audiences grant_types token_roles events passwords user_filter second_factor protected first_party limit_roles
	no_passwords require_pushed_authorization_requests dpop_bound_access_tokens
	tls_client_certificate_bound_access_tokens require_second_person`)

// object reads a struct. A null field counts as absent, unless it is removable or a limit.
func (d *decoder) object(n *yaml.Node, t reflect.Type, path string, depth int) any {
	members, values := membersOf(t), map[string]any{}
	for _, p := range d.pairs(n, path, depth) {
		name, at := p.key.Value, d.mark(path, p.key)
		var value any
		switch member, known := members[name]; {
		case path == "" && (strings.HasPrefix(name, "x-") || name == "$schema"): // a place for anchors, and a hint for editors
		case strings.ContainsRune(name, '\u00a0'):
			d.fail(p.key, path, noBreakSpace)
		case !known:
			d.fail(p.key, at, "is not a known field%s", suggest(name, slices.Sorted(maps.Keys(members))))
		case at == "settings":
			value = d.settings(p.value, depth+1)
		case path == "" && removable[name] != nil && isNull(p.value) && p.value.Value != "": // spelled out, and not just left empty
			values[name] = nil
		case path == "" && member.Kind() == reflect.Slice && isNull(p.value):
			d.blank = append(d.blank, name)
		case slices.Contains(admissionLists, name) && isNull(cmp.Or(p.value.Alias, p.value)):
			values[name] = nil
		case slices.Contains(otherLimits, name) && isBlank(p.value) && bare(member).Kind() == reflect.Bool:
			d.fail(p.key, at, "has no value. Write true or false") // the cluster would read null as false
		case slices.Contains(otherLimits, name) && isBlank(p.value):
			values[name] = nil
		case durationUnits[name] != 0 && isDuration(p.value):
			value = d.duration(p.value, durationUnits[name], at)
		case name == "kind" && isEmptyText(p.value):
			d.fail(p.key, at, "has no value")
		case isAttachment(name):
			value = d.attachment(p.value, name, at, depth+1)
		case isSecret(name) && bare(member).Kind() != reflect.Bool: // must_change_password is no secret
			value = d.secret(p.value, at, depth+1)
		default:
			value = d.value(p.value, member, at, depth+1)
		}

		if value != nil {
			values[name] = value
		}
	}
	return values
}

// suggest returns a hint for a misspelled field: the name that best matches its beginning and end, or else a pointer to
// the schema.
func suggest(given string, names []string) string {
	given = strings.ToLower(strings.ReplaceAll(given, "-", "_"))
	best, score := "", len(given)*2/3
	for _, name := range names {
		lower, head, tail := strings.ToLower(name), 0, 0
		most := min(len(given), len(lower))
		for head < most && given[head] == lower[head] {
			head++
		}

		for head+tail < most && given[len(given)-1-tail] == lower[len(lower)-1-tail] {
			tail++
		}

		if head+tail > score || (head+tail == score && best != "" && len(name) < len(best)) {
			best, score = name, head+tail
		}
	}

	if best == "" {
		return ": check its indentation, or see keystone apply --schema"
	}
	return ": did you mean " + best + "?"
}

// settings reads the settings in the same form as a node's configuration: names in any letter case, and lists as YAML
// lists.
func (d *decoder) settings(n *yaml.Node, depth int) any {
	if n = d.enter(n, "settings", depth); n == nil || isNull(n) {
		return nil
	}

	values := map[string]any{}
	for _, p := range d.pairs(n, "settings", depth) {
		at := d.mark("settings", p.key)
		row, known := settings.Find(p.key.Value)
		_, twice := values[row.Name]
		switch {
		case !known:
			d.fail(p.key, at, "is not a cluster-wide setting%s", suggest(p.key.Value, settingNames()))
		case twice:
			d.fail(p.key, at, "is there twice")
		case isEmptyText(p.value): // the default may be less strict, so it must be spelled out
			d.fail(p.key, at, "has no value. Give it a value, or write null to restore its default")
		case row.List && cmp.Or(p.value.Alias, p.value).Kind == yaml.SequenceNode:
			items, _ := d.value(p.value, reflect.TypeFor[[]string](), at, depth+1).([]any)
			words := make([]string, len(items))
			for i, item := range items {
				words[i], _ = item.(string)
			}

			values[row.Name] = strings.Join(words, ",")
			if len(words) == 0 && row.Default == "" { // the cluster may refuse an empty text
				values[row.Name] = nil
			}
		default:
			values[row.Name] = d.value(p.value, reflect.TypeFor[string](), at, depth+1)
		}
	}
	return values
}

func settingNames() (names []string) {
	for _, row := range settings.All() {
		names = append(names, row.Name)
	}
	return names
}

// keySet reads a JWK Set, written as YAML or as a text with JSON.
func (d *decoder) keySet(n *yaml.Node, path string, depth int) any {
	text := jsontext.Value(n.Value)
	if n.Kind != yaml.ScalarNode {
		text, _ = json.Marshal(d.texts(n, path, depth), json.Deterministic(true))
	}
	if !text.IsValid() || text.Kind() != '{' {
		return d.fail(n, path, "must be a JWK Set")
	}
	return text
}

// numericKeyFields hold numbers: in a SPIFFE bundle, and in the keys of issuers that say when each is valid.
var numericKeyFields = []string{"spiffe_sequence", "spiffe_refresh_hint", "nbf", "exp", "iat"}

// texts reads a tree of any shape whose leaves are strings, as in a JWK. The only exceptions are booleans, for the
// field ext, and numbers in the numericKeyFields.
func (d *decoder) texts(n *yaml.Node, path string, depth int) any {
	switch n = d.enter(n, path, depth); {
	case n == nil || isNull(n):
		return nil
	case n.Kind == yaml.MappingNode:
		values := map[string]any{}
		for _, p := range d.pairs(n, path, depth) {
			values[p.key.Value] = d.texts(p.value, path, depth+1)
			number, err := strconv.ParseUint(p.value.Value, 10, 64)
			if err == nil && p.value.ShortTag() == "!!int" && slices.Contains(numericKeyFields, p.key.Value) {
				values[p.key.Value] = number
			}
		}
		return values
	case n.Kind == yaml.SequenceNode:
		items := []any{}
		for _, item := range n.Content {
			items = append(items, d.texts(item, path, depth+1))
		}
		return items
	case n.ShortTag() == "!!bool":
		return strings.EqualFold(n.Value, "true")
	}
	return n.Value
}
