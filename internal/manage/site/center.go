package site

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/store"
)

// Center makes feeds and receives reports. Its exported fields are set once, before any method but Commit is called.
type Center struct {
	State   *state.State
	Keys    vault.Keys
	Now     func() iam.Time
	Applied func() uint64   // the last log entry whose changes were passed to Commit
	Limiter *quorum.Limiter // nil: no limits
	// CheckDirectories asks the directories about people before a feed file is made for them.
	CheckDirectories func(context.Context, []iam.ID)

	journal  journal
	linked   linkedSites
	reading  wait.Lock // one feed is read at a time, which bounds memory and leaves processors to sign-ins
	patching wait.Lock // likewise for patches, which must not wait until another site's whole feed is read
	closing  sync.Once
	closed   chan struct{}
}

// NewCenter returns a Center on which Commit can be called at once.
func NewCenter() *Center { return &Center{closed: make(chan struct{})} }

// Commit records the changes of a transaction of the state machine.
func (c *Center) Commit(changes []store.Change) { c.journal.commit(changes) }

// Reload is called after the whole state was replaced.
func (c *Center) Reload() { c.journal.reset() }

// Close answers the sites that are waiting, which then ask another node.
func (c *Center) Close() { c.closing.Do(func() { close(c.closed) }) }

// FeedFile makes a feed with all its chunks, from a strict read.
func (c *Center) FeedFile(ctx context.Context, o fsm.Origin, ref string) (api.SiteFile, error) {
	asOf := c.Now() // before the read, so that the feed has everything up to then
	site, err := c.findLatest(ctx, ref)
	if err == nil && site.Retired() { // the message repeats ref, because a new site may have the name of one that was given by its id
		err = iam.Errorf(iam.Conflict, "The site is retired, so it gets no more updates. "+
			"You can still write its final feed, which makes the site delete this cluster's users and applications. "+
			"To write that feed, run: keystone site retire %s -o FILE", ref)
	}

	if err == nil {
		err = c.State.Read(func(r *store.Reader) error { return fsm.CheckFed(r, site) })
	}
	if err == nil {
		err = c.askDirectories(ctx, site)
	}
	if err != nil {
		return api.SiteFile{}, err
	}
	return c.makeFeedFile(ctx, o, site, asOf)
}

func (c *Center) makeFeedFile(ctx context.Context, o fsm.Origin, site iam.Site, asOf iam.Time) (api.SiteFile, error) {
	s, chunks, err := c.makeSnapshot(ctx, site.ID, nil)
	if err != nil {
		return api.SiteFile{}, err
	}

	body, size := feedBody{List: s.list}, len(s.list)
	for i := range s.list.count() {
		body.Chunks = append(body.Chunks, chunks[s.list.at(i)])
		size += len(body.Chunks[i])
	}

	if size > api.MaxSiteFileBytes-api.MaxSiteFileBytes/100 {
		return api.SiteFile{}, iam.Errorf(iam.Conflict, "The feed file would be larger than the limit of %d MiB. "+
			"Send fewer groups or roles with \"keystone site update\", or connect the site over the network, which has no such limit.", api.MaxSiteFileBytes>>20)
	}

	head, content, err := c.issueFeed(ctx, o, s, iam.FeedMark{AsOf: asOf}, body)
	return api.SiteFile{
		FileName:    fileName(site.Name, asOf, "feed"),
		Content:     content,
		AsOf:        asOf.Std(),
		ValidUntil:  head.ValidUntil.Std(),
		People:      head.People,
		Suspended:   s.suspended,
		Fingerprint: sourceFingerprint(s.source),
	}, err
}

func fileName(site string, at iam.Time, ending string) string {
	return fmt.Sprintf("%s-%s.%s", site, at.Std().Format("20060102T150405Z"), ending)
}

// issueFeed dates a snapshot, records that it leaves the center, and seals it. at is the point up to which the snapshot
// is known to be current.
func (c *Center) issueFeed(ctx context.Context, o fsm.Origin, s *snapshot, at iam.FeedMark, body feedBody) (head iam.FeedHead, sealed []byte, err error) {
	keys, err := c.openKeys(ctx, s.source)
	if err != nil {
		return head, nil, err
	}

	body.Keys = s.source.Keys
	head = s.head
	head.Mark.Index = max(head.Mark.Index, at.Index)
	head.Mark.AsOf = at.AsOf
	head.ValidUntil = at.AsOf.Add(s.site.MaxAge())
	if head.Allowance, err = allowanceOf(s.site, keys); err != nil {
		return head, nil, err
	}

	if err := c.State.Read(func(r *store.Reader) error {
		head.Acknowledged = r.SiteStatus(s.site.ID).Log.Last
		if body.List != nil && !head.Retired { // a restored site asks for the list, and a mere renewal stays small
			head.Blocks = reportedBlocksOf(r, s.site.ID)
		}
		return nil
	}); err != nil {
		return head, nil, err
	}

	if !head.Retired {
		isFile := body.Chunks != nil
		o.RequestID = iam.ID{}
		cmd := &fsm.RecordFeed{
			Site:       s.site.ID,
			IfVersion:  s.site.Version,
			Mark:       head.Mark,
			ValidUntil: head.LatestEnd(),
			People:     head.People,
			File:       isFile,
		}
		if _, err := c.State.Propose(ctx, o, cmd); err != nil {
			return head, nil, err
		}
	}

	sealed, err = sealFeed(s.site, head, body, keys.signer)
	return head, sealed, err
}

func sourceFingerprint(source iam.FeedSource) string {
	if len(source.Keys) == 0 {
		return ""
	}
	return fingerprint(source.Keys[len(source.Keys)-1].Public)
}

func (c *Center) feedSource(ctx context.Context) (iam.FeedSource, bool, error) {
	if err := c.State.CatchUp(ctx); err != nil {
		return iam.FeedSource{}, false, err
	}
	return state.Get(c.State, (*store.Reader).FeedSource)
}

// keepFeedKey creates the center's first keys, unless it has keys already.
func (c *Center) keepFeedKey(ctx context.Context, o fsm.Origin) error {
	source, exists, err := c.feedSource(ctx)
	if err != nil || exists {
		return err
	}
	if _, err = c.replaceFeedKey(ctx, o, source, false); iam.CodeOf(err) == iam.PreconditionFailed { // another node was faster
		return c.State.CatchUp(ctx)
	}
	return err
}

// RotateKey replaces the key that signs feeds. Sites accept the new key because the old one endorses it, unless the old
// one is lost.
func (c *Center) RotateKey(ctx context.Context, by iam.Permissions, o fsm.Origin) (api.FeedKey, error) {
	need := iam.OpensAccounts
	need.Why = "affects every site"
	if err := need.Check(by, "Replacing the key that signs the data updates (feeds) for remote sites"); err != nil {
		return api.FeedKey{}, err
	}

	source, exists, err := c.feedSource(ctx)
	if err == nil && !exists {
		err = iam.Errorf(iam.Conflict, "This cluster has no sites, so it has no key for signing feeds (the data that is sent to sites).")
	}
	if err == nil {
		source, err = c.replaceFeedKey(ctx, o, source, false)
	}
	return api.FeedKey{Fingerprint: sourceFingerprint(source)}, err
}

// ReplaceStolenKeys is RotateKey that also replaces the key for reports and extension codes. A site's reports are refused until it has
// the next feed.
func (c *Center) ReplaceStolenKeys(ctx context.Context, o fsm.Origin) error {
	source, exists, err := c.feedSource(ctx)
	if err != nil || !exists {
		return err
	}
	if len(source.Keys) == iam.MaxFeedKeys { // a site that has missed so many keys must join again
		source.Keys = source.Keys[1:]
	}

	_, err = c.replaceFeedKey(ctx, o, source, true)
	return err
}

func (c *Center) replaceFeedKey(ctx context.Context, o fsm.Origin, source iam.FeedSource, stolen bool) (iam.FeedSource, error) {
	next, err := newKeyPair()
	if err != nil {
		return source, err
	}

	key := iam.FeedKey{Public: next.public()}
	switch old, err := openKeyPair(ctx, c.Keys, source.Sealed); {
	case errors.Is(err, errKeysLost):
		source.Keys = nil
	case err != nil:
		return source, err
	default:
		if !stolen {
			next.identity = old.identity // reports that are on their way must still be decrypted
		}
		key.Endorsement = ed25519.Sign(old.signer, endorsementOf(key.Public))
	}

	source.Keys, source.Recipient = append(slices.Clone(source.Keys), key), next.recipient()
	if source.Sealed, err = next.seal(ctx, c.Keys); err != nil {
		return source, err
	}

	o.RequestID = iam.ID{}
	_, err = c.State.Propose(ctx, o, &fsm.PutFeedSource{Source: source})
	return source, err
}

// findLatest catches up, and finds a site by its id or its name.
func (c *Center) findLatest(ctx context.Context, ref string) (site iam.Site, err error) {
	err = c.State.ReadLatest(ctx, func(r *store.Reader) (err error) {
		site, err = Find(r, ref)
		return err
	})
	return site, err
}

// Find returns a site by its id or its name.
func Find(r *store.Reader, ref string) (iam.Site, error) {
	site, found := r.SiteByName(iam.Fold(ref))
	if id, err := iam.ParseID(ref); err == nil {
		site, found = r.Site(id)
	}
	if !found {
		return site, fsm.NoSite()
	}
	return site, nil
}
