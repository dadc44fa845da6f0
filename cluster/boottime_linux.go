package cluster

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// bootTime is the time since the machine was started, with the time that it slept: a lease must not
// outlive a machine's sleep, as it would by the clock that Go measures durations with.
func bootTime() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		panic("BUG: " + err.Error()) // checkClock comes first
	}
	return time.Duration(t.Nano())
}

// checkClock refuses a machine on which no lease could be counted.
func checkClock() error {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		return fmt.Errorf("the node cannot start, because it cannot read the system clock CLOCK_BOOTTIME (%w). "+
			"If Keystone runs in a container or sandbox, allow the system call clock_gettime for that clock", err)
	}
	return nil
}
