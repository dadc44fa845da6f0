package site

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// arrival is a feed on its way into a site.
type arrival struct {
	openedFeed
	chunks map[digest][]byte // the chunks received so far
	begin  fsm.BeginFeed

	// A feed is compared before and after its chunks are fetched. A large site should read its rows only once.
	held   [][]heldRow
	heldAt heldState
}

// heldState is what the result of heldChunks depends on.
type heldState struct {
	centerVersion uint64
	commands      iam.CommandVersion
	putAgain      bool
}

// ImportFeed verifies a feed file, and returns once the feed is applied.
func (f *Follower) ImportFeed(ctx context.Context, by iam.Permissions, o fsm.Origin, r api.FeedRequest) (api.FeedImport, error) {
	center, keys, err := f.enrollment(ctx)
	if err != nil {
		return api.FeedImport{}, err
	}

	feed, err := openFeed(r.Content, iam.SiteID(center.Keys.ReportKey), keys.identity)
	if err == nil && (len(feed.Chunks) != feed.List.count() || len(feed.Chunks) == 0) {
		err = errDamaged()
	}
	if err != nil {
		return api.FeedImport{}, err
	}

	head := feed.head
	out := api.FeedImport{
		Name:        head.Name,
		CenterURL:   head.CenterURL,
		Fingerprint: fingerprint(feed.signingKey()),
		Trusted:     feed.isFrom(center),
		AsOf:        head.Mark.AsOf.Std(),
		ValidUntil:  head.ValidUntil.Std(),
		People:      head.People,
		Retired:     head.Retired,
	}

	a := &arrival{openedFeed: feed, chunks: map[digest][]byte{}, begin: fsm.BeginFeed{Join: !out.Trusted, File: true}}
	for i, chunk := range feed.Chunks {
		a.chunks[feed.List.at(i)] = chunk
	}

	if !r.DryRun || r.Fingerprint != "" {
		if err := f.mayTake(by, feed, center, r.Fingerprint); err != nil {
			return api.FeedImport{}, err
		}
	}

	if a.begin.Join && !r.Offline {
		a.begin.Link = head.CenterURL
	}

	d, repeated, err := f.takeFeed(ctx, o, a, r.DryRun)
	out.Added, out.Changed, out.Removed, out.Repeated = d.added, d.changed, d.removed, repeated
	return out, err
}

// isFrom tells whether the feed was signed by the key that the site has pinned, or by a key that a chain of
// endorsements links to the pinned one.
func (f openedFeed) isFrom(center iam.Center) bool {
	return leadsFrom(f.Keys, func(key []byte) bool { return bytes.Equal(key, center.FeedKey) })
}

// mayTake refuses a feed unless it is from the site's center, or an administrator with all rights names its key.
func (f *Follower) mayTake(by iam.Permissions, feed openedFeed, center iam.Center, named string) error {
	switch {
	case named != "" && !leadsFrom(feed.Keys, func(key []byte) bool { return SameFingerprint(fingerprint(key), named) }):
		return refuseFile("The fingerprint that you gave does not match the key that signed this feed. Check the fingerprint with the main cluster's administrator. If the fingerprint is correct, do not trust the file.")
	case feed.isFrom(center):
		return nil
	case named != "":
		need := iam.OpensAccounts
		need.Why = "lets that cluster decide who can sign in here"
		return f.State.Read(func(r *store.Reader) error {
			actor := access.NewActor(access.Moment{State: r, Now: r.Now()}, by)
			return need.Check(actor.ForLastingChange(), "Connecting this site to a main cluster")
		})
	case !center.Joined():
		return refuseFile("This site has not joined a center (its main cluster) yet: run keystone site join with this file.")
	}
	return errForeignKey()
}

func errForeignKey() error {
	return refuseFile("This feed file was not signed with the key that this site trusts. " +
		"It comes from another cluster, or from before the main cluster changed its key. Get a new file from the main cluster. " +
		"If the main cluster was reinstalled, import the new file with \"keystone site join\".")
}

// missingError says which chunks a feed still needs.
type missingError struct{ chunks chunkList }

func (missingError) Error() string { return "parts of the feed are missing" }

// takeFeed verifies all changes of a feed, stages them in the cluster, and then applies them.
func (f *Follower) takeFeed(ctx context.Context, o fsm.Origin, a *arrival, dryRun bool) (d difference, repeated bool, err error) {
	if err := f.taking.Acquire(ctx); err != nil {
		return d, false, err
	}
	defer f.taking.Release()

	if err := f.finishFeed(ctx); err != nil { // from here on, no earlier feed changes the rows
		return d, false, err
	}

	if err := f.State.Read(func(r *store.Reader) (err error) {
		d, repeated, err = a.compare(r, f.Now())
		return err
	}); err != nil || repeated || dryRun {
		return d, repeated, err
	}

	if err := f.finishReviews(ctx); err != nil {
		return d, false, err
	}
	if err := f.restoreBlocks(ctx, o, a.begin.Head.Blocks); err != nil {
		return d, false, err
	}
	if err := f.blockUnvettedPeople(ctx, d); err != nil {
		return d, false, err
	}

	a.begin.Head.Blocks = nil

	o.RequestID, a.begin.Upload = iam.ID{}, iam.NewID()
	for a.begin.Parts = 0; len(d.steps) > 0; a.begin.Parts++ {
		part, err := d.nextPart(a.begin.Parts)
		if !f.State.CommandVersion().Has(iam.RoutesHavePlaceholders) {
			disableAPIsWithPlaceholders(part)
		}
		if !f.State.CommandVersion().Has(iam.APIsChooseKeyMakers) {
			dropSelfServiceKeys(part)
		}
		if err == nil {
			_, err = f.State.Propose(ctx, o, &fsm.StageFeed{Upload: a.begin.Upload, IfVersion: a.begin.IfVersion, Part: part})
		}
		if err != nil {
			return d, false, err
		}
	}

	if _, err := f.State.Propose(ctx, o, &a.begin); err != nil {
		return d, false, err
	}

	err = f.finishFeed(ctx)
	if err == nil && a.begin.Parts > 0 {
		// The leader's job may have made the last step, which the store shows before token checks do. An empty step
		// waits until token checks see it too.
		_, err = f.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, &fsm.AdvanceFeed{})
	}

	if err != nil {
		refusal := iam.Unavailable(time.Second, "The data update (feed) was accepted, but is not fully applied yet. "+
			"The site finishes this by itself, so you don't need to import it again. To check, run \"keystone site status\".")
		refusal.Cause = err
		return d, false, refusal
	}
	return d, false, nil
}

// compare completes the command that accepts the feed, and returns what the feed changes.
func (a *arrival) compare(r *store.Reader, now iam.Time) (d difference, repeated bool, err error) {
	center, _ := r.Center()
	term, _ := r.FeedTerm()
	settings, _ := r.Settings()

	if !a.begin.Join && !a.isFrom(center) { // another feed has brought a newer key meanwhile
		return d, false, errForeignKey()
	}
	if err := fsm.CheckFeed(r, now, a.head, a.begin.Join); err != nil {
		return d, false, err
	}
	if !a.begin.Join && a.head.Mark == center.Begun.Mark {
		return d, true, nil
	}

	b := &a.begin
	b.IfVersion, b.Head, b.FeedKey = center.Version, a.head, a.signingKey()
	b.SharesPasskeys = settings.SharesPasskeysWith(a.head.PasskeyDomain, r.HasPasskeys())
	putAgain := b.SharesPasskeys != term.SharesPasskeys
	if len(a.List) == 0 {
		if putAgain || !bytes.Equal(a.head.List, center.Applied.List) {
			return d, false, errors.New("the update from the main cluster is incomplete. The site will try again")
		}
		return d, false, nil
	}

	if at := (heldState{center.Version, r.CommandVersion(), putAgain}); a.held == nil || a.heldAt != at {
		a.held, a.heldAt = heldChunks(r, a.List.count(), putAgain), at
	}
	if missing := missingChunks(a.List, a.held, a.chunks); len(missing) > 0 {
		return d, false, missingError{missing}
	}

	d, err = differenceOf(a.List, a.held, a.chunks)
	return d, false, err
}

// finishFeed applies what is left of the feed that was accepted last. Several nodes may do that at once.
func (f *Follower) finishFeed(ctx context.Context) error {
	for {
		center, _, err := state.Get(f.State, (*store.Reader).Center)
		if err != nil || !center.Intake.Applying {
			return err
		}
		if _, err := f.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, &fsm.AdvanceFeed{}); err != nil {
			return err
		}
	}
}

// finishReviews completes the pending reviews of sessions. That must happen before a feed, because a client that is
// removed during its review can't keep any keys dormant.
func (f *Follower) finishReviews(ctx context.Context) error {
	for {
		pending := false
		if err := f.State.Read(func(r *store.Reader) error {
			pending = fsm.CanAdvanceReviews(r)
			return nil
		}); err != nil || !pending {
			return err
		}

		if _, err := f.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, &fsm.ReviewSessions{}); err != nil {
			return err
		}
	}
}
