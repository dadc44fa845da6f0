package importmerge

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// checkPlaceholdersAreKnown refuses a new route with a placeholder during a rolling upgrade, because it would guard
// nothing yet.
func (s Service) checkPlaceholdersAreKnown(in *incomingBatch) error {
	if len(in.batch.Clients) == 0 || s.State.CommandVersion().Has(iam.RoutesHavePlaceholders) {
		return nil
	}

	return s.State.Read(func(r *store.Reader) error {
		for i := range in.batch.Clients {
			next := &in.batch.Clients[i].Client
			old, _ := r.Client(next.ID)
			isNew := func(route iam.Route) bool { return route.HasPlaceholder() && !slices.Contains(old.Routes, route) }
			if slices.ContainsFunc(next.Routes, isNew) {
				return iam.Errorf(iam.Conflict, "Routes with placeholders can be imported only after all nodes have "+
					"been upgraded. Finish the upgrade, and run the import again.")
			}
		}
		return nil
	})
}
