package pages

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// A page that answers a form travels as JSON, which would silently lose a field that it can't see.
func TestPagesHaveOnlyPlainData(t *testing.T) {
	var check func(path string, of reflect.Type)
	check = func(path string, of reflect.Type) {
		switch kind := of.Kind(); {
		case of == reflect.TypeFor[time.Time]():
		case kind == reflect.Pointer, kind == reflect.Slice, kind == reflect.Map:
			check(path, of.Elem())
		case kind == reflect.Func, kind == reflect.Interface:
			t.Errorf("%s can't be packed", path)
		case kind == reflect.Struct:
			for field := range of.Fields() {
				if !field.IsExported() {
					t.Errorf("%s.%s is lost when its page is packed", path, field.Name)
					continue
				}
				check(path+"."+field.Name, field.Type)
			}
		}
	}

	for _, page := range packable {
		check(kindOf(page), reflect.TypeOf(page))
	}
}

// Every list, checkbox and text must be able to show what was entered before a refusal.
func TestEveryControlCanKeepItsChoice(t *testing.T) {
	files, _ := filepath.Glob("*.templ")
	control := regexp.MustCompile(`<option [^>]*>|<input [^>]*type="(checkbox|radio)"[^>]*>`)
	askedAnew := regexp.MustCompile(`id="confirm"|<input name="shared"`) // a deletion, and a form that leaves Keystone

	found := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		for _, tag := range control.FindAllString(string(text), -1) {
			found++
			if !strings.Contains(tag, "selected") && !strings.Contains(tag, "checked?=") && !askedAnew.MatchString(tag) {
				t.Errorf("%s: %s forgets its choice", file, tag)
			}
		}
	}
	if found == 0 {
		t.Error("no template has a choice")
	}
}

func TestEveryPageSurvivesPacking(t *testing.T) {
	for _, s := range samples {
		packed, err := Pack(s.page)
		if err != nil {
			t.Fatalf("%s: %v", s.name, err)
		}

		got, ok := packed.Unpack()
		if !ok {
			t.Errorf("%s: add %T to packable", s.name, s.page)
		} else if render(t, Frame{}, got) != render(t, Frame{}, s.page) {
			t.Errorf("%s has become %+v", s.name, got)
		}
	}
}

func TestDroppedFieldsComeFromAFreshPage(t *testing.T) {
	fresh := APIKeys{All: slices.Repeat([]APIKey{{Name: "Script"}}, 50)}
	answer := fresh
	answer.Secret = "new"
	answer.Faults = slices.Repeat([]Fault{{Code: APIKeyRefused}}, 10)

	packed, err := Pack(answer)
	if err != nil || !packed.DropLargest() || packed.DropLargest() {
		t.Fatalf("only the list is to be dropped, but this is left: %s, %v", packed.Fields, err)
	}
	if got, _ := packed.UnpackOver(fresh); !reflect.DeepEqual(got, answer) {
		t.Errorf("the page has become %+v", got)
	}
	if got, ok := packed.UnpackOver(SignIn{}); ok {
		t.Errorf("another kind of page has become %+v", got)
	}
}
