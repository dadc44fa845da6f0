package admin

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/store"
)

// maxPeopleNamed limits how many users a search text is resolved to. Those who signed in most recently come first.
const maxPeopleNamed = 1000

// resolvePerson limits a query to the events of a person, unless ref is empty.
func resolvePerson(r *store.Reader, q *audit.Query, ref string) error {
	if ref == "" {
		return nil
	}

	person, known := audit.PersonNamed(r, ref)
	if !known {
		return iam.Invalid("user",
			"is not the username or verified email address of a user. For a deleted user, give the ID")
	}

	q.Person = person
	return nil
}

// resolveAuditSearch sets q.Named to the references that the audit log uses for the people and things that q.Search
// names. Audit entries have no names of people, because their data may have to be erased, and entries can't be changed.
func (a *API) resolveAuditSearch(ctx context.Context, q *audit.Query) (tooManyNames bool, err error) {
	if q.Search == "" {
		return false, nil
	}

	isKnownID := false
	if err := a.Store.View(func(r *store.Reader) error {
		q.Named, isKnownID = audit.RefsMatching(r, q.Search)
		return nil
	}); err != nil {
		return false, err
	}

	if !isKnownID {
		people, err := a.Accounts.FindUsers(ctx, accounts.UserQuery{
			Order:      store.UsersByLogin,
			Descending: true,
			Search:     q.Search,
			Most:       maxPeopleNamed,
		})
		if err != nil {
			return false, err
		}

		tooManyNames = people.Next != nil
		for _, user := range people.Users {
			q.Named = append(q.Named, user.ID.String())
		}
	}

	slices.Sort(q.Named)
	return tooManyNames, nil
}
