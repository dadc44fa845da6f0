// Package simulation runs whole nodes in virtual time, while their disks, networks, clocks, logs and state machines fail, and
// while an operator transfers the leadership, compacts the data, and adds, moves, replaces and rolls back machines. It checks that:
//
//   - a node's stored term never falls,
//   - a change is on the disks of a majority when it is confirmed,
//   - no confirmed change is lost,
//   - no node accepts a revoked or expired token or LDAP password, and
//   - a healthy majority serves within 15 seconds, and for as long as the fault lasts.
//
// A seed repeats the faults, but not the order in which goroutines run. So a failed test prints its history, with the nodes' logs.
// Disk faults affect the Raft log, not the state file.
//
// The tests run one seed. The build tag system adds more, and so does make simulate.
package simulation
