// Package node assembles one Keystone node: the data folder and its lock, the state, the cluster, the services and the
// HTTP API. It starts and stops them in the right order.
//
// A node has two halves. [Services] are the state and everything that answers requests, on top of a [Log]. [Node] adds the
// cluster, which is that log, and the listeners and the background work.
//
// It is separate from the command line, so that a test can run several nodes in one process. It only connects the
// parts: a decision about what a node does belongs in the package that does it.
package node
