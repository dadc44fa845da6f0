// Package view keeps in memory what token checks need: keys, revocations, clients, and tokens and cookies that were verified before.
//
// It is loaded from the store at the start, and follows every commit of the state machine. A check of a known token needs no disk,
// no other node, and no lock that all requests share. Only a cache miss reads the store, and may first catch up with the leader.
package view
