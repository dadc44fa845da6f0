package cli

import (
	"fmt"
	"io"
	"time"
)

// progressEvery is the time between two lines of progress in a log.
const progressEvery = 5 * time.Second

// Progress shows how far a command that works in parts has come. Unlike a LiveLine, it also writes to a log, once the
// command has taken a while.
type Progress struct {
	*LiveLine
	last time.Time
}

// NewProgress returns a Progress that writes to out. Call End before you print anything else.
func NewProgress(out io.Writer) *Progress {
	return &Progress{LiveLine: NewLiveLine(out), last: time.Now()}
}

// Report is called between two parts.
func (p *Progress) Report(format string, args ...any) {
	if p.ShowsProgress() {
		p.Show(format+"\r", args...) // a message of the next part overwrites the line
	} else if time.Since(p.last) >= progressEvery {
		p.last = time.Now()
		p.Say(fmt.Sprintf(format, args...))
	}
}
