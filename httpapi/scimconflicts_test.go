package httpapi_test

import (
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

func TestAConflictSaysHowToGoOn(t *testing.T) {
	s := newStack(t)
	acme := newCustomer(s, "acme", "Bearer")
	o := acme.organization

	kim := iam.User{ID: iam.NewID(), Username: "kim", Email: "kim@acme.example", PasswordHash: iam.UnusableHash}
	kim.Active, kim.Verified, kim.Organization = true, true, o.ID
	s.propose(&fsm.CreateUser{User: kim, Link: &iam.Link{User: kim.ID, Provider: o.Provider, Subject: "7"}})

	old := iam.User{ID: iam.NewID(), Username: "old", Email: "old@acme.example", PasswordHash: "hash"}
	old.Active, old.Verified = true, true
	s.propose(&fsm.CreateUser{User: old})

	crew := iam.Group{ID: iam.NewID(), Name: "org/acme/Crew", Organization: o.ID, Provider: o.Provider, ExternalID: "Crew"}
	s.propose(&fsm.PutGroup{Group: crew})

	const ask, handOver = "administrator of Keystone", "--clear provider"
	withAddress := func(address string) string { return `{"userName":"u17","emails":[{"value":"` + address + `"}]}` }
	acme.run([]step{
		{"the provider's person", "POST", "/Users", withAddress(kim.Email), 409, []string{kim.ID.String(), ask}, nil},
		{"who can be taken over", "PUT", "/Users/" + kim.ID.String(), withAddress(kim.Email), 200, nil, nil},
		{"somebody outside", "POST", "/Users", `{"userName":"old@acme.example"}`, 409, []string{ask}, []string{old.ID.String()}},
		{"a change to that address", "PUT", "/Users/" + kim.ID.String(), withAddress(old.Email), 409, []string{ask}, nil},
		{"the provider's group", "POST", "/Groups", `{"displayName":"crew"}`, 409, []string{ask, handOver}, nil},
		{"a rename to it", "PUT", "/Groups/" + acme.sales, `{"displayName":"Crew"}`, 409, []string{ask, handOver}, nil},
	})

	s.asOperator(patch("/admin/groups/"+crew.ID.String(), `{"provider":null}`))
	const search = "/Groups?filter=displayName%20eq%20%22Crew%22"
	acme.run([]step{{"after the advice", "GET", search, "", 200, []string{crew.ID.String()}, nil}})
}
