package apply

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// A dry run predicts what its caller's own apply would do, including refusals for lack of a scope. For a caller who can
// change nothing, that would be useless, so their dry run is a comparison: it is planned with all permissions, on a fork
// whose resource.Service is Blind.

var (
	changingScopes = []string{
		iam.ScopeWriteScopes, iam.ScopeWriteRoles, iam.ScopeWriteClients, iam.ScopeAdminUsers, iam.ScopeAdminCluster,
	}
	// comparingScopes are needed whatever the file lists, because the refusal of one entry may describe other kinds.
	comparingScopes = []string{iam.ScopeReadCluster, iam.ScopeReadScopes, iam.ScopeReadRoles, iam.ScopeReadClients}
)

func isComparison(caller Caller, r api.ApplyRequest) bool {
	return r.DryRun && !slices.ContainsFunc(changingScopes, caller.By.Grants)
}

// compareOnly turns a rehearsal into a comparison.
func (x *run) compareOnly() error {
	reader := x.caller.By
	if missing := slices.DeleteFunc(slices.Clone(comparingScopes), reader.Grants); len(missing) > 0 {
		return iam.Errorf(iam.Forbidden, "A dry run with a read-only token needs the same scopes as a dump. "+
			"Your token lacks: %s.", strings.Join(missing, ", "))
	}

	x.service.Blind = true
	x.reader = &reader
	x.caller.By = iam.Permissions{All: true}
	x.caller.Origin = fsm.Origin{Actor: iam.ActorOperator}
	return nil
}

// readsAs returns the permissions that decide what the result may show.
func (x *run) readsAs() iam.Permissions {
	if x.reader != nil {
		return *x.reader
	}
	return x.caller.By
}

// tellsOfPeople is false if the result must not say which or how many people a change affects.
func (x *run) tellsOfPeople() bool { return x.reader == nil || x.reader.Grants(iam.ScopeReadUsers) }

// noteComparison says what a comparison has left out.
func (x *run) noteComparison() {
	if x.reader == nil {
		return
	}

	x.note("Your token is read-only, so secrets were not compared.")
	if !x.tellsOfPeople() && len(x.result.Changes) > 0 {
		x.note("To see who would lose access, you need the scope read:users.")
	}
}

// withoutMetadataURL replaces what a SAML application's metadata would say with what is stored. It returns false if
// nothing is stored, so that the entry can't be planned.
func withoutMetadataURL(x *run, old iam.Client, stored api.ClientSpec, spec *api.ClientSpec) (canPlan bool) {
	if spec.SAML.Value == nil || spec.SAML.Value.MetadataURL == "" {
		return true
	}
	if old.SAML == nil {
		return false
	}

	x.note("The SAML settings of the client %s were not compared, because a read-only token can't fetch metadata.", old.ClientID)
	spec.SAML = stored.SAML
	spec.RedirectURIs = stored.RedirectURIs
	return true
}

// hasStoredMetadata tells whether a provider's entry can be planned without fetching its metadata.
func hasStoredMetadata(_ *run, _ iam.Provider, stored api.ProviderRequest, spec *api.ProviderRequest) bool {
	text := strings.TrimSpace(strings.TrimPrefix(spec.SAMLMetadata.Value, "\ufeff"))
	return text == "" || strings.HasPrefix(text, "<") || text == stored.SAMLMetadata.Value
}

// putUnplanned reports an entry of a comparison that surely differs, although its details would have to be fetched.
func (l list[R, S]) putUnplanned(x *run, old stored[R, S], spec S) {
	change := api.AppliedChange{Action: api.ActionUpdate, Kind: l.noun, Name: l.labelOf(spec)}
	if id, _ := old.row.Revision(); id.IsZero() {
		change.Action = api.ActionCreate
		x.missing = append(x.missing, l.key(spec))
	}

	x.result.Changes = append(x.result.Changes, change)
	x.note("The %s %s and the entries that need it were not checked, because a read-only token can't fetch metadata.",
		l.noun, change.Name)
}
