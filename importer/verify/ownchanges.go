package verify

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importmerge"
)

// A field that differs although the source has not changed it since the import was changed in Keystone. That is no
// difference, because no import would end it.

// recordOfRow returns what this import last stored about a row, unless Keystone's own changes count as differences.
func (v *verifier) recordOfRow(kind iam.ImportKind, sourceID string) (record iam.Imported, found bool) {
	id, _ := iam.ParseID(sourceID)
	record, found = v.now.Imported(kind, id)

	// The import itself has changed such a row, and must undo that.
	isWithheld := record.Suspended || record.Unreadable || record.Missing || record.AwaitsDeletion

	return record, found && !isWithheld && !v.o.Strict && record.Source == v.o.Name
}

// unchangedFields returns the fields that the source has not changed. row must have only the row with this ID.
func (v *verifier) unchangedFields(f *findings, kind iam.ImportKind, id string, row api.ImportRequest) []string {
	if len(f.fields) == 0 {
		return nil
	}

	record, found := v.recordOfRow(kind, id)
	if !found {
		return nil
	}
	return importmerge.UnchangedFields(row, record)
}

// acceptOwnChanges takes the fields that the source has not changed out of the differences.
func (v *verifier) acceptOwnChanges(f *findings, unchanged []string) {
	f.fields = slices.DeleteFunc(f.fields, func(field string) bool {
		isOwn := slices.Contains(unchanged, field)
		if isOwn {
			f.movedOn = true
			v.countOwnChange(field)
		}
		return isOwn
	})
}

func (v *verifier) countOwnChange(field string) {
	if v.report.OwnChanges == nil {
		v.report.OwnChanges = map[string]int{}
	}
	v.report.OwnChanges[v.kind.Kind+"."+field]++
}

func (v *verifier) acceptOwnChangesOfUser(f *findings, s api.ImportUser, here *iam.User) {
	row := api.ImportRequest{Users: []api.ImportUser{s}, ProfileFields: v.namedFields}
	unchanged := v.unchangedFields(f, iam.ImportUser, s.ID, row)
	if unchanged == nil {
		return
	}

	// Another system's external ID is the row's key, which can't have changed. SCIM replaces it.
	if !v.exported {
		unchanged = append(unchanged, "external_id")
	}
	if v.hasSameEnds(s, here.ID) && slices.Contains(unchanged, "roles") && slices.Contains(unchanged, "groups") {
		unchanged = append(unchanged, "memberships")
	}

	v.nameIfMoreAccess(s, here, unchanged)
	v.acceptOwnChanges(f, slices.DeleteFunc(unchanged, func(field string) bool {
		switch field { // a name that the import has chosen in a conflict is not Keystone's own change
		case "username":
			return fsm.IsRenamed(field, s.Username, here.Username, here.ID)
		case "email", "is_verified": // nobody has confirmed the chosen address
			return fsm.IsRenamed("email", s.Email, here.Email, here.ID)
		}
		return false
	}))
}

// nameIfMoreAccess keeps a count from hiding a user whom the source restricts, and a change in Keystone has let in.
func (v *verifier) nameIfMoreAccess(s api.ImportUser, here *iam.User, unchanged []string) {
	expiry := iam.ExpiryOf(&s.ExpiresAt)
	isGained := map[string]bool{
		"is_active":    here.Active && !s.Active,
		"is_superuser": here.Superuser && !s.Superuser,
		"expires_at":   expiry != 0 && (here.ExpiresAt == 0 || here.ExpiresAt > expiry),
	}

	gains := slices.DeleteFunc(slices.Clone(unchanged), func(field string) bool { return !isGained[field] })
	if len(gains) > 0 {
		v.report.MoreAccess = append(v.report.MoreAccess, here.Username+" ("+strings.Join(gains, ", ")+")")
	}
}

// hasSameEnds tells whether a user's memberships end at the same times in the source as at the last import.
func (v *verifier) hasSameEnds(s api.ImportUser, user iam.ID) bool {
	var now, was []iam.Time
	for _, m := range s.Memberships {
		now = append(now, iam.TimeOf(m.Until))
	}

	record, _ := v.now.Imported(iam.ImportUser, user)
	for _, m := range record.Memberships {
		was = append(was, m.Until)
	}

	ends := func(all []iam.Time) []iam.Time {
		slices.Sort(all)
		return slices.DeleteFunc(all, func(until iam.Time) bool { return until == 0 })
	}
	return slices.Equal(ends(now), ends(was))
}

func (v *verifier) acceptOwnChangesOfClient(f *findings, s *api.ImportClient, here *iam.Client) {
	unchanged := v.unchangedFields(f, iam.ImportClient, s.ID, api.ImportRequest{Clients: []api.ImportClient{*s}})

	// Only a secret that was created in Keystone has a digest in place of a hash.
	v.acceptOwnChanges(f, slices.DeleteFunc(unchanged, func(field string) bool {
		return field == "client_secret_hash" && here.SecretDigest == nil
	}))
}

// onlyAtSource counts a row that the cluster lacks. An import does not bring back a row that was deleted in Keystone.
func (v *verifier) onlyAtSource(kind iam.ImportKind, id iam.ID) {
	if v.o.Strict || !fsm.WasDeletedHere(v.now.Reader, v.o.Name, fsm.ImportedKey{Kind: kind, ID: id}) {
		reason := ""
		if _, isTaken := v.now.UserByUsername(v.name); isTaken && kind == iam.ImportUser {
			reason = "the username belongs to another user"
		}

		v.add(id.String(), OnlyAtSource, reason)
		return
	}

	v.kind.DeletedHere++
}
