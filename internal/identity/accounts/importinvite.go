package accounts

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// invitedAtOnce limits the links in one response, because each link needs a log entry.
const invitedAtOnce = 100

// InviteImported creates setup links for the users of the import t.Ref who cannot sign in yet, starting after the given
// ID. next is where to continue, or zero at the end. Links are shown only once, so after a failure the links created so
// far are returned without an error. The next call then runs into that failure first.
func (s *Service) InviteImported(ctx context.Context, t Target, after iam.ID, seconds int64) (links []SetupLink, next iam.ID, err error) {
	if err := s.mayActFor(t.By, access.Import, access.Everybody); err != nil {
		return nil, next, err
	}
	if _, err := s.ImportState(ctx, t.Ref); err != nil {
		return nil, next, err
	}

	records, next, err := s.ImportedRows(ctx, t.Ref, iam.ImportUser, after)
	if err != nil {
		return nil, next, err
	}

	var ids []iam.ID
	if err := s.State.Read(func(r *store.Reader) error {
		for i := range records {
			if s.awaitsInvitation(r, records[i].ID, t.By) {
				ids = append(ids, records[i].ID)
			}
		}
		return nil
	}); err != nil {
		return nil, next, err
	}

	if len(ids) > invitedAtOnce {
		ids, next = ids[:invitedAtOnce], ids[invitedAtOnce-1]
	}

	for i, id := range ids {
		t.Ref = id.String()
		link, err := s.CreateSetupLink(ctx, t, seconds, false)
		if err != nil && i == 0 {
			return nil, iam.ID{}, err
		}
		if err != nil {
			return links, ids[i-1], nil
		}

		links = append(links, link)
	}
	return links, next, nil
}

func (s *Service) awaitsInvitation(r *store.Reader, id iam.ID, by By) bool {
	u, exists := r.User(id)
	if p, _ := access.ProviderAwaiting(r, u); p.Disabled {
		return false
	}

	link, _ := r.EmailToken(iam.SetupLink, id)
	hasPasskey := slices.ContainsFunc(r.FactorsOf(id), func(f iam.Factor) bool { return f.Kind == iam.FactorPasskey })
	return exists && access.HasAccess(r, u, s.Login.Now()) && isNewcomer(u) && u.OwningDirectory == "" && !u.OwnedByProvider() && !hasPasskey && len(r.LinksOf(id)) == 0 &&
		access.MayActFor(s.actor(r, by), access.CreateSetupLink, access.OfUser(u)) == nil &&
		(link.Unsent.State == iam.DeliveryFailed || !access.SetupLinkWorks(access.Moment{
			State: r,
			Now:   s.Login.Now(),
		}, link, u))
}
