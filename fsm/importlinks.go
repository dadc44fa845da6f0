package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// fieldLinks is what the API calls the identities of an imported user at identity providers.
const fieldLinks = "linked_identities"

func checkImportedLinks(r ImportedUser) error {
	if len(r.Links) > iam.MaxImportedIdentities {
		return iam.Invalid(fieldLinks, "must have at most %d entries", iam.MaxImportedIdentities)
	}
	for _, l := range r.Links {
		if l.User != r.User.ID || l.Check() != nil || !r.TellsLinks {
			return iam.Invalid(fieldLinks, "must each have the fields \"provider\" and \"subject\". The subject is the user's ID at the provider, and must be at most 255 bytes long. "+
				"The optional field \"account\" must be at most 255 characters long")
		}
	}
	return nil
}

// linkID stands for an identity in what an import remembers, where a subject would take more room.
func linkID(l iam.Link) iam.ID { return iam.ImportedLinkID(l) }

func linkIDs(links []iam.Link) []iam.ID {
	ids := make([]iam.ID, len(links))
	for i := range links {
		ids[i] = linkID(links[i])
	}
	return ids
}

// sameLinks tells whether the source has the identities that it had when the user was imported last, or does not tell.
func sameLinks(rec iam.Imported, row ImportedUser) bool {
	return !row.TellsLinks || slices.Equal(rec.Links, linkIDs(row.Links))
}

// links brings the identities that are new at the source, and removes those that are gone there. One that was unlinked here does
// not come back while the source has the same.
func (b *importing) links(row ImportedUser, rec *iam.Imported) (changed bool) {
	if sameLinks(*rec, row) {
		return false
	}
	now := linkIDs(row.Links)
	for _, l := range b.tx.LinksOf(row.User.ID) {
		if id := linkID(l); slices.Contains(rec.Links, id) && !slices.Contains(now, id) {
			withdrawLink(b.tx, b.m, l.User, l.Provider)
			b.withdrew()
			changed = true
		}
	}
	for i, l := range row.Links {
		if slices.Contains(rec.Links, now[i]) {
			continue
		}
		p, known := b.tx.Provider(l.Provider)
		if !known { // it was deleted just now
			continue
		}
		holder, taken := b.tx.LinkBySubject(l.Provider, l.Subject)
		_, has := b.tx.Link(l.User, l.Provider)
		switch {
		case taken && holder.User == l.User:
		case taken:
			b.note(fieldLinks, "the link to the account at "+p.Name+" was not imported, because that account is already linked to another user in Keystone")
		case has:
			b.note(fieldLinks, "the user is already linked to another account at "+p.Name+", so Keystone keeps that link and does not import the new link")
		default:
			putLink(b.tx, b.m, l)
			changed = true
		}
	}
	rec.Links = now
	return changed
}
