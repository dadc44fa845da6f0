//go:build !linux

package wait

// hasHungUp needs POLLRDHUP. Without it, only the time limit removes a caller from a queue.
func hasHungUp(uintptr) bool { return false }
