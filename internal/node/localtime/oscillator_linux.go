package localtime

import (
	"time"

	"golang.org/x/sys/unix"
)

// oscillator is the time since the boot without chronyd's adjustments, including any time that the machine has slept.
func oscillator() time.Duration {
	for {
		awake := readClock(unix.CLOCK_MONOTONIC)
		slept := readClock(unix.CLOCK_BOOTTIME) - awake
		if interrupted := readClock(unix.CLOCK_MONOTONIC)-awake > time.Millisecond; !interrupted {
			return readClock(unix.CLOCK_MONOTONIC_RAW) + slept
		}
	}
}

func readClock(id int32) time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(id, &t) // a node does not start without this system call
	return time.Duration(t.Nano())
}
