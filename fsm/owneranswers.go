package fsm

import (
	"cmp"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// FollowProvider records what an OpenID provider has answered about people whose accounts it owns. Invariant: an answer
// never replaces a later answer or sign-in. Its value is the number of answers that it has handled; the others must be
// proposed again.
type FollowProvider struct {
	Provider iam.ID `cbor:"1,keyasint"`
	// AskedAfter is a log index that was applied before the provider was asked.
	AskedAfter uint64           `cbor:"2,keyasint"`
	Answers    []ProviderAnswer `cbor:"3,keyasint"`
	// ListsGroups says that an answer had the claim for groups; see iam.Provider.RefreshListsGroups.
	ListsGroups bool `cbor:"4,keyasint,omitempty"`
}

// MaxProviderAnswers bounds one FollowProvider.
const MaxProviderAnswers = 200

// ProviderAnswer is what a provider has said about one person.
type ProviderAnswer struct {
	User    iam.ID  `cbor:"1,keyasint"`
	Subject string  `cbor:"2,keyasint"` // of the link that was used to ask
	Verdict Verdict `cbor:"3,keyasint"`
}

// Verdict is what follows from a ProviderAnswer.
type Verdict uint8

// The verdicts.
const (
	Confirmed       Verdict = iota + 1 // the limits begin again, and the provider's suspension ends
	Refused                            // the person is suspended
	SessionsRefused                    // the person's sessions end, and their keys run to their limit
)

// Revokes implements sometimesRevoking.
func (c *FollowProvider) Revokes() bool {
	return slices.ContainsFunc(c.Answers, func(a ProviderAnswer) bool { return a.Verdict != Confirmed })
}

// event is zero because apply writes entries for what changes.
func (*FollowProvider) event() Event { return Event{} }

// Validate implements Command.
func (c *FollowProvider) Validate() error {
	isUnknown := func(a ProviderAnswer) bool { return a.Verdict < Confirmed || a.Verdict > SessionsRefused }
	if len(c.Answers) > MaxProviderAnswers || slices.ContainsFunc(c.Answers, isUnknown) {
		return iam.Errorf(iam.InternalError, "A provider's answers need known verdicts, and at most %d fit in a command.",
			MaxProviderAnswers)
	}
	return nil
}

func (c *FollowProvider) apply(tx *store.Tx, m Meta) (any, error) {
	if p, exists := tx.Provider(c.Provider); exists && c.ListsGroups && p.Version <= c.AskedAfter {
		p.RefreshListsGroups = true
		tx.PutProvider(p)
	}

	begun := tx.Changed()
	for handled, answer := range c.Answers {
		if tx.Changed()-begun >= maxSignOutWork {
			return handled, nil
		}
		followAnswer(tx, m, c.Provider, c.AskedAfter, answer)
	}
	return len(c.Answers), nil
}

// followAnswer applies one answer, unless it is outdated or not the owner's.
func followAnswer(tx *store.Tx, m Meta, provider iam.ID, askedAfter uint64, answer ProviderAnswer) {
	u, _ := tx.User(answer.User)
	owner := access.OwnerOf(&tx.Reader, u)
	isFromOwner := owner.IsProvider() && owner.Link.Provider == provider && owner.Link.Subject == answer.Subject
	if !isFromOwner || u.Ownership.Answered > askedAfter {
		return
	}

	switch answer.Verdict {
	case Confirmed:
		// A refresh token outlasts the decision to drop its holder's organization.
		if !owner.Withdrawn() && !isDropped(owner.Provider, owner.Link, u) {
			confirmPerson(tx, m, &u)
			u.Ownership.LinkWorkedAt = m.At
			u.Ownership.MayLink = false // the present link works, so another one could only be somebody else's
			touchUser(tx, u)
		}
	case Refused:
		suspendOwned(tx, m, u.ID, provider)
	case SessionsRefused:
		endLoginsOf(tx, m.because(iam.CauseProviderDenied), u.ID)
	}
}

// confirmPerson begins the limits of an owned account again, and ends the suspension by its owner. The caller writes u.
func confirmPerson(tx *store.Tx, m Meta, u *iam.User) {
	if u.SuspendedBy(iam.DoubtOfProvider) {
		liftSuspension(tx, m, u, iam.DoubtOfProvider)
		u.UpdatedAt, u.Version = m.At, m.Index
	}

	u.Ownership.Name = access.OwnerOf(&tx.Reader, *u).ProviderName
	u.Ownership.ConfirmedAt, u.Ownership.Answered = m.At, m.Index
	u.Ownership.StoppedWithOwner = false
}

// suspendOwned suspends a person until their next confirmation, and tells whether that provider owns their account. It
// does nothing otherwise.
func suspendOwned(tx *store.Tx, m Meta, user, provider iam.ID) (isOwned bool) {
	u, _ := tx.User(user)
	if !u.OwnedByProvider() || u.Ownership.Provider != provider {
		return false
	}

	u.Ownership.Answered, u.Ownership.StoppedWithOwner = m.Index, false
	if u.SuspendedBy(iam.DoubtOfProvider) {
		touchUser(tx, u)
		return true
	}

	suspend(tx, m.because(iam.CauseUserSuspended), &u, iam.DoubtOfProvider)
	putChangedUser(tx, m, u)
	return true
}

// suspendWithOwner is suspendOwned for a provider that is being disabled or deleted. It tells whether the provider owns
// the account of a person in good standing, whose keys then wait for the next owner.
func suspendWithOwner(tx *store.Tx, m Meta, user, provider iam.ID) (keepsKeys bool) {
	u, _ := tx.User(user)
	isInGoodStanding := access.IsInGoodStanding(&tx.Reader, u)
	if isOwned := suspendOwned(tx, m, user, provider); !isOwned || !isInGoodStanding {
		return false
	}

	u, _ = tx.User(user)
	u.Ownership.StoppedWithOwner = true
	touchUser(tx, u)
	return true
}

// maxOutages bounds iam.Provider.Outages.
const maxOutages = 32

// outagesAfter returns the outages of a provider whose faults are now these.
func outagesAfter(p iam.Provider, faults iam.DirectoryFaults, now iam.Time) []iam.Outage {
	outages := slices.Clone(p.Outages)
	last := len(outages) - 1
	isOngoing := last >= 0 && outages[last].Until == 0

	switch {
	case p.Kind == iam.ProviderLDAP, isOngoing == faults.IsOutage():
		return p.Outages
	case isOngoing:
		outages[last].Until = now
		return outages
	}
	return append(withRoomForOutage(outages, p.Limits.InForce(), now), iam.Outage{Since: now})
}

// withRoomForOutage forgets the outage that matters least: one from before the longest limit, or else the shortest.
func withRoomForOutage(past []iam.Outage, limits iam.OwnerLimits, now iam.Time) []iam.Outage {
	if len(past) < maxOutages {
		return past
	}

	longestLimit := time.Duration(max(limits.Sessions, limits.Keys, limits.Sites)) * time.Second
	if now.Sub(past[0].Until) > longestLimit {
		return past[1:]
	}

	byLength := func(a, b iam.Outage) int { return cmp.Compare(a.Until-a.Since, b.Until-b.Since) }
	shortest := slices.Index(past, slices.MinFunc(past, byLength))
	return slices.Delete(past, shortest, shortest+1)
}
