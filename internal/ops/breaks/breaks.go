// Package breaks finds out which changes of this release concern a cluster that runs the previous one.
//
// A break is a change that can stop a program or a routine. docs/releases has all of them, with their steps. This package has
// those that show in a cluster's data. It only reads, and the next release replaces the checks with its own.
package breaks

import (
	"time"

	"github.com/keystone-auth/keystone/store"
)

// Break is a change of this release that concerns a cluster.
type Break struct {
	Code     string   `json:"code"`
	Change   string   `json:"change"`             // what this release does differently
	Step     string   `json:"step"`               // what the operator should do
	Concerns []string `json:"concerns,omitempty"` // names of the clients, providers or users that it affects
}

// Cluster is what the checks can look at.
type Cluster struct {
	State *store.Reader
	Now   time.Time
}

// check returns nil if its break does not concern the cluster.
type check func(Cluster) *Break

// checks has the order of the release's page.
var checks = []check{
	routesHavePlaceholders,
	apisChooseKeyMakers,
	claimsReadValuesDifferently,
}

// Find returns the breaks that concern the cluster.
func Find(c Cluster) []Break {
	found := []Break{}
	for _, check := range checks {
		if b := check(c); b != nil {
			found = append(found, *b)
		}
	}
	return found
}
