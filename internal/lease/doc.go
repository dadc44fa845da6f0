// Package lease decides how long a node may answer from its own state, and when the leader may report that a revocation is in force on all
// nodes.
//
// A node that holds a lease answers without asking others. The leader grants leases for at most Config.Length. Before it confirms a
// revocation, it waits until every node has acknowledged it or has lost its lease. A partitioned node soon loses its lease, and says so
// instead of guessing.
//
// A node passes its lease on to callers, which cache introspection answers. It confirms a change only when they have acknowledged it or lost
// their leases: see Callers.
//
// The package does not depend on Raft, the network or a clock. Terms, messages and times are passed in, so a simulation can test it.
package lease
