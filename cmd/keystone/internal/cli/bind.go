package cli

import (
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
)

// Binding defines flags that write the fields of a request. A flag that is not given leaves its field alone.
//
// Each method takes the address of a field. For a flag of type T, the field is a T, a *T, or an api.Patch of either.
type Binding struct {
	set     *pflag.FlagSet
	request reflect.Value
}

// Bind returns a Binding for a pointer to a request.
func Bind(set *pflag.FlagSet, request any) Binding {
	return Binding{set, reflect.ValueOf(request).Elem()}
}

// String defines a flag with a text.
func (b Binding) String(field any, name, usage string) {
	bindValue(b, field, name, b.set.String(name, "", usage))
}

// Bool defines a flag that is true or false.
func (b Binding) Bool(field any, name, usage string) {
	bindValue(b, field, name, b.set.Bool(name, false, usage))
}

// BoolDefaultTrue is Bool for a field that the API sets to true unless told otherwise.
func (b Binding) BoolDefaultTrue(field any, name, usage string) {
	bindValue(b, field, name, b.set.Bool(name, true, usage))
}

// Int64 defines a flag with a number.
func (b Binding) Int64(field any, name, usage string) {
	bindValue(b, field, name, b.set.Int64(name, 0, usage))
}

// WholeNumber defines a flag with a decimal number that is not negative, for an int64.
func (b Binding) WholeNumber(field any, name, usage string) {
	text, write := b.set.String(name, "", usage), writerOf[int64](field)
	MarkNumbers(b.set, name)
	b.afterSet(field, name, func() error {
		n, err := WholeNumber(name, *text, 0, 1<<31-1)
		write(int64(n))
		return err
	})
}

// Parsed defines a flag whose text parse converts to an int64.
func (b Binding) Parsed(field any, name string, parse func(flag, text string) (int64, error), usage string) {
	text, write := b.set.String(name, "", usage), writerOf[int64](field)
	b.afterSet(field, name, func() error {
		n, err := parse(name, *text)
		write(n)
		return err
	})
}

// StringSlice defines a flag that can be repeated, and whose values are split at commas.
func (b Binding) StringSlice(field any, name, usage string) {
	bindValue(b, field, name, b.set.StringSlice(name, nil, usage))
}

// StringArray defines a flag that can be repeated, and whose values may contain commas. An empty value gives an empty list.
func (b Binding) StringArray(field any, name, usage string) {
	values, write := b.set.StringArray(name, nil, usage), writerOf[[]string](field)
	b.afterSet(field, name, func() error {
		write(slices.DeleteFunc(slices.Clone(*values), func(value string) bool { return value == "" }))
		return nil
	})
}

// StringToString defines a flag with pairs of the form NAME=VALUE.
func (b Binding) StringToString(field any, name, usage string) {
	bindValue(b, field, name, b.set.StringToString(name, nil, usage))
}

func bindValue[T any](b Binding, field any, name string, value *T) {
	write := writerOf[T](field)
	b.afterSet(field, name, func() error {
		write(*value)
		return nil
	})
}

func writerOf[T any](field any) func(T) {
	switch field := field.(type) {
	case *T:
		return func(value T) { *field = value }
	case **T:
		return func(value T) { *field = &value }
	case *api.Patch[T]:
		return func(value T) { *field = api.To(value) }
	case *api.Patch[*T]:
		return func(value T) { *field = api.To(&value) }
	}

	panic("BUG: a flag is bound to a field of another type: " + reflect.TypeOf(field).String())
}

func (b Binding) afterSet(field any, name string, write func() error) {
	inJSON := jsonName(b.request, field)
	if inJSON == "" {
		panic("BUG: --" + name + " is not bound to a field of its request")
	}

	SetsField(b.set, inJSON, name)
	flag := b.set.Lookup(name)
	if _, isList := flag.Value.(pflag.SliceValue); isList {
		flag.DefValue = "" // pflag hides the default "[]" only for its own types
	}

	flag.Value = &boundValue{flag.Value, write}
}

// jsonName returns the API's name for the field of a request that has this address.
func jsonName(request reflect.Value, field any) string {
	for i := range request.NumField() {
		declared := request.Type().Field(i)
		if declared.Anonymous {
			if name := jsonName(request.Field(i), field); name != "" {
				return name
			}
		} else if request.Field(i).Addr().Interface() == field {
			name, _, _ := strings.Cut(declared.Tag.Get("json"), ",")
			return name
		}
	}
	return ""
}

type boundValue struct {
	pflag.Value
	write func() error
}

func (v *boundValue) Set(text string) error {
	if err := v.Value.Set(text); err != nil {
		return err
	}
	return v.write()
}

const fieldAnnotation = "request field"

// SetsField declares that the command itself turns these flags into a field, such as "claims" or "saml.name_id". A flag with exactly
// the field's name needs no declaration.
func SetsField(set *pflag.FlagSet, field string, flags ...string) {
	for _, name := range flags {
		if err := set.SetAnnotation(name, fieldAnnotation, []string{field}); err != nil {
			panic("BUG: " + err.Error())
		}
	}
}

// IsForField tells whether a flag sets a field of the request, unlike --url or --json.
func IsForField(flag *pflag.Flag) bool { return flag.Annotations[fieldAnnotation] != nil }

// SetsSameField declares that a flag changes the field to which another flag is bound.
func SetsSameField(set *pflag.FlagSet, bound, flag string) {
	SetsField(set, set.Lookup(bound).Annotations[fieldAnnotation][0], flag)
}

// FlagOfField returns the flag for a field of the request, or for the list or object that contains the field. It prefers a flag that
// was given, and returns nil if there is no flag.
func FlagOfField(set *pflag.FlagSet, field string) (found *pflag.Flag) {
	set.VisitAll(func(flag *pflag.Flag) {
		bound := flag.Name
		if declared := flag.Annotations[fieldAnnotation]; declared != nil {
			bound = declared[0]
		} else if !flag.Changed || flag.Name == "url" { // --url says how to reach the cluster
			return
		}

		matches := field == bound || strings.HasPrefix(field, bound+".") || strings.HasPrefix(field, bound+"[")
		if matches && (found == nil || (flag.Changed && !found.Changed)) {
			found = flag
		}
	})
	return found
}
