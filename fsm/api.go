package fsm

import (
	"errors"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func checkAPIAudiences(tx *store.Tx, old, next iam.Client) error {
	return access.CheckAPIAudiences(access.Moment{State: &tx.Reader}, old, next)
}

// refusesAPIAudience refuses an imported client that CreateClient would refuse for the audience of an API.
func (b *importing) refusesAPIAudience(old, c iam.Client) bool {
	refusal, isRefused := errors.AsType[*iam.Error](checkAPIAudiences(b.tx, old, c))
	if isRefused {
		b.refuse(iam.ImportClient, c.ID, refusal.Fields[0].Field, refusal.Fields[0].Message)
	}
	return isRefused
}

// refusesNewPaths refuses an imported client with a route or an open path that the API would refuse.
func (b *importing) refusesNewPaths(old, c iam.Client) bool {
	if !b.m.Version.Has(iam.RoutesHavePlaceholders) {
		return false
	}

	refusal, isRefused := errors.AsType[*iam.Error](iam.CheckNewPaths(b.m.Version, &old, &c))
	if isRefused {
		b.refuse(iam.ImportClient, c.ID, refusal.Fields[0].Field, refusal.Fields[0].Message)
	}
	return isRefused
}

// changesAttributeOfAPI tells whether a user's attribute has changed that an API maps as a claim, and so may be a limit.
func changesAttributeOfAPI(r *store.Reader, old, next *iam.User) bool {
	if !iam.AttributesDiffer(old, next) {
		return false
	}

	hasChanged := func(c iam.Claim) bool {
		name, isAttribute := strings.CutPrefix(c.From, iam.AttributeSource)
		return isAttribute && old.Attributes[name] != next.Attributes[name]
	}
	return slices.ContainsFunc(access.APIs(r), func(api iam.Client) bool { return slices.ContainsFunc(api.Claims, hasChanged) })
}

// mayChangeAPIClaims tells whether a command must be confirmed like a revocation, because an API may be told another
// value afterwards. Any value can be a limit, and joining a group can lower it. So this looks at the written rows, and
// not at the kind of command. A retry writes nothing, but confirms the first attempt.
func mayChangeAPIClaims(tx *store.Tx, m Meta, result Result, changes []store.Change) bool {
	isRetry := result.Index != m.Index
	isSourceOfClaims := func(c store.Change) bool {
		switch row := c.Row.(type) {
		case iam.User:
			return row.Version == m.Index // sign-ins keep the version
		case iam.Client:
			return row.IsAPI() && row.Version == m.Index
		case iam.Role, iam.Group:
			return !c.Unreferenced
		case iam.Factor:
			return row.MayConfirmAddress()
		}
		return false
	}

	return (isRetry || slices.ContainsFunc(changes, isSourceOfClaims)) && len(tx.ClientsNaming(iam.APIsMark, 1)) > 0
}
