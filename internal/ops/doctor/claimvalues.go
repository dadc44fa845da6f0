package doctor

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const claimValueUnreadable code = "claim_value_unreadable"

var claimValueUnreadableText = text{
	claimValueUnreadable, warning,
	"%d {user has|users have} an attribute that a claim can't read as a number, or as yes or no.",
	"The claim has no value for these users. Correct the attribute where it comes from, or change the claim's type.",
	"keystone user update USER --add-attribute NAME=VALUE", "reference/applications.html#claims",
}

// checkClaimValues finds the values that came with an import or a feed, or are older than the claim's type.
func (e *examination) checkClaimValues(r *store.Reader) {
	byAttribute := map[string][]iam.TypedClaim{}
	for _, c := range iam.TypedClaimsOf(r.ClientsWithAttributeClaims()) {
		byAttribute[c.Attribute] = append(byAttribute[c.Attribute], c)
	}
	if len(byAttribute) == 0 {
		return
	}

	var subjects []string
	var users int
	var last iam.ID
	r.EachAttribute(func(user iam.ID, name, value []byte) {
		for _, c := range byAttribute[string(name)] {
			if !c.CannotRead(string(value)) {
				continue
			}

			if user != last {
				users++
				last = user
			}
			if len(subjects) < maxSubjects {
				subjects = append(subjects, r.UserNames(user).Username+": "+c.Attribute+" for "+c.Title())
			}
		}
	})

	e.reportSome(claimValueUnreadable, iam.ScopeReadUsers, users, subjects)
}
