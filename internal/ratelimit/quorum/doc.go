// Package quorum lets the nodes of a cluster count together, so that 5/minute means five requests a minute across all
// nodes.
//
// For each caller, the voters have an order that depends only on the caller's name and the nodes' IDs. The first
// reachable voter owns the caller's windows, and is asked first. If it admits a request, the next voters count the
// request too, and the request passes only when a majority has counted it. No node ever counts more than the limit in
// one window, and any two majorities have a node in common. So no count is lost when the owner dies, and a new owner
// can't admit a full limit again. If any node refuses the request, the others remove it from their counts.
//
// A node that can't reach a majority admits only its share, which is the limit divided by the number of members. It
// counts those requests in the same windows. internal/ratelimit/DESIGN.md explains what this does and does not guarantee.
//
// The package has no network code. It is given a function that asks another node, so its tests can quickly simulate
// partitions, crashes and wrong clocks.
package quorum
