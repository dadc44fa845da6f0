// Package history records what clients of real nodes saw while the nodes were cut off, paused and
// restarted, and checks whether one order of events explains it all.
//
// The tests record one history. The build tag system adds more, and KEYSTONE_SEED then repeats the faults of one seed.
package history
