package node

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// keepFirstRegistration is for data from before the cluster stored its settings, which takes them from the node's configuration.
// Unless the operator has chosen a value, such a cluster keeps the registration that it began with, and does not get today's default.
func (s *Services) keepFirstRegistration() error {
	if slices.Contains(s.config.Stated, "KEYSTONE_REGISTRATION") {
		return nil
	}

	return s.store.View(func(r *store.Reader) error {
		if stored, exists := r.Settings(); exists && stored.Version == 0 {
			s.config.Settings.Registration = cmp.Or(stored.Registration, iam.RegistrationOpen)
		}
		return nil
	})
}
