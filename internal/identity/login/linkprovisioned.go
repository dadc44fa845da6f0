package login

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/store"
)

// LinkProvisioned links an identity to the account that SCIM has created for the person, and returns the account's ID.
// ok is false if there is no such account; see access.AwaitsProvider. The person must then sign in and link the identity.
func (s *Service) LinkProvisioned(ctx context.Context, o fsm.Origin, p iam.Provider, i federation.Identity) (id iam.ID, ok bool, err error) {
	if err := s.State.Read(func(r *store.Reader) error {
		u := provisionedFor(r, p, i)
		id, ok = u.ID, access.AwaitsProvider(r, u)
		return nil
	}); err != nil || !ok {
		return iam.ID{}, false, err
	}

	o.Actor, o.RequestID = id.String(), iam.ID{}
	_, err = s.State.Propose(ctx, s.onWordOf(p.ID, o), &fsm.LinkIdentity{Link: iam.Link{
		User:      id,
		Provider:  p.ID,
		Subject:   i.Subject,
		Account:   i.Account(),
		Automatic: true,
	}})
	switch iam.CodeOf(err) {
	case iam.Conflict, iam.NotFound: // the account is linked to somebody else there, or disabled
		return iam.ID{}, false, nil
	}
	return id, err == nil, err
}

// AdmitGuest refuses a federation.Identity.Guest, unless SCIM manages the account that the identity opens. connecting is
// the user who is linking the identity by hand, if any. A refused guest also loses the access that they got earlier.
func (s *Service) AdmitGuest(ctx context.Context, p iam.Provider, i federation.Identity, connecting iam.ID) error {
	var isAdmitted bool
	var exclusion *fsm.ExcludeGuest
	err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		link, linked := r.LinkBySubject(p.ID, i.Subject)
		u, known := r.User(cmp.Or(connecting, link.User))
		if !known {
			u = provisionedFor(r, p, i)
			known = u.Active && access.AwaitsProvider(r, u)
		}
		isAdmitted = known && u.DirectoryName != ""

		if owner, _ := r.User(link.User); linked && owner.DirectoryName == "" && link.GuestFrom != iam.UnlistedTenant {
			exclusion = &fsm.ExcludeGuest{User: link.User, Provider: p.ID, Subject: i.Subject}
		}
		return nil
	})
	if err != nil || isAdmitted {
		return err
	}

	if exclusion != nil {
		_, err = s.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, exclusion)
	}
	return errors.Join(federation.ErrGuest, err)
}

// provisionedFor returns the account that, on the provider's word, can be trusted to be this person's, or the zero
// user. It looks only among the accounts of the provider's organization, or of none.
func provisionedFor(r *store.Reader, p iam.Provider, i federation.Identity) iam.User {
	o, _ := r.OrganizationOfProvider(p.ID)

	// Entra ID names people by their object ID in SCIM, as the externalId, and in its logins. No tenant can choose these IDs.
	_, shared := iam.MicrosoftTenant(p.Issuer)
	if _, object, known := strings.Cut(i.Subject, " "); known && p.IsMicrosoft() && (!shared || len(p.Organizations) > 0) {
		if found := r.UsersByExternalIDIn(o.ID, object, 2); len(found) == 1 {
			return found[0]
		}
	}

	// It is not enough that the provider calls an address verified, because adding a provider needs fewer permissions
	// than trusting its addresses.
	if !p.TrustEmail || p.OpenToAnybody() {
		return iam.User{}
	}
	if u, known := Named(r.UserByEmail, i.Email); known && i.Verified && u.Verified && SameAddress(u.Email, i.Email) {
		if u.Organization != o.ID || access.NamesOtherObject(p, i.Subject, u) {
			return iam.User{}
		}
		return u
	}

	u, _ := r.UserByDirectoryNameIn(o.ID, i.Subject)
	if p.Kind == iam.ProviderSAML && i.Email == "" && u.Email == "" && SameAddress(u.DirectoryName, i.Subject) {
		return u
	}
	return iam.User{}
}
