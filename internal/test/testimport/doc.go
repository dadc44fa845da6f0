// Package testimport imports, syncs and verifies a database against a test node or cluster.
package testimport
