// Package limits compares Keystone with the minimum cost of the same work on the same machine: a bare HTTP server, signature, password hash
// or Raft log. Both sides are measured in one run, so the ratios also hold on a noisy machine.
//
// Unlike package bench, it uses Keystone's internals to build these baselines.
package limits
