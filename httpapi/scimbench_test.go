package httpapi_test

import (
	"flag"
	"fmt"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

var scimUsers = flag.Int("scim-users", 2000, "how many users BenchmarkSCIM has, all in one group")

func BenchmarkSCIM(b *testing.B) {
	s := newStack(b)
	d := newSCIMClient(s, "entra", "Bearer", "")
	huge, member := d.create("/Groups", `{"displayName":"Everybody"}`), d.create("/Users", `{"userName":"lena"}`)
	s.fillForSCIM(huge)

	send := func(b *testing.B, method, path, body string) {
		if a := d.send(method, path, body); a.status > 299 {
			b.Fatalf("%d %s", a.status, a.body)
		}
	}

	b.Run("all users", func(b *testing.B) {
		for b.Loop() {
			for start := 1; start <= *scimUsers; start += 200 {
				send(b, "GET", fmt.Sprint("/Users?count=200&startIndex=", start), "")
			}
		}
	})

	b.Run("join and leave", func(b *testing.B) {
		for b.Loop() {
			for _, op := range []string{"remove", "add"} {
				send(b, "PATCH", "/Groups/"+huge, patchOf(`{"op":"`+op+`","path":"members","value":[{"value":"`+member+`"}]}`))
			}
		}
	})

	const noMembers = "&excludedAttributes=members"
	for _, read := range [][2]string{
		{"first page", "/Users?count=200"},
		{"last page", fmt.Sprint("/Users?count=200&startIndex=", *scimUsers-199)},
		{"count users", "/Users?count=0"},
		{"user by name", filtered("/Users", `userName eq "lena"`)},
		{"users by any filter", filtered("/Users", `meta.lastModified gt "2100-01-01T00:00:00Z"`)},
		{"is a member", filtered("/Groups", `id eq "`+huge+`" and members eq "`+member+`"`) + noMembers},
		{"groups of a person", filtered("/Groups", `members eq "`+member+`"`) + noMembers},
		{"group by name", filtered("/Groups", `displayName eq "Everybody"`) + noMembers},
		{"group by key", filtered("/Groups", `externalId eq "7"`) + noMembers},
		{"group", "/Groups/" + huge + "?" + noMembers},
		{"page of groups", "/Groups?count=100" + noMembers},
	} {
		b.Run(read[0], func(b *testing.B) {
			for b.Loop() {
				send(b, "GET", read[1], "")
			}
		})
	}
}

func (s *stack) fillForSCIM(group string) {
	huge, _ := iam.ParseID(group)
	_, err := s.store.Update(func(tx *store.Tx) error {
		role, _ := tx.RoleByName(iam.RoleUser)
		for i := range *scimUsers {
			name := fmt.Sprint("person", i)
			u := iam.User{ID: iam.NewID(), Username: name, Email: name + "@example.org", Active: true, Verified: true}
			u.DirectoryName, u.ExternalID, u.FirstName, u.LastName = u.Email, u.ID.String(), "Some", name
			u.Roles, u.Groups, u.Version = []iam.ID{role.ID}, []iam.ID{huge}, 1
			tx.PutUser(u)
		}

		for i := range *scimUsers / 40 {
			tx.PutGroup(iam.Group{ID: iam.NewID(), Name: fmt.Sprint("group", i), ExternalID: fmt.Sprint(i)})
		}
		for i := range *scimUsers / 100 {
			tx.PutRole(iam.Role{ID: iam.NewID(), Name: fmt.Sprint("role", i)})
		}
		return nil
	})
	must(s.t, err)
}
