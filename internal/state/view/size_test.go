package view

import (
	"reflect"
	"testing"
)

func TestEntryFitsTwoCacheLines(t *testing.T) {
	if size := reflect.TypeFor[remembered]().Size(); size > 128 {
		t.Errorf("a cache entry has %d bytes: move a field to details", size)
	}
}
