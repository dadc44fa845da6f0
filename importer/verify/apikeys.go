package verify

import (
	"cmp"
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importmerge"
)

type labelledKey struct {
	api.ImportAPIKey
	label string
}

// verifyAPIKeys compares the source's API keys, if it has any, with those that this import has brought.
func verifyAPIKeys(ctx context.Context, v *verifier, r *source.Reader) error {
	if r.Source.Tables[schema.APIKeys] == nil {
		return nil
	}

	v.begin(schema.APIKeys.Kind)
	seen := map[iam.ID]bool{}
	read := func(row *source.Row) labelledKey { return labelledKey{row.APIKey(), row.KeyLabel()} }
	for s, err := range rowsOf(ctx, r, schema.APIKeys, read) {
		if err != nil {
			return err
		}

		v.kind.Source++
		v.tell()
		seen[s.id] = true
		v.key = s.row.label
		v.apiKey(s)
	}

	for rec, k := range v.now.ImportedKeys {
		if seen[rec.ID] {
			v.kind.Cluster++
		} else if rec.Source == v.o.Name {
			owner, _ := v.now.User(k.Owner)
			v.kind.Cluster++
			v.key = k.Name + " of " + cmp.Or(owner.Username, k.ClientID)
			v.add(k.ID.String(), OnlyInCluster, "")
		}
	}
	return nil
}

func (v *verifier) apiKey(s sourced[labelledKey]) {
	row, _ := importmerge.APIKeyOf(s.row.ImportAPIKey)
	rec, known := v.now.Imported(iam.ImportAPIKey, s.id)
	here, isLive := v.now.ImportedKey(rec)
	wanted := fsm.MergeImportedKey(v.now.Reader, here, row)

	switch {
	case s.problem != nil:
		v.add(s.problem.ID, Unrepresentable, s.problem.Reason, s.problem.Fields...)
	case isLive:
		var f findings
		f.differ("owner", wanted.Owner != here.Owner)
		f.differ("application", wanted.ClientID != here.ClientID)
		f.differ("name", wanted.Name != here.Name)
		f.differ("scopes", !slices.Equal(wanted.Scope, here.Scope) && !slices.Contains(row.Scope, iam.AllScopes))
		f.differ("expires_at", wanted.ExpiresAt != here.ExpiresAt)
		v.compared(s.id.String(), f)
	case known && !v.o.Strict:
		v.kind.DeletedHere++
	case fsm.KeyAwaitsOwner(v.now.Reader, wanted) && !v.o.Strict:
		v.uncompared["API keys whose owners are disabled, deleted or not imported"]++
	default:
		v.add(s.id.String(), OnlyAtSource, "")
	}
}
