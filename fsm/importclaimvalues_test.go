package fsm

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

func TestRefusedRowGivesNoClaimItsDefault(t *testing.T) {
	withLimit := func(limit string) ImportedUser {
		row := with(theirs(3, "cat", "h"), func(u *iam.User) {
			if limit != "" {
				u.Attributes = map[string]string{"limit": limit}
			}
		})
		row.TellsExtension = true
		return row
	}

	for _, c := range []struct{ before, refused, want, corrected string }{
		{"100", "50", iam.WithheldValue, "50"},
		{"100", "50", iam.WithheldValue, "100"},
		{"", "50", iam.WithheldValue, "50"},
		{"", "50", iam.WithheldValue, ""},
		{"100", "100", "100", "50"},
		{"100", "", "", "50"},
	} {
		shop := program(7, "shop")
		shop.Claims = []iam.Claim{{Name: "limit", From: "attributes.limit", Type: iam.ClaimNumber, Value: "500"}}

		s := importInto(peopled(t))
		s.do(&CreateClient{Client: shop})
		s.bring(people(withLimit(c.before), theirs(4, "dan", "h")))

		for range 2 {
			s.bring(people(with(withLimit(c.refused), func(u *iam.User) { u.Username = "dan" })))
			if got := s.userOf(id('u', 3)).Attributes["limit"]; got != c.want {
				t.Errorf("%v: the refused row leaves %q", c, got)
			}
		}

		s.bring(people(withLimit(c.corrected)))
		if got := s.userOf(id('u', 3)).Attributes["limit"]; got != c.corrected {
			t.Errorf("%v: the corrected row leaves %q", c, got)
		}
	}
}
