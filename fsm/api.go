package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// versionOfAPI keeps an API out of the log until all nodes know APIs. So no rule in this file needs to test the version.
func versionOfAPI(c *iam.Client) uint64 {
	if c.IsAPI() {
		return uint64(iam.APIsAreKnown)
	}
	return 0
}

func checkAPIAudiences(tx *store.Tx, old, next iam.Client) error {
	return access.CheckAPIAudiences(access.Moment{State: &tx.Reader}, old, next)
}
