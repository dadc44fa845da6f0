package secret

import (
	"crypto/hmac"
	"crypto/sha256"
	"sync/atomic"
)

// labelMark separates the key of marks from all others that come from the cluster secret.
const labelMark = "keystone token mark v1"

// markBytes is the length of a mark: nobody can try 2^128 of them.
const markBytes = 16

// Marker marks texts as made by this cluster, under a key from its secret that no service outside is told.
type Marker struct {
	keys atomic.Pointer[[]func() []byte] // the first one marks, all count; functions for the reason that ClusterSecret names
}

// NewMarker makes a Marker that marks under current and takes the marks of any of the secrets, so that the
// cluster secret can be exchanged.
func NewMarker(current ClusterSecret, previous ...ClusterSecret) *Marker {
	m := &Marker{}
	m.Use(current, previous...)
	return m
}

// Use replaces the secrets. Other calls may run at the same time.
func (m *Marker) Use(current ClusterSecret, previous ...ClusterSecret) {
	var keys []func() []byte
	for _, s := range append([]ClusterSecret{current}, previous...) {
		key := expand(s.key(), labelMark, sha256.Size)
		keys = append(keys, func() []byte { return key })
	}
	m.keys.Store(&keys)
}

// Make returns the mark of a text.
func (m *Marker) Make(text string) []byte { return markUnder((*m.keys.Load())[0](), text) }

// Check tells whether the mark is that of the text.
func (m *Marker) Check(text string, mark []byte) bool {
	for _, key := range *m.keys.Load() {
		if hmac.Equal(mark, markUnder(key(), text)) {
			return true
		}
	}
	return false
}

func markUnder(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)[:markBytes]
}
