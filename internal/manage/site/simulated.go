package site

import (
	"sync"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Simulated speaks to a center as a site does, and keeps nothing but the head of its feed. So one process can stand for a thousand
// sites in a load test. It is safe for concurrent use.
type Simulated struct {
	keys keyPair

	mu   sync.Mutex
	head iam.FeedHead
}

// NewSimulated returns a site with keys of its own, and its request for enrollment.
func NewSimulated(url string) (s *Simulated, request string, err error) {
	keys, err := newKeyPair()
	if err != nil {
		return nil, "", err
	}
	return &Simulated{keys: keys}, makeRequest(url, keys, iam.PlaceholderFormat), nil
}

// Poll returns a request for a newer feed. It pretends that the current feed is older by aged than it really is.
func (s *Simulated) Poll(aged time.Duration) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := poll{Have: s.head.Mark, List: s.head.List}
	p.Have.AsOf = p.Have.AsOf.Add(-aged)
	return makeSignedFrame(framePoll, s.keys.signer, store.Encode(p))
}

// Take opens the answer to a poll. It fetches no chunks.
func (s *Simulated) Take(answer []byte) error {
	feed, err := openFeed(answer, iam.SiteID(s.keys.public()), s.keys.identity)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil && feed.head.Mark.Compare(s.head.Mark) > 0 {
		s.head = feed.head
	}
	return err
}

// Report confirms the feed that was taken last.
func (s *Simulated) Report() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	body := reportBody{Report: iam.SiteReport{
		Applied:    s.head.Mark,
		ValidUntil: s.head.ValidUntil,
		Format:     iam.PlaceholderFormat,
	}}

	// All reports have the same date, so the center accepts them in any order.
	sealer := Follower{Now: func() iam.Time { return 1 }, Version: "simulated"}
	return sealer.sealReport(iam.Center{Begun: s.head}, s.keys, &body)
}
