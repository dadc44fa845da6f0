// Package sites tests a center and its sites together, as real nodes in one process.
package sites
