package accounts

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// The most accounts that one part of a change to many accounts reads, and the most that it changes or skips.
const (
	maxReadInPart    = 5000
	maxChangedInPart = 100
)

// Part is the request for one part of a change to many accounts.
type Part struct {
	After  iam.ID // the last user who is done
	By     By
	Origin fsm.Origin
	DryRun bool
}

// PartDone is the result of a Part.
type PartDone struct {
	Changed int
	Skipped []Skipped
	Next    iam.ID // the After of the next part; zero after the last
	Index   uint64 // of the last command
	// LosingCredentials are the usernames of the changed accounts whose new link will end their credentials.
	LosingCredentials []string
}

// Skipped is an account that a change to many accounts has left alone.
type Skipped struct{ Username, Reason string }

// chooser tells whether a change to many accounts concerns a user, and why it must skip them all the same.
type chooser func(r *store.Reader, u iam.User) (concerned bool, obstacle string)

// HandOverDomains gives a provider the accounts with an address in its domains.
func (s *Service) HandOverDomains(ctx context.Context, p iam.Provider, part Part) (PartDone, error) {
	if len(p.Domains) == 0 {
		return PartDone{}, iam.Errorf(iam.Conflict, "There is nothing to hand over, because the provider has no domains. "+
			"Add them with keystone provider update.")
	}

	known := colleagues{}
	return s.handOver(ctx, p, part, func(r *store.Reader, u iam.User) (bool, string) {
		if u.Fed || u.Ownership.Provider == p.ID || !slices.Contains(p.Domains, typed.DomainOf(u.Email)) {
			return false, ""
		}

		switch owner := access.OwnerOf(r, u); {
		case !access.ProviderServes(r, p.ID, u.Organization):
			return true, "is not in the same organization as the provider"
		case !owner.IsLocal() && !owner.Withdrawn():
			return true, "belongs to " + owner.String()
		case u.Ownership.KeptLocal:
			return true, "was made local by an administrator"
		}
		return true, obstacleToLink(r, u, known)
	})
}

// RenewLinks allows one more automatic link for each account that a provider owns.
func (s *Service) RenewLinks(ctx context.Context, p iam.Provider, part Part) (PartDone, error) {
	known := colleagues{}
	return s.handOver(ctx, p, part, func(r *store.Reader, u iam.User) (bool, string) {
		if u.Ownership.Provider != p.ID || access.AwaitsLink(r, u) {
			return false, ""
		}
		return true, obstacleToLink(r, u, known)
	})
}

// obstacleToLink says why an administrator must decide about this account alone, or returns "". The address of
// somebody who has probably left may be somebody else's now.
func obstacleToLink(r *store.Reader, u iam.User, known colleagues) string {
	if u.SuspendedBy(iam.DoubtOfProvider) && known.of(r, u).WasSingledOut(r, u) {
		return "was refused by the provider, and may have left"
	}

	// Nobody can confirm the people of an owner that is disabled or deleted.
	isExcused := access.OwnerOf(r, u).Withdrawn() && access.IsInGoodStanding(r, u)
	if !isExcused && access.LapsesAt(r, u, access.LimitOfKeys) <= r.Now() {
		return "was not confirmed within the key limit, and may have left"
	}
	return access.NewProtection(r).OfUser(u)
}

// colleagues remembers the access.Colleagues of each provider during one part.
type colleagues map[iam.ID]access.Colleagues

func (known colleagues) of(r *store.Reader, u iam.User) access.Colleagues {
	provider := u.Ownership.Provider
	if _, isKnown := known[provider]; !isKnown {
		known[provider] = access.ColleaguesAt(r, provider)
	}
	return known[provider]
}

func (s *Service) handOver(ctx context.Context, p iam.Provider, part Part, choose chooser) (PartDone, error) {
	if !p.MayOwnAccounts() || p.Disabled {
		return PartDone{}, iam.Errorf(iam.Conflict, "This provider can't get accounts. "+
			"It must be an enabled OpenID or SAML provider that is not open to anybody.")
	}
	if err := iam.OpensAccounts.Check(part.By.Permissions, "Handing many accounts to a provider"); err != nil {
		return PartDone{}, err
	}

	isLosing := map[string]bool{}
	change := UserChange{Owner: new(access.OwnerProviderPrefix + p.Name)}
	done, err := s.changeMany(ctx, part, change, func(r *store.Reader, u iam.User) (bool, string) {
		concerned, obstacle := choose(r, u)
		if concerned && obstacle == "" && linkEndsCredentials(r, p, u) {
			isLosing[u.Username] = true
		}
		return concerned, obstacle
	})

	for _, skipped := range done.Skipped {
		delete(isLosing, skipped.Username)
	}
	done.LosingCredentials = slices.Sorted(maps.Keys(isLosing))
	return done, err
}

// linkEndsCredentials foresees what fsm.ConfirmSignIn does when it links an account that is handed to a provider now.
func linkEndsCredentials(r *store.Reader, p iam.Provider, u iam.User) bool {
	if _, isLinked := r.Link(u.ID, p.ID); isLinked {
		return u.Ownership.Provider == p.ID // a renewal, as against a provider that was connected by hand
	}

	local := u
	local.Ownership = iam.Ownership{}
	mayBeStrangers := access.ClaimMailbox(access.Moment{State: r, Now: r.Now()}, local) != access.KeepsCredentials
	return mayBeStrangers || !access.IsInGoodStanding(r, u)
}

// ConfirmMembers confirms the people of a group and its subgroups, in place of the providers that own their accounts.
// It lets nobody back in whom somebody has shut out.
func (s *Service) ConfirmMembers(ctx context.Context, group iam.ID, part Part) (PartDone, error) {
	return s.changeMany(ctx, part, UserChange{Active: new(true)}, func(r *store.Reader, u iam.User) (bool, string) {
		if !u.OwnedByProvider() || !slices.Contains(access.CurrentHeldIDs(r, u), group) {
			return false, ""
		}
		if reason := access.WhyNoAccess(r, u, s.Login.Now()); reason != "" {
			return true, "has no access (" + reason + ")"
		}
		return true, ""
	})
}

// changeMany makes a change to each chosen account of a part, under the same rules as for a single account.
func (s *Service) changeMany(ctx context.Context, part Part, change UserChange, choose chooser) (PartDone, error) {
	var done PartDone
	var chosen []iam.User
	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		chosen, done = choosePart(r, part.After, choose)
		return nil
	}); err != nil {
		return done, err
	}

	if part.DryRun {
		done.Changed = len(chosen)
		return done, nil
	}

	part.Origin.RequestID = iam.ID{} // or each command would get the outcome of the first
	for _, u := range chosen {
		target := Target{Ref: u.ID.String(), Version: u.Version, By: part.By, Origin: part.Origin}
		_, index, err := s.UpdateUser(ctx, target, change)

		switch refusal, _ := errors.AsType[*iam.Error](err); {
		case err == nil:
			done.Changed++
			done.Index = index
		case refusal != nil && slices.Contains(refusalsOfOneAccount, refusal.Code):
			done.Skipped = append(done.Skipped, Skipped{u.Username, refusal.Message})
		default:
			return done, err
		}
	}
	return done, nil
}

// refusalsOfOneAccount don't keep a change from the other accounts.
var refusalsOfOneAccount = []iam.Code{iam.Forbidden, iam.InsufficientScope, iam.PreconditionFailed, iam.NotFound}

// choosePart reads the users in small batches, because the next part must read again those that this one doesn't reach.
func choosePart(r *store.Reader, after iam.ID, choose chooser) (chosen []iam.User, done PartDone) {
	done.Next = after
	for range maxReadInPart / maxChangedInPart {
		users := r.Users(done.Next, maxChangedInPart)
		for _, u := range users {
			if len(chosen)+len(done.Skipped) == maxChangedInPart {
				return chosen, done
			}

			switch concerned, obstacle := choose(r, u); {
			case concerned && obstacle != "":
				done.Skipped = append(done.Skipped, Skipped{u.Username, obstacle})
			case concerned:
				chosen = append(chosen, u)
			}
			done.Next = u.ID
		}

		if len(users) < maxChangedInPart {
			done.Next = iam.ID{}
			break
		}
	}
	return chosen, done
}
