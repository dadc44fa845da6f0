package machine

import "syscall"

// clockIsSynchronized asks the kernel whether any program keeps the clock in step with a source. See adjtimex(2).
func clockIsSynchronized() bool {
	const timeError = 5
	state, err := syscall.Adjtimex(new(syscall.Timex)) // without modes, it only reads
	return err == nil && state != timeError
}
