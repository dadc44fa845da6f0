//go:build !linux

package main

// unmap lets go of the pages of a mapped file on Linux alone.
func unmap(_, _ uintptr) error { return nil }

// unmapProgram lets go of the pages of the program file on Linux alone.
func unmapProgram() error { return nil }

// mapped is known on Linux alone.
func mapped() int { return 0 }
