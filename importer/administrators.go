package importer

import (
	"github.com/keystone-auth/keystone/importer/schema"
)

// barsAdministrators tells whether the cluster must keep a database's people out of its own protected roles and groups.
func (s *Sender) barsAdministrators() bool {
	if s.Source == nil {
		return false
	}

	users := s.Source.Tables[schema.Users] // nil while a sync waits for a table that has vanished
	return users == nil || users.Elsewhere
}
