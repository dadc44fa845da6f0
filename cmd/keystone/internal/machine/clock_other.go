//go:build !linux

package machine

func clockIsSynchronized() bool { return false }
