package verify

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importmerge"
)

type labelledKey struct {
	api.ImportAPIKey
	label string
}

// verifyAPIKeys compares the source's API keys, if it has any, with those that this import has brought.
func verifyAPIKeys(ctx context.Context, v *verifier, r *source.Reader) error {
	if r.Source.Tables[schema.APIKeys] == nil && v.o.Sample.IsZero() {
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
		v.apiKey(s, r.Source.Tables[schema.RoleScopes] != nil)
	}

	if v.key = ""; !v.o.Sample.IsZero() && !seen[v.o.Sample] {
		v.add("", OnlyAtSource, "the sample key is not among the working keys that the mapping reads. "+
			"To find out why, pass it to keystone import --dry-run")
	}

	for rec, k := range v.now.ImportedKeys {
		if seen[rec.ID] {
			v.kind.Cluster++
		} else if rec.Source == v.o.Name && !rec.Missing {
			owner, _ := v.now.User(k.Owner)
			v.kind.Cluster++
			v.key = k.Name + " of " + cmp.Or(owner.Username, k.ClientID)
			v.add(k.ID.String(), OnlyInCluster, "")
		}
	}
	return nil
}

// readKeyOwner reads a user, and remembers whether their API keys can work at the source.
func (v *verifier) readKeyOwner(row *source.Row) api.ImportUser {
	u := row.User()
	if u.Active && !source.IsDisabled(&u) {
		v.usersOfSource[u.ID] = true
	}
	return u
}

// apiKey compares one key. If the source has the scopes of roles, a key lacks the same scopes on both sides.
func (v *verifier) apiKey(s sourced[labelledKey], hasRoleScopes bool) {
	sent, _ := importmerge.APIKeyOf(s.row.ImportAPIKey)
	row := sent.WithOwner(&v.organizations)
	rec, known := v.now.Imported(iam.ImportAPIKey, s.id)
	here, isLive := v.now.ImportedKey(rec)
	wanted := fsm.MergeImportedKey(v.now.Reader, here, row)

	awaitsOwner := fsm.KeyAwaitsOwner(v.now.Reader, wanted)
	hasWorkingOwner := v.usersOfSource[s.row.UserID] || (row.Service && !awaitsOwner) || sent.Organization != nil
	worksAtSource := s.id == v.o.Sample || (hasWorkingOwner && !v.exported) // nobody presents keys to an export

	var obstacle string
	if worksAtSource && isLive {
		obstacle = v.obstacleOfKey(here, hasRoleScopes)
	}

	switch {
	case s.problem != nil:
		v.add(s.problem.ID, Unrepresentable, s.problem.Reason, s.problem.Fields...)
	case obstacle != "":
		v.add(s.id.String(), Different, obstacle)
	case worksAtSource && known && !isLive:
		v.add(s.id.String(), OnlyAtSource, "it has ended in Keystone, and never returns. Revoke it at the source too, or give its owner a new key")
	case worksAtSource && awaitsOwner && !isLive:
		v.add(s.id.String(), OnlyAtSource, "its owner is disabled in Keystone, or was not imported")
	case isLive:
		var f findings
		f.differ("paused", rec.Missing)
		f.differ("owner", wanted.Owner != here.Owner)
		f.differ("application", wanted.ClientID != here.ClientID)
		f.differ("name", wanted.Name != here.Name)
		f.differ("scopes", !slices.Equal(wanted.Scope, here.Scope) && !slices.Contains(row.Scope, iam.AllScopes))
		f.differ("expires_at", wanted.ExpiresAt != here.ExpiresAt)
		v.compared(s.id.String(), f)
	case known && !v.o.Strict:
		v.kind.DeletedHere++
	case awaitsOwner && !v.o.Strict:
		v.uncompared["API keys whose owners are disabled, deleted or not imported"]++
	default:
		v.add(s.id.String(), OnlyAtSource, "")
	}
}

// obstacleOfKey says why a key that has not ended fails in Keystone, for all requests or for some. It is "" if the key works.
func (v *verifier) obstacleOfKey(k iam.APIKey, hasRoleScopes bool) string {
	if access.APIKeySuspended(v.now.Reader, k) {
		return "it is suspended in Keystone. See keystone api-key resume"
	}

	moment := access.Moment{State: v.now.Reader, Now: max(v.now.Now, iam.Now())}
	refusal, isRefused := errors.AsType[*iam.Error](access.AdmitAPIKey(moment, k))
	if isRefused && len(refusal.Fields) > 0 {
		return "Keystone refuses it: " + refusal.Fields[0].Field + " " + refusal.Fields[0].Message
	}
	if isRefused {
		return "Keystone refuses it: " + refusal.Message
	}

	lacked := iam.Without(k.Scope, access.Filter(k.Scope, access.HoldsForAPIKey(v.now.Reader, k)))
	if len(lacked) > 0 && !hasRoleScopes {
		return "in Keystone it does not grant " + strings.Join(lacked, ", ") + ", because its owner lacks that scope"
	}
	return ""
}
