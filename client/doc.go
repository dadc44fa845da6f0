// Package client calls Keystone's HTTP API over TCP, or over the Unix socket in a node's data folder. Anyone who can open that socket
// acts as the operator.
//
// The command line, the benchmarks and the end-to-end tests use this package, so it retries only with WithRetries. It stores no user
// tokens and knows nothing of Keystone's internals.
//
// Services that check tokens use an [Introspector], which asks all nodes of a cluster and has middleware for net/http.
package client
