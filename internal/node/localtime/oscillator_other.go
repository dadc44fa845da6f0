//go:build !linux

package localtime

import "time"

var started = time.Now()

func oscillator() time.Duration { return time.Since(started) }
