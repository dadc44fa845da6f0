package store

import (
	"math"
	"os"
	"runtime"
)

// leastMapping is the address space that a file is given at least. It costs no memory.
const leastMapping = 4 << 30

// Mapping returns how much address space to reserve for a bbolt file. To remap a file that outgrows it, bbolt waits for all readers
// and blocks new ones, so one long read, such as a backup, would stall the node. So it leaves room for four times the file's size.
func Mapping(path string) int {
	if runtime.GOOS == "windows" || math.MaxInt == math.MaxInt32 { // there the file would grow at once, or the space is short
		return 0
	}
	size := int64(0)
	if info, err := os.Stat(path); err == nil {
		size = info.Size()
	}
	return int(max(leastMapping, 4*size))
}
