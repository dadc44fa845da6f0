package pages

import (
	"reflect"
	"slices"
	"testing"
)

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
