// Package procedures follows the manual's procedures in any order, on real processes and with the commands that Keystone prints.
//
// "make procedures" runs every ordered pair. To repeat one sequence, pass its name and seed:
//
//	go test -tags system ./internal/test/procedures -run TestSequences -sequence recover,new-secret -seed 1
package procedures
