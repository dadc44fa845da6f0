package breaks

import (
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

func claimsReadValuesDifferently(c Cluster) *Break {
	claims := iam.TypedClaimsOf(c.State.ClientsWithAttributeClaims())
	if len(claims) == 0 {
		return nil
	}

	concerned := map[string]bool{}
	c.State.EachAttribute(func(_ iam.ID, name, value []byte) {
		for _, claim := range claims {
			if claim.Attribute == string(name) && readsDifferently(claim, string(value)) {
				concerned[claim.ClientID+" ("+claim.Name+")"] = true
			}
		}
	})
	if len(concerned) == 0 {
		return nil
	}

	return &Break{
		Code: "claims_read_values_differently",
		Change: "Some users get another value for these claims. A boolean claim also reads words such as TRUE or 1. " +
			"A claim that can't read a user's attribute has no value, instead of its default.",
		Step: "Check that these applications can do without the claim. " +
			`After the upgrade, correct the values that "keystone doctor" names.`,
		Concerns: slices.Sorted(maps.Keys(concerned)),
	}
}

// readsDifferently spares an API's unreadable values, for which the previous release gave no default either.
func readsDifferently(claim iam.TypedClaim, value string) bool {
	if value == "" || claim.Takes(value) {
		return false
	}

	isNewWord := claim.Type == iam.ClaimBoolean && !claim.CannotRead(value)
	return isNewWord || !claim.IsOfAPI
}
