package apply

import (
	"bytes"
	"context"
	"reflect"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/manage/loss"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

// directoryTimeout bounds how long a preview waits for directories.
const directoryTimeout = 10 * time.Second

// askChangedProviders updates a fork with what its changed providers would say about people. For each provider that
// could not be asked, it returns the reason under the provider's name.
func askChangedProviders(ctx context.Context, before *store.Store, fork *resource.Service) (unchecked map[string]string, err error) {
	written := writtenProviders(fork)
	if len(written) == 0 {
		return nil, nil
	}

	var changed []iam.Provider
	err = before.View(func(was *store.Reader) error {
		return fork.State.Read(func(is *store.Reader) error {
			for _, id := range written {
				old, _ := was.Provider(id)
				p, exists := is.Provider(id)
				if exists && !p.Disabled && len(was.LinksTo(id, 1)) > 0 && mayAnswerDifferently(old, p) {
					changed = append(changed, p)
				}
			}
			return nil
		})
	})
	if err != nil || len(changed) == 0 {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, directoryTimeout)
	defer cancel()

	unchecked = map[string]string{}
	for _, p := range changed {
		if p.Kind != iam.ProviderLDAP {
			unchecked[p.Name] = "it describes people only when they sign in"
			continue
		}
		if fork.Blind { // the directory would get the stored password, at an address that the caller has chosen
			unchecked[p.Name] = "your token is read-only"
			continue
		}

		switch problem := login.RehearseDirectory(ctx, fork.State, fork.Federation, p); {
		case problem == nil:
		case ctx.Err() != nil:
			unchecked[p.Name] = "it did not answer for everybody within " + directoryTimeout.String()
		default:
			unchecked[p.Name] = problem.Error()
		}
	}
	return unchecked, nil
}

// warnOfProviderChanges returns warnings about the differences between the providers in before and in the fork.
func warnOfProviderChanges(before *store.Store, fork *resource.Service, caller Caller) (warnings []string, err error) {
	written := writtenProviders(fork)
	if len(written) == 0 {
		return nil, nil
	}

	err = before.View(func(was *store.Reader) error {
		return fork.State.Read(func(is *store.Reader) error {
			warnings = loss.DescribeProviderChanges(was, is, written, caller.By)
			warnings = append(warnings, loss.DescribeDomainChanges(was, is, written, caller.By)...)
			return nil
		})
	})
	return warnings, err
}

// writtenProviders returns the providers that were added, changed or deleted in a fork.
func writtenProviders(fork *resource.Service) (written []iam.ID) {
	for _, c := range fork.State.Store.Changes() {
		if p, isProvider := c.Row.(iam.Provider); isProvider {
			written = append(written, p.ID)
		}
		if o, isOrganization := c.Row.(iam.Organization); isOrganization && !o.Provider.IsZero() {
			written = append(written, o.Provider)
		}
	}
	return iam.SortedIDs(written)
}

// mayAnswerDifferently tells whether a change affects whom a provider admits, or which groups it gives.
func mayAnswerDifferently(old, p iam.Provider) bool {
	otherAccount := old.Issuer != p.Issuer || old.ClientID != p.ClientID || !bytes.Equal(old.Secret, p.Secret)
	otherGroups := p.SyncGroups && (!old.SyncGroups || old.GroupsClaim != p.GroupsClaim)
	return otherAccount || otherGroups || !reflect.DeepEqual(old.Directory, p.Directory) || access.AdmitsFewerOrganizations(old, p)
}
