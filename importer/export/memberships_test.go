//go:build clusters

package export_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func TestExportLeavesOutSuspendedMemberships(t *testing.T) {
	state := teststate.New(t)
	p := iam.Provider{
		ID:       iam.NewID(),
		Name:     "acme",
		Title:    "Acme",
		Kind:     iam.ProviderOIDC,
		Issuer:   "https://acme.example",
		ClientID: "keystone",
	}

	g := iam.Group{ID: iam.NewID(), Name: "Finance", Provider: p.ID, ExternalID: "finance"}
	u := iam.User{ID: iam.NewID(), Username: "lena", PasswordHash: "hash", Active: true, Groups: []iam.ID{g.ID}}
	state.Must(t, &fsm.PutProvider{Provider: p})
	state.Must(t, &fsm.PutGroup{Group: g})

	if _, err := state.Propose(t.Context(), fsm.Origin{Actor: iam.ActorSystem}, &fsm.CreateUser{User: u, Link: &iam.Link{User: u.ID, Provider: p.ID, Subject: "l"}}); err != nil {
		t.Fatal(err)
	}

	for _, p.Disabled = range []bool{false, true} {
		state.Must(t, &fsm.PutProvider{Provider: p})
		if err := state.Store.View(func(r *store.Reader) error {
			stored, _ := r.User(u.ID)
			text := fmt.Sprint(export.UserRows(&export.State{Reader: r}, nil, &stored))
			if strings.Contains(text, "Finance") == p.Disabled || strings.Contains(text, `"provider":"acme"`) == p.Disabled {
				t.Errorf("provider disabled: %t; the export has %s", p.Disabled, text)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
}
