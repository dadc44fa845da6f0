package source

import (
	"fmt"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Batch holds the rows of one request, and the notes about rows that were adjusted or left out.
type Batch struct {
	Kind    string
	Request api.ImportRequest // the rows, and the cursor after them
	Rows    int               // rows that were read for the batch
	Refused int               // rows that cannot be represented
	Gone    int               // rows that a column of the source marks as deleted
	Repeats int               // rows with the ID of the row before, as for a person in two seats
	Notes   []api.ImportNote
	Size    int
	Keys    map[string]RowKey // source keys, by kind and cluster ID; nil unless needed

	lastID    string
	keyLabels map[RowID]string // a request names the owner of an API key only by ID
}

// UpTo sets the position that the import will have reached once the batch is committed.
func (b *Batch) UpTo(place Position) *Batch {
	b.Request.Cursor = place.String()
	return b
}

// Add puts a row into the request. If the row is invalid or repeats an earlier row's name, it records a refusal instead.
func (b *Batch) Add(r *Row, size int, twins map[string]string) {
	b.Rows++
	id, named := r.Value("id")
	if r.Gone && named {
		b.Gone++
		b.Size += 100
		b.Request.Deleted = append(b.Request.Deleted, api.ImportDeleted{Kind: b.Kind, ID: r.Table.ClusterID(id)})
		return
	}

	if named && id == b.lastID {
		b.Repeats++
	}
	b.lastID = id

	rule := ""
	if twins[id] != "" && r.Reason == "" {
		r.refuse(twins[id], nameTakenMessages[twins[id]])
		rule = api.RuleTaken
	}

	if b.Keys != nil {
		b.Keys[b.Kind+" "+r.Table.ClusterID(id)] = RowKey{r.Table.Spec, id}
	}

	if r.Table.Spec == schema.APIKeys {
		if b.keyLabels == nil {
			b.keyLabels = map[RowID]string{}
		}
		b.keyLabels[RowID{b.Kind, id}] = r.KeyLabel()
	}

	requestLists[r.Table.Spec].add(&b.Request, r)
	if r.Reason != "" {
		b.Refused++
		if named {
			b.addRefused(r, r.Table.ClusterID(id), size)
		}

		b.Notes = append(b.Notes, api.ImportNote{
			Kind:    b.Kind,
			ID:      r.Name(),
			Name:    r.Label(),
			Outcome: api.ImportRefused,
			Field:   r.Field,
			Reason:  r.Reason,
			Rule:    rule,
		})
		return
	}

	b.Size += size
	for _, n := range r.notes {
		b.Notes = append(b.Notes, api.ImportNote{
			Kind:    b.Kind,
			ID:      r.Name(),
			Name:    r.Label(),
			Outcome: api.ImportKept,
			Field:   n.Field,
			Reason:  n.Message,
		})
	}

	if r.unknown > 0 {
		_, named := r.Table.Spec.Linked()
		b.Notes = append(b.Notes, api.ImportNote{
			Kind:    b.Kind,
			ID:      r.Name(),
			Name:    r.Label(),
			Outcome: api.ImportKept,
			Field:   named.Name,
			Reason:  fmt.Sprintf("%d of the assigned %s do not exist in the source, and are left out", r.unknown, named.Name),
		})
	}
}

// addRefused lets a refused row take access away from an account that was imported earlier.
func (b *Batch) addRefused(r *Row, id string, size int) {
	if _, err := iam.ParseID(id); err != nil {
		return
	}

	switch shape := r.Table.Spec; {
	case shape == schema.Users && !r.unreadable && size <= MaxBatch:
		b.Request.RefusedUsers = append(b.Request.RefusedUsers, r.User())
		b.Size += size
	case shape == schema.Users:
		if u := r.User(); IsDisabled(&u) { // the brake does not stop a user from being disabled
			b.Request.RefusedUsers = append(b.Request.RefusedUsers, api.ImportUser{ID: id})
		}
		b.Request.BlockedUsers = append(b.Request.BlockedUsers, id)
	case shape == schema.Clients:
		b.Request.BlockedClients = append(b.Request.BlockedClients, id)
	}
}

// ByKey names the rows in the cluster's notes by their keys at the source, as the notes of the import itself do.
func (b *Batch) ByKey(notes []api.ImportNote) []api.ImportNote {
	if len(notes) == 0 {
		return notes
	}

	keys := make(map[string]string, len(b.Request.Users))
	for _, u := range b.Request.Users {
		if u.ExternalID != "" {
			keys[u.ID] = u.ExternalID
		}
	}

	named := slices.Clone(notes)
	labels := b.labels()
	for i, n := range named {
		named[i].Name = labels[RowID{n.Kind, n.ID}]
		if key, ok := keys[n.ID]; ok && n.Kind == schema.Users.Kind {
			named[i].ID = key
		} else if key, ok := b.Keys[n.Kind+" "+n.ID]; ok {
			named[i].ID = key.ID
		}
	}
	return named
}

// Undeleted counts the rows that are deleted at the source, and that the cluster has refused to delete.
func (b *Batch) Undeleted(answer api.ImportResponse) (n int) {
	for _, note := range answer.Notes {
		if note.Outcome == api.ImportRefused && slices.Contains(b.Request.Deleted, api.ImportDeleted{Kind: note.Kind, ID: note.ID}) {
			n++
		}
	}
	return n
}

// RowKey names a row of the source by its table and the text of its id.
type RowKey struct {
	Spec *schema.Table
	ID   string
}

// RowID names a row by its kind and its ID in the cluster.
type RowID struct{ Kind, ID string }

// IsDisabled tells whether the row says beyond doubt that its user can't sign in.
func IsDisabled(u *api.ImportUser) bool {
	hasExpired := !u.ExpiresAt.IsZero() && u.ExpiresAt.Before(time.Now())
	return hasExpired || (!u.Active && !u.Suspended && !slices.Contains(u.UnreadableFields, "is_active"))
}
