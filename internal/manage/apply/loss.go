package apply

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/manage/loss"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// countLoss counts the people who have some access in the state before that they lack in the fork. The functions in
// adjust may narrow the comparison.
func countLoss(ctx context.Context, before *store.Store, fork *resource.Service, adjust ...func(*loss.Comparison)) (total *api.AccessLoss, err error) {
	unchecked, err := askChangedProviders(ctx, before, fork)
	if err != nil {
		return nil, err
	}

	changes := fork.State.Store.Changes()
	err = before.View(func(was *store.Reader) error {
		return fork.State.Store.View(func(is *store.Reader) error {
			c := loss.Compare(was, is, changes)
			for _, f := range adjust {
				f(c)
			}

			site.CompareSelections(c, was, is)
			total = c.Count(ctx)
			total.SiteLosses = site.Losses(was, is)
			total.Unchecked = unchecked
			total.Sentences = loss.Describe(*total, false)
			return nil
		})
	})
	return total, err
}

// previewable is a kind of resource whose changes can be previewed, with the scopes that its own routes require.
type previewable struct {
	write, remove string
	update        func(ctx context.Context, e resource.Edit, key string, change []byte) error
	delete        func(ctx context.Context, e resource.Edit, key string) (uint64, error)
}

func previewables(s *resource.Service) map[string]previewable {
	return map[string]previewable{
		"client":       {iam.ScopeWriteClients, iam.ScopeAdminClients, updateFromJSON(s.Clients()), s.DeleteClient},
		"group":        {iam.ScopeWriteRoles, iam.ScopeAdminRoles, updateFromJSON(s.Groups()), s.DeleteGroup},
		"organization": {iam.ScopeAdminUsers, iam.ScopeAdminUsers, updateFromJSON(s.Organizations()), s.DeleteOrganization},
		"provider":     {iam.ScopeAdminCluster, iam.ScopeAdminCluster, updateFromJSON(s.Providers()), s.DeleteProvider},
		"role":         {iam.ScopeWriteRoles, iam.ScopeAdminRoles, updateFromJSON(s.Roles()), s.DeleteRole},
		"scope":        {iam.ScopeWriteScopes, iam.ScopeAdminScopes, updateFromJSON(s.Scopes()), s.DeleteScope},
		"site":         {iam.ScopeAdminCluster, iam.ScopeAdminCluster, updateFromJSON(site.Declared(s)), nil},
		"site_profile": {iam.ScopeAdminCluster, iam.ScopeAdminCluster, updateFromJSON(site.DeclaredProfiles(s)), profileDeleter(s)},
		"settings":     {iam.ScopeAdminCluster, iam.ScopeAdminCluster, updateFromJSON(s.Settings("")), nil},
	}
}

func updateFromJSON[R state.Row, S any](kind resource.Kind[R, S]) func(context.Context, resource.Edit, string, []byte) error {
	return func(ctx context.Context, e resource.Edit, key string, change []byte) error {
		var spec S
		if json.Unmarshal(change, &spec, json.RejectUnknownMembers(true)) != nil {
			return iam.Invalid("change", "must hold the JSON body of the PATCH request that you want to preview")
		}
		_, err := kind.Update(ctx, e, key, spec)
		return err
	}
}

// maxPreviewNames bounds the rows that one preview changes.
const maxPreviewNames = 1000

// Preview makes a change on a fork of the state, and counts who would lose access. It refuses what the real request would refuse.
// If the request has several names, those whose change is refused are counted and left out, because a bulk action also
// continues after a refusal.
func Preview(ctx context.Context, s *resource.Service, people *accounts.Service, caller Caller, r api.AccessPreviewRequest) (total api.AccessLoss, err error) {
	if err := checkPreview(s, r); err != nil {
		return total, err
	}
	if err := s.State.CatchUp(ctx); err != nil {
		return total, err
	}
	if r.SitesOnly && !hasSitesOrKeys(s) {
		return api.AccessLoss{Applications: map[string]int{}, Providers: map[string]int{}}, nil
	}

	ctx, cancel := context.WithTimeout(ctx, rehearsalTimeout)
	defer cancel()

	caller.Origin.RequestID, caller.Origin.Receipts = iam.ID{}, nil
	err = s.Rehearse(func(fork *resource.Service, before *store.Store) error {
		rehearsal := &peopleRehearsal{accounts: people.Rehearsal(fork.State), caller: caller}
		refused, err := changeEach(r, func(name string) error {
			switch r.Kind {
			case kindUser:
				return rehearsal.changeUser(ctx, name, r)
			case kindMembers:
				return rehearsal.changeMembers(ctx, fork, name, r.Change)
			}
			return makeChange(ctx, fork, caller, name, r)
		})
		if err != nil {
			return err
		}

		afterward, isOfOnePerson := "", r.Kind == kindUser && r.Name != ""
		counted, err := countLoss(ctx, before, fork, func(c *loss.Comparison) {
			if isOfOnePerson {
				afterward = c.Afterward(rehearsal.changed[0])
			}

			c.Caller, c.ListsUsernames = caller.By.Person, caller.By.Grants(iam.ScopeReadUsers)
			c.Quick = r.SitesOnly
			if len(rehearsal.changed) > 0 {
				c.LimitTo(rehearsal.changed)
			}
		})
		if err != nil {
			return err
		}

		total, total.Refused = *counted, refused
		total.Sentences, total.Afterward = loss.Describe(total, isOfOnePerson), afterward
		total.Warnings, err = warnOfProviderChanges(before, fork, caller)
		return err
	})
	if errors.Is(err, context.DeadlineExceeded) {
		err = iam.Unavailable(time.Second, "The preview timed out after %s. Nothing was changed.", rehearsalTimeout)
	}
	return total, err
}

// PreviewKeys is Preview for a caller who may not read users. It tells only what a script needs in order to stop.
func PreviewKeys(
	ctx context.Context, s *resource.Service, people *accounts.Service, caller Caller, r api.AccessPreviewRequest,
) (api.AccessLoss, error) {
	if !r.SitesOnly || r.Kind == kindUser || r.Kind == kindMembers {
		return api.AccessLoss{}, iam.Errorf(iam.InsufficientScope, "The token does not have the scope %s.",
			iam.ScopeReadUsers).Breaks(iam.RuleEndpointScope)
	}

	all, err := Preview(ctx, s, people, caller, r)
	return api.AccessLoss{
		People:                   all.People,
		Applications:             map[string]int{},
		Providers:                map[string]int{},
		APIKeys:                  all.APIKeys,
		SuspendedAPIKeys:         all.SuspendedAPIKeys,
		PausedRobotKeys:          all.PausedRobotKeys,
		DevicePasswords:          all.DevicePasswords,
		SuspendedDevicePasswords: all.SuspendedDevicePasswords,
		Partial:                  all.Partial,
	}, err
}

// hasSitesOrKeys tells whether a change can do harm that undoing it does not repair. Device passwords are keys too.
func hasSitesOrKeys(s *resource.Service) bool {
	has := true // if the state is unreadable, the preview says so
	_ = s.State.Read(func(r *store.Reader) error {
		has = r.HasSites() || len(r.APIKeys(iam.ID{}, 1)) > 0
		return nil
	})
	return has
}

// RunUnattended is Run for a node's own file. It refuses a file that a person must confirm.
func RunUnattended(ctx context.Context, s *resource.Service, caller Caller, r api.ApplyRequest) (api.Applied, error) {
	preview := func(r api.ApplyRequest) (api.AccessLoss, error) {
		r.DryRun = true
		planned, err := Run(ctx, s, caller, r)
		return *cmp.Or(planned.Loss, new(api.AccessLoss)), err
	}

	whole, err := preview(r)
	if err != nil {
		return api.Applied{}, err
	}

	reason, err := loss.ReasonToStopFile(r, whole, preview)
	if err != nil {
		return api.Applied{}, err
	}
	if reason != "" {
		return api.Applied{}, iam.Errorf(iam.Forbidden, "Nothing was changed, because %s. "+
			"Correct the file, or confirm it with: keystone apply -f FILE --yes", reason)
	}
	return Run(ctx, s, caller, r)
}

func checkPreview(s *resource.Service, r api.AccessPreviewRequest) error {
	kinds := slices.Sorted(slices.Values(append(slices.Collect(maps.Keys(previewables(s))), kindUser, kindMembers)))
	switch {
	case !slices.Contains(kinds, r.Kind):
		return iam.Invalid("kind", "must be one of %s", strings.Join(kinds, ", "))
	case len(r.Names) > maxPreviewNames:
		return iam.Invalid("names", "must have at most %d entries", maxPreviewNames)
	case len(r.Names) > 0 && r.Name != "":
		return iam.Invalid("names", "can't be combined with the field \"name\". Send only one of the two")
	case len(r.Names) > 1 && (r.Kind == kindMembers || r.Kind == "settings"):
		return iam.Invalid("names", "must have only one entry when the field \"kind\" is \"members\" or \"settings\"")
	case r.Action != "" && r.Kind != kindUser:
		return iam.Invalid("action", "is allowed only when the field \"kind\" is \"user\"")
	case r.Action != "" && (r.Delete || r.Change != nil):
		return iam.Invalid("action", "can't be combined with the field \"change\" or \"delete\"")
	case r.Create && (creators(s)[r.Kind] == nil || r.Delete):
		return iam.Invalid("create",
			`is allowed only when the field "kind" is "provider" or "organization", and not with "delete"`)
	case r.Delete && r.Change != nil:
		return iam.Invalid("change", "must be left out when the field \"delete\" is true")
	case r.Action == "" && !r.Delete && r.Change == nil:
		return iam.Invalid("change", "is missing. Set the field \"change\", or set the field \"delete\" to true")
	case r.Delete && (r.Kind == kindMembers || r.Kind == "settings" || r.Kind == "site"):
		return iam.Invalid("delete", "is not allowed when the field \"kind\" is \"settings\", \"members\" or \"site\"")
	}
	return nil
}

// changeEach calls change with each name of the request. It returns the first refusal only if no change was possible.
func changeEach(r api.AccessPreviewRequest, change func(name string) error) (refused int, first error) {
	names := r.Names
	if len(names) == 0 {
		names = []string{r.Name}
	}

	for _, name := range names {
		err := change(name)
		if err == nil {
			continue
		}
		if !errors.As(err, new(*iam.Error)) {
			return 0, err
		}

		refused, first = refused+1, cmp.Or(first, err)
	}

	if refused < len(names) {
		return refused, nil
	}
	return refused, first
}

func makeChange(ctx context.Context, fork *resource.Service, caller Caller, name string, r api.AccessPreviewRequest) error {
	kind := previewables(fork)[r.Kind]
	edit := resource.Edit{Origin: caller.Origin, By: caller.By, Match: state.AnyVersion}
	if r.Delete {
		if err := needs(caller.By, kind.remove, "Deleting a %s", r.Kind); err != nil {
			return err
		}
		_, err := kind.delete(ctx, edit, name)
		return err
	}

	if err := needs(caller.By, kind.write, "This change"); err != nil {
		return err
	}

	change, err := json.Marshal(r.Change)
	if err != nil {
		return err
	}
	if r.Create {
		return creators(fork)[r.Kind](ctx, edit, change)
	}
	return kind.update(ctx, edit, name, change)
}

// creator creates a resource from the body of its POST request.
type creator func(ctx context.Context, e resource.Edit, body []byte) error

// creators has the kinds whose creation can affect existing accounts.
func creators(s *resource.Service) map[string]creator {
	return map[string]creator{
		"organization": createFromJSON(s.Organizations()),
		"provider":     createFromJSON(s.Providers()),
	}
}

func createFromJSON[R state.Row, S any](kind resource.Kind[R, S]) creator {
	return func(ctx context.Context, e resource.Edit, body []byte) error {
		var spec S
		if json.Unmarshal(body, &spec, json.RejectUnknownMembers(true)) != nil {
			return iam.Invalid("change", "must hold the JSON body of the POST request that you want to preview")
		}

		_, err := kind.Create(ctx, e, spec)
		return err
	}
}
