package admin

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/access"
)

func TestEveryRouteAndActionHasAnEffect(t *testing.T) {
	unused := 0
	for _, names := range routeEffects {
		unused += len(names)
	}
	for _, rt := range new(API).Routes() {
		if rt.Effect != 0 {
			unused--
		} else if rt.Method != "GET" && rt.Permission != "" && rt.Action == "" {
			t.Errorf("%s %s needs an Action, or a place in routeEffects", rt.Method, rt.Path)
		}
	}
	if unused != 0 {
		t.Errorf("%d entries of routeEffects are duplicates or name no route", unused)
	}
	for _, action := range access.Actions() {
		if action.Effect() == 0 {
			t.Errorf("the action %s needs a row in actionEffects", action)
		}
	}
}
