package site

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// LinkPath is where a site sends its polls and reports, below the URL of the center.
const LinkPath = "/api/v1/site-link"

// poll asks for a feed that is newer than the site's, or for chunks. It has no date: site clocks are poor, and whoever repeats a poll
// gets only what is encrypted for the site.
type poll struct {
	Have iam.FeedMark `cbor:"1,keyasint,omitzero"`
	List []byte       `cbor:"2,keyasint,omitempty"` // as in the head of that feed
	Want chunkList    `cbor:"3,keyasint,omitempty"` // asks for these chunks instead of a feed
}

const (
	// PollTime is how long a poll is held. Proxies give up after a minute.
	PollTime = 50 * time.Second
	// RenewAfter is the age at which a connected site gets a new date for the same content.
	RenewAfter = 10 * time.Minute
	// gatherTime lets changes that belong together go into one feed.
	gatherTime = 200 * time.Millisecond
	// One answer has up to maxWanted chunks, and ends once it has reached fetchBytes. An interruption loses no more
	// than that.
	maxWanted  = 64
	fetchBytes = 192 << 10
	// MaxLinkBody bounds what a site sends in one request.
	MaxLinkBody = 2 << 20
	// linkWork is how long a request may take in addition to PollTime.
	linkWork = 2 * time.Minute
)

// linkLimit bounds what one site can make the center do. A first feed of the largest size takes 200 requests.
var linkLimit = ratelimit.Limit{Name: "site link", Count: 600, Per: time.Minute}

// ServeLink answers a request from a site. An empty answer means that there is nothing new.
func (c *Center) ServeLink(ctx context.Context, data []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, PollTime+linkWork)
	defer cancel()

	f, err := parseFrame(data)
	if err != nil {
		return nil, err
	}

	site, content, err := c.sender(ctx, f)
	if err == nil && c.Limiter != nil {
		err = c.Limiter.Admit("site "+site.ID.String(), linkLimit).Refusal()
	}
	if err != nil {
		return nil, err
	}
	if f.kind == frameReport {
		log, err := c.takeReport(ctx, fsm.Origin{Actor: iam.ActorSystem}, site, content, false)
		return store.Encode(log.Last), err
	}

	var p poll
	switch {
	case f.kind != framePoll || store.Decode(content, &p) != nil:
		return nil, errDamaged()
	case len(p.Want) > 0:
		return c.sendChunks(ctx, site, p.Want)
	}
	return c.awaitFeed(ctx, site.ID, p)
}

// sender returns the site that has signed a frame, and what it has signed.
func (c *Center) sender(ctx context.Context, f frame) (iam.Site, []byte, error) {
	site, known, err := state.Find(ctx, c.State, func(r *store.Reader) (iam.Site, bool) { return r.Site(f.site) })
	if err != nil {
		return site, nil, err
	}
	if !known {
		return site, nil, iam.Errorf(iam.Forbidden, "The data comes from a remote site that is not enrolled with this cluster. Nothing was changed.")
	}

	content, signed := f.signedContent(site.ReportKey)
	if !signed {
		return site, nil, errDamaged()
	}
	return site, content, nil
}

// awaitFeed holds a poll until there is a feed that the site needs.
func (c *Center) awaitFeed(ctx context.Context, id iam.ID, p poll) ([]byte, error) {
	held, release := c.holdPoll(ctx, id)
	defer release()

	for {
		news := c.journal.news.Next()
		s, err := c.currentSnapshot(ctx, id, nil)
		if err != nil {
			return nil, err
		}
		if s.isNewsFor(p, c.Now()) {
			return c.sendFeed(ctx, id, p)
		}

		select {
		case <-news:
			_ = wait.Sleep(held, gatherTime)
		case <-held.Done():
			return nil, nil
		case <-c.closed:
			return nil, nil
		}
	}
}

// holdPoll returns the context for holding a poll. It ends the site's previous poll, which the site has given up if it
// sends another.
func (c *Center) holdPoll(ctx context.Context, id iam.ID) (context.Context, context.CancelFunc) {
	held, release := context.WithTimeout(ctx, PollTime)
	linked := c.linked.get(id)
	c.linked.mu.Lock()
	defer c.linked.mu.Unlock()

	if linked.endPoll != nil {
		linked.endPoll()
	}

	linked.endPoll = release
	return held, release
}

func (s *snapshot) isNewsFor(p poll, now iam.Time) bool {
	return !bytes.Equal(p.List, s.head.List) || p.Have.Epoch != s.head.Mark.Epoch || p.Have.Index < s.headChanged || now.Sub(p.Have.AsOf) >= RenewAfter
}

// sendFeed answers with a feed without its chunks, from a strict read. A retired site gets an empty one.
func (c *Center) sendFeed(ctx context.Context, id iam.ID, p poll) ([]byte, error) {
	at := iam.FeedMark{AsOf: c.Now()}
	if err := c.State.CatchUp(ctx); err != nil {
		return nil, err
	}

	at.Index = c.Applied()
	s, err := c.currentSnapshot(ctx, id, nil)
	if err != nil {
		return nil, err
	}

	_, sealed, err := c.issueFeed(ctx, fsm.Origin{Actor: iam.ActorSystem}, s, at, feedBody{List: s.listFor(p)})
	return sealed, err
}

// listFor returns the list of chunks to send. It returns nil if the site has the list, unless the head has changed,
// which may make the site store its rows again.
func (s *snapshot) listFor(p poll) chunkList {
	if bytes.Equal(p.List, s.head.List) && p.Have.Index >= s.headChanged {
		return nil
	}
	return s.list
}

// sendChunks answers with the first of the wanted chunks. It leaves out those that the feed no longer has.
func (c *Center) sendChunks(ctx context.Context, site iam.Site, want chunkList) ([]byte, error) {
	if err := c.State.Read(func(r *store.Reader) error { return fsm.CheckFed(r, site) }); err != nil {
		return nil, err
	}

	want = want[:min(want.count(), maxWanted)*len(digest{})]
	linked := c.linked.get(site.ID)
	kept := c.linked.chunksOf(linked)
	if want.count() > 0 && kept[want.at(0)] == nil { // another node may have sent the list
		err := c.State.CatchUp(ctx)
		if err == nil {
			_, err = c.currentSnapshot(ctx, site.ID, want)
		}
		if err != nil {
			return nil, err
		}

		kept = c.linked.chunksOf(linked)
	}

	chunks, size := [][]byte{}, 0
	for i := 0; i < want.count() && size < fetchBytes; i++ {
		if chunk := kept[want.at(i)]; chunk != nil {
			chunks, size = append(chunks, chunk), size+len(chunk)
		}
	}

	encrypted, err := encryptFor(site.Recipient, store.Encode(chunks))
	return makeFrame(frameChunks, site.ID, encrypted), err
}

// messageOf returns the human-readable message of an error.
func messageOf(err error) string {
	var refusal *iam.Error
	if errors.As(err, &refusal) {
		return refusal.Message
	}
	return err.Error()
}
