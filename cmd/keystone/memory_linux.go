package main

import (
	"bytes"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"syscall"

	"github.com/prometheus/procfs"
)

// mapped is how many bytes of files this process has in memory, the program itself among them: the third number
// of statm (proc_pid_statm(5)), in pages.
func mapped() int {
	text, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0
	}
	fields := bytes.Fields(text)
	if len(fields) < 3 {
		return 0
	}
	pages, _ := strconv.Atoi(string(fields[2]))
	return pages * os.Getpagesize()
}

// unmap lets go of the pages of a mapped file that this process has looked at. They stay in the kernel's
// cache, from which the next look at one takes it back, but they no longer count as memory of the process.
func unmap(address, size uintptr) error {
	if _, _, errno := syscall.Syscall(syscall.SYS_MADVISE, address, size, syscall.MADV_DONTNEED); errno != 0 {
		return os.NewSyscallError("madvise", errno)
	}
	return nil
}

// unmapProgram lets go of the read-only pages of the program file. The start reads most of them, because every package initializes
// itself and the kernel maps the neighbors of each page too. The pages that a running node needs come back from the kernel's cache.
func unmapProgram() error {
	if !isStatic() {
		return nil
	}
	self, err := procfs.Self()
	if err != nil {
		return err
	}
	program, err := self.Executable()
	if err != nil {
		return err
	}
	mappings, err := self.ProcMaps()
	if err != nil {
		return err
	}
	for _, m := range mappings {
		if m.Inode == 0 || m.Pathname != program || m.Perms.Write {
			continue
		}
		if err := unmap(m.StartAddr, m.EndAddr-m.StartAddr); err != nil {
			return err
		}
	}
	return nil
}

// isStatic tells whether the program runs without a dynamic loader, as releases do. A loader writes addresses into pages and then makes
// them read-only, and unmap would discard those addresses.
func isStatic() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "CGO_ENABLED", Value: "0"}) &&
		slices.Contains(info.Settings, debug.BuildSetting{Key: "-buildmode", Value: "exe"})
}
