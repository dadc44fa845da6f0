package iam

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// This file words old and new values for the audit log, as in "rate_limit_per_hour: 100 -> 500". The text is hashed, so
// all nodes must agree on it. That rules out strconv.Quote and net/url, whose results depend on the version of Go.

// The values of the struct tag "audit", which is for fields that the log must not show as they are.
const (
	auditOmitted  = "-"        // it is no rule, and may hold anything
	auditSecret   = "secret"   // the log says only that it has changed
	auditHost     = "host"     // a URL that nodes call, whose path may be a credential
	auditInverted = "inverted" // the API has the opposite switch
	auditSeconds  = "seconds"  // the unit of a number
	auditValues   = "values"   // the entry of its Field.Audit lacks the values
)

const (
	unsetValue   = "unset"
	hiddenValue  = "hidden"
	changedValue = "changed"

	// maxAuditValue bounds a value in bytes, so that one change always fits into an entry.
	maxAuditValue = 1800
)

var (
	plainValue    = lazyregexp.New(`^[A-Za-z0-9_./:+-]+$`)
	loginInURL    = lazyregexp.New(`://[^/?#\s]*@`)
	queryInURL    = lazyregexp.New(`(:/[^?#;\s]*[?#;])\S+`)
	pathInURL     = lazyregexp.New(`(?s)(://[^/?#]*[/?#]).+`)
	controls      = lazyregexp.New(`[\x00-\x1f\x7f]`)
	wordInGoName  = lazyregexp.New(`([a-z])([A-Z])`)
	quotesEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`)
)

// ValueChanges lists the old and new values of the fields that differ, except those that have an audit entry of their
// own. nameOf returns the name of the role, group or provider with an ID.
func (fields Fields[R]) ValueChanges(old, next *R, nameOf func(ID) string) []string {
	w := valueWriter{nameOf: nameOf}
	for _, d := range fields.Compare(old, next) {
		declared, _ := reflect.TypeFor[R]().FieldByName(d.Go)
		tag := declared.Tag.Get("audit")
		if d.Name == "" || tag == auditOmitted || (d.Audit != "" && tag != auditValues) {
			continue
		}

		// A setting's variable may have another unit than its field, and a phrase may be reworded.
		name := d.Name
		if name == strings.ToUpper(name) || strings.Contains(name, " ") {
			name = snakeCase(d.Go)
		}
		w.compare(name, tag, reflect.ValueOf(old).Elem().FieldByName(d.Go), reflect.ValueOf(next).Elem().FieldByName(d.Go))
	}
	return w.changes
}

// TextChange words the change of a value that is known as text.
func TextChange(name, old, next string) string {
	return valueChange(name, auditText(old), auditText(next))
}

// AttributeChanges lists the attributes that differ. Only a value that a claim takes as a number or boolean is shown.
// Any other may be personal data, and the log outlives an erased user. For a new user, the others are left out.
func AttributeChanges(
	old, next map[string]string, isNewUser bool, claims []TypedClaim, version CommandVersion,
) (changes []string) {
	var names []string
	for _, side := range []map[string]string{old, next} {
		for name := range side {
			names = append(names, name)
		}
	}
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		was, had := old[name]
		is, has := next[name]
		if was == is && had == has {
			continue
		}

		isMapped := func(c TypedClaim) bool { return c.Attribute == name }
		if !slices.ContainsFunc(claims, isMapped) {
			if !isNewUser {
				changes = append(changes, name+": "+changedValue)
			}
			continue
		}

		shown := func(value string) string {
			reads := func(c TypedClaim) bool {
				_, ok := c.Read(value, true)
				return isMapped(c) && ok && (version.Has(YesAndNoAreAudited) || c.Type == ClaimNumber || c.Takes(value))
			}
			if value == "" || slices.ContainsFunc(claims, reads) {
				return auditText(value)
			}
			return hiddenValue
		}
		changes = append(changes, valueChange(name, shown(was), shown(is)))
	}
	return changes
}

func (c Claim) isNumberOrBoolean() bool { return c.Type == ClaimNumber || c.Type == ClaimBoolean }

type valueWriter struct {
	nameOf  func(ID) string
	changes []string
}

// compare adds one change for each innermost field that differs.
func (w *valueWriter) compare(name, tag string, old, next reflect.Value) {
	if sameValue(old, next) {
		return
	}

	oldClaims, areClaims := reflect.TypeAssert[[]Claim](old)
	switch {
	case areClaims:
		nextClaims, _ := reflect.TypeAssert[[]Claim](next)
		w.compareClaims(name, oldClaims, nextClaims)
	case old.Kind() == reflect.Pointer && !old.IsNil() && !next.IsNil():
		w.compare(name, tag, old.Elem(), next.Elem())
	case old.Kind() == reflect.Struct:
		for i := range old.NumField() {
			f := old.Type().Field(i)
			w.compare(name+"."+snakeCase(f.Name), f.Tag.Get("audit"), old.Field(i), next.Field(i))
		}
	default:
		w.changes = append(w.changes, valueChange(name, w.text(old, tag), w.text(next, tag)))
	}
}

// compareClaims adds one change for each claim that differs.
func (w *valueWriter) compareClaims(prefix string, old, next []Claim) {
	var names []string
	for _, c := range slices.Concat(old, next) {
		names = append(names, c.Name)
	}
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		find := func(claims []Claim) reflect.Value {
			var found Claim
			if i := slices.IndexFunc(claims, func(c Claim) bool { return c.Name == name }); i >= 0 {
				found = claims[i]
			}
			if len(found.When) == 0 { // as it is stored
				found.When = nil
			}
			return reflect.ValueOf(found)
		}

		if was, is := find(old), find(next); !sameValue(was, is) {
			w.changes = append(w.changes, valueChange(prefix+"."+name, w.text(was, ""), w.text(is, "")))
		}
	}
}

// text words one value. Bytes are keys or certificates, and are never shown.
func (w *valueWriter) text(v reflect.Value, tag string) string {
	switch value := v.Interface().(type) {
	case bool:
		return fmt.Sprint(value != (tag == auditInverted))
	case ID:
		if !value.IsZero() {
			return auditText(w.nameOf(value))
		}
	case Time:
		if value != 0 {
			return value.Std().Format("2006-01-02T15:04:05Z07:00")
		}
	case []byte:
		tag = auditSecret
	default:
		if tag == auditSeconds && !v.IsZero() {
			return fmt.Sprint(v.Int(), " seconds")
		}
		if v.CanInt() {
			return fmt.Sprint(v.Int())
		}
		if v.CanUint() {
			return fmt.Sprint(v.Uint())
		}
	}

	switch {
	case isUnset(v):
		return unsetValue
	case tag == auditSecret:
		return hiddenValue
	case v.Kind() == reflect.Pointer && v.Elem().Kind() == reflect.Struct:
		return w.fields(v.Elem())
	case v.Kind() == reflect.Struct:
		return w.fields(v)
	case v.Kind() == reflect.Slice:
		items := make([]string, v.Len())
		for i := range items {
			items[i] = w.text(v.Index(i), tag)
		}
		return "[" + strings.Join(items, ", ") + "]"
	case v.Kind() != reflect.String:
		return hiddenValue
	case tag == auditHost:
		return auditText(pathInURL().ReplaceAllString(v.String(), "${1}..."))
	}
	return auditText(v.String())
}

// fields words the fields of a struct that are set.
func (w *valueWriter) fields(v reflect.Value) string {
	claim, isClaim := reflect.TypeAssert[Claim](v)

	var set []string
	for i := range v.NumField() {
		f := v.Type().Field(i)
		tag := f.Tag.Get("audit")
		if isClaim && claim.isNumberOrBoolean() && tag == auditSecret { // only a text can be a secret
			tag = ""
		}

		if !isUnset(v.Field(i)) && tag != auditOmitted {
			set = append(set, snakeCase(f.Name)+"="+w.text(v.Field(i), tag))
		}
	}
	return "{" + strings.Join(set, " ") + "}"
}

func isUnset(v reflect.Value) bool { return v.IsZero() || (v.Kind() == reflect.Slice && v.Len() == 0) }

// auditText removes the parts of URLs that can hold credentials. It quotes a text that could pass for something else.
func auditText(text string) string {
	text = loginInURL().ReplaceAllString(text, "://...@")
	text = queryInURL().ReplaceAllString(text, "${1}...")

	switch {
	case text == "":
		return unsetValue
	case plainValue.MatchString(text) && text != unsetValue && text != hiddenValue:
		return text
	}
	return `"` + controls().ReplaceAllString(quotesEscaper.Replace(text), " ") + `"`
}

// valueChange gets two values that differ, though perhaps only in parts that are not shown.
func valueChange(name, old, next string) string {
	if old == next {
		return name + ": " + changedValue
	}

	// Long values are shown from just before their first difference.
	from := 0
	if max(len(old), len(next)) > maxAuditValue {
		for from < min(len(old), len(next)) && old[from] == next[from] {
			from++
		}
		from = max(0, from-40)
	}
	return name + ": " + excerpt(old, from) + " -> " + excerpt(next, from)
}

func excerpt(value string, from int) string {
	if from > 0 {
		value = "..." + value[from:]
	}
	if len(value) > maxAuditValue {
		value = value[:maxAuditValue] + "..."
	}
	return strings.ToValidUTF8(value, "?")
}

func snakeCase(goName string) string {
	return strings.ToLower(wordInGoName().ReplaceAllString(goName, "${1}_${2}"))
}
