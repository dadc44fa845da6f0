package wait

import "golang.org/x/sys/unix"

// hasHungUp also sees the end of a connection behind unread data, such as the closing alert of TLS.
func hasHungUp(socket uintptr) bool {
	events := []unix.PollFd{{Fd: int32(socket), Events: unix.POLLRDHUP}}
	ready, err := unix.Poll(events, 0)
	return err == nil && ready > 0
}
