package fsm

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
)

// markBytes is the length of a mark, the truncated digest of one part of a row. A collision has a chance of 1 in 2^48, and would only cause
// a change to be missed.
const markBytes = 6

// columnGroups holds the marks of a source row's parts. Each part is compared separately.
type columnGroups struct {
	marks []byte
	buf   []byte
	grow  bool // rows may have been marked when there were fewer parts; since version 2 of the commands
}

// add appends the mark of a part that is made of these values. Lengths go before them, so that no two
// lists of values read alike.
func (p *columnGroups) add(values ...string) {
	p.buf = p.buf[:0]
	for _, v := range values {
		p.buf = binary.AppendUvarint(p.buf, uint64(len(v)))
		p.buf = append(p.buf, v...)
	}
	sum := sha256.Sum256(p.buf)
	p.marks = append(p.marks, sum[:markBytes]...)
}

// forget makes a part look as if it had changed when it comes again.
func (p *columnGroups) forget(part int) {
	for i := range markBytes {
		p.marks[part*markBytes+i] = 0
	}
}

// changed tells whether a part differs from the last import. A part that the earlier version did not mark counts as unchanged, or adding a
// new part would overwrite local edits.
func (p *columnGroups) changed(was []byte, part int) bool {
	from, to := part*markBytes, (part+1)*markBytes
	if p.grow && len(was) > 0 {
		return len(was) >= to && !bytes.Equal(was[from:to], p.marks[from:to])
	}
	return len(was) != len(p.marks) || !bytes.Equal(was[from:to], p.marks[from:to])
}

// same tells whether nothing has changed.
func (p *columnGroups) same(was []byte) bool { return bytes.Equal(was, p.marks) }

func moments(all ...iam.Time) []string {
	out := make([]string, len(all))
	for i, t := range all {
		out[i] = strconv.FormatInt(int64(t), 10)
	}
	return out
}
