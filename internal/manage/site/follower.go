package site

import (
	"context"
	"errors"
	"log/slog"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
	"github.com/keystone-auth/keystone/store"
)

// Follower receives feeds and makes reports. Its exported fields are set once, before any method but Commit is called.
type Follower struct {
	State   *state.State
	Keys    vault.Keys
	Web     *outbound.Client
	Now     func() iam.Time
	Log     *slog.Logger
	Version string // of Keystone
	// DiskEncryption asks the nodes for iam.SiteReport.DiskEncryption. It may be nil.
	DiskEncryption func(context.Context) string

	taking wait.Lock      // held while this node verifies and applies a feed
	news   wait.Broadcast // signals changes that the link or the leader must act on

	accountWatch accountWatch
}

// Commit receives the changes of a transaction of the state machine, and wakes the link if they concern it.
func (f *Follower) Commit(changes []store.Change) {
	if f.accountWatch.commit(changes) {
		f.news.Wake()
	}

	for _, c := range changes {
		switch c.Row.(type) {
		case iam.Center, iam.Block:
			f.news.Wake()
			return
		}
	}
}

// enrollment catches up, and returns what the site keeps about its center, with its own keys.
func (f *Follower) enrollment(ctx context.Context) (iam.Center, keyPair, error) {
	if err := f.State.CatchUp(ctx); err != nil {
		return iam.Center{}, keyPair{}, err
	}

	center, requested, err := state.Get(f.State, (*store.Reader).Center)
	if err == nil && !requested {
		err = errNoRequest
	}
	if err != nil {
		return center, keyPair{}, err
	}

	keys, err := openKeyPair(ctx, f.Keys, center.Keys.Sealed)
	return center, keys, err
}

var errNoRequest = fsm.NotJoined()

// Request returns the enrollment request with which a center adds this cluster as a site. It is the same each time,
// unless the keys were lost.
func (f *Follower) Request(ctx context.Context, o fsm.Origin) (api.SiteEnrollment, error) {
	center, keys, err := f.enrollment(ctx)
	settings, _, unread := state.Get(f.State, (*store.Reader).Settings)
	switch {
	case unread != nil:
		return api.SiteEnrollment{}, unread
	case settings.Provider() == "":
		return api.SiteEnrollment{}, iam.Errorf(iam.Conflict, "A site needs its own public address. Set it on any node: keystone settings set KEYSTONE_PUBLIC_URL=https://ship7.auth.example.com")
	case errors.Is(err, errNoRequest), errors.Is(err, errKeysLost):
		keys, err = f.makeKeys(ctx, o, center.Keys.ReportKey)
	}

	if err != nil {
		return api.SiteEnrollment{}, err
	}

	format := f.State.CommandVersion().SiteFormat()
	text := makeRequest(settings.Provider(), keys, format, f.Keys.Sealer.Marks(keys.public())...)
	return api.SiteEnrollment{
		Request:     text,
		Fingerprint: siteFingerprint(keys.public(), keys.recipient()),
		URL:         settings.Provider(),
	}, nil
}

// ReplaceStolenKeys gives the site new keys. The center knows a site by its keys, so it has to add this site again.
func (f *Follower) ReplaceStolenKeys(ctx context.Context, o fsm.Origin) error {
	center, exists, err := state.Get(f.State, (*store.Reader).Center)
	if err == nil && exists {
		_, err = f.makeKeys(ctx, o, center.Keys.ReportKey)
	}
	return err
}

func (f *Follower) makeKeys(ctx context.Context, o fsm.Origin, was []byte) (keyPair, error) {
	keys, err := newKeyPair()
	if err != nil {
		return keys, err
	}

	sealed, err := keys.seal(ctx, f.Keys)
	if err != nil {
		return keys, err
	}

	_, err = f.State.Propose(ctx, o, &fsm.PutCenter{
		Keys: &iam.SiteKeys{ReportKey: keys.public(), Recipient: keys.recipient(), Sealed: sealed},
		Was:  was,
	})
	return keys, err
}

// SetLink sets the URL at which the site asks the center for feeds. With "", feeds come as files.
func (f *Follower) SetLink(ctx context.Context, o fsm.Origin, url string) error {
	_, err := f.State.Propose(ctx, o, &fsm.PutCenter{Link: strings.TrimSuffix(typed.URL(url), "/")})
	return err
}

// Block blocks a user at this site, or lifts the block, and returns how many sessions ended.
func (f *Follower) Block(ctx context.Context, o fsm.Origin, cmd fsm.BlockUser) (ended int, err error) {
	cmd.Reason = typed.Line(cmd.Reason)
	res, err := f.State.Propose(ctx, o, &cmd)
	if err == nil {
		err = res.Decode(&ended)
	}
	return ended, err
}

// NewSetupCode makes the code with which a user sets up a second factor; see access.NeedsFactorCode.
func (f *Follower) NewSetupCode(ctx context.Context, o fsm.Origin, u iam.User) (api.SetupCode, error) {
	code := secret.NewFactorCode()
	o.RequestID = iam.ID{} // a stored outcome would belong to another code
	res, err := f.State.Propose(ctx, o, &fsm.IssueFactorCode{User: u.ID, Digest: secret.FactorCodeDigest(code)})
	var expires iam.Time
	if err == nil {
		err = res.Decode(&expires)
	}
	return api.SetupCode{Username: u.Username, Code: code, ExpiresAt: expires.Std()}, err
}

// Status describes a cluster's connection to its center.
func Status(r *store.Reader, now iam.Time) api.SiteStatus {
	center, requested := r.Center()
	term, _ := r.FeedTerm()
	head := center.Begun
	out := api.SiteStatus{
		State:                FeedState(center, term, now),
		Name:                 head.Name,
		CenterURL:            head.CenterURL,
		Link:                 center.Link,
		LinkProblem:          center.LinkProblem,
		AsOf:                 dateOrNull(term.AsOf),
		ValidUntil:           dateOrNull(term.ValidUntil),
		People:               center.Applied.People,
		LocalPeople:          max(0, r.PeopleCount()-center.Applied.People),
		SharesPasskeys:       term.SharesPasskeys,
		Restored:             center.Behind,
		ClientsWithoutSecret: []string{},
		BlockCount:           r.BlockCount(),
		Extensions:           describeExtensions(r, center.Applied.Allowance, term.Extensions, now),
	}
	if requested {
		out.Fingerprint = siteFingerprint(center.Keys.ReportKey, center.Keys.Recipient)
	}
	if !center.Joined() {
		return out
	}

	out.CenterFingerprint = fingerprint(center.FeedKey)
	out.ClientsWithoutSecret = clientsWithoutSecret(r)
	return out
}

// FeedState returns the value of api.SiteStatus.State.
func FeedState(center iam.Center, term iam.FeedTerm, now iam.Time) string {
	switch {
	case len(center.Keys.ReportKey) == 0:
		return api.FeedNone
	case !center.Joined():
		return api.FeedRequested
	case term.AsOf == 0:
		return api.FeedApplying
	case center.Applied.Retired:
		return api.FeedRetired
	case term.Expired(now):
		return api.FeedExpired
	case term.ClockBehind(now):
		return api.FeedClockBehind
	case now.Sub(term.AsOf) >= term.ValidUntil.Sub(now):
		return api.FeedEnding
	}
	return api.FeedValid
}
