package confined

import (
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"syscall"
	"time"
)

// This file runs in the helper.

const (
	// readerFlag looks like a flag, so that a program without the reader refuses it and does nothing else.
	readerFlag = "--confined-reader="
	exitMemory = 86
)

// Register names a reader. In a process that was started as its helper, Register serves the reader's functions and never returns.
func Register(reader string, functions func(parent *Peer) Functions) {
	if len(os.Args) != 3 || os.Args[1] != readerFlag+reader {
		return
	}
	memory, err := strconv.ParseInt(os.Args[2], 10, 64)
	if err != nil {
		return
	}
	// Terminals and systemd send these signals to both processes. The parent decides when the work ends.
	signal.Ignore(os.Interrupt, syscall.SIGTERM)
	// If a Linux machine runs out of memory before the limit is reached, the kernel should end the helper and not the node.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0o600)
	debug.SetMemoryLimit(memory - memory/8) // so that garbage does not count against the limit
	go watchMemory(memory)

	input, forward := io.Pipe()
	go func() {
		_, _ = io.Copy(forward, os.Stdin)
		os.Exit(1) // the parent has ended, perhaps while the reader is busy
	}()
	parent := newPeer(input, os.Stdout)
	if parent.send(message{}) == nil {
		_, _ = parent.serve(functions(parent))
	}
	os.Exit(1)
}

// watchMemory ends the process when it exceeds its limit. The runtime counts a large allocation before its pages are used. Limits of the
// operating system would count address space instead, of which Go and the race detector reserve far more than they use.
func watchMemory(limit int64) {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}, {Name: "/gc/heap/live:bytes"}}
	for range time.Tick(5 * time.Millisecond) {
		metrics.Read(samples)
		used, live := samples[0].Value.Uint64()-samples[1].Value.Uint64(), samples[2].Value.Uint64()
		if used > uint64(limit) || live > uint64(limit-limit/4) { // with more live data, the collector would run without a pause
			os.Exit(exitMemory)
		}
	}
}
