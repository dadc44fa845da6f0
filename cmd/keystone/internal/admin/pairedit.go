package admin

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/iam"
)

// In an update, a flag of the form NAME=VALUE sets one entry and keeps the others. --remove-FLAG NAME removes one entry,
// and --clear FLAG removes all.

// clientPairFlags are those flags of a client.
var clientPairFlags = []string{"claim", "role-name", "saml-attribute", "workload-claim"}

func definePairRemovals(f *pflag.FlagSet, flags ...string) {
	for _, flag := range flags {
		f.StringArray("remove-"+flag, nil, "name of one entry of --"+flag+" to remove; can be repeated")
	}
}

func editsPairs(f *pflag.FlagSet, flag string) bool {
	return f.Changed(flag) || f.Changed("remove-"+flag)
}

// givenValues returns the values of a flag, without the empty one that --clear sets.
func givenValues(f *pflag.FlagSet, flag string) []string {
	texts, _ := f.GetStringArray(flag)
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

// keptPairs returns a copy of the current entries, without those that the flags remove.
func keptPairs[V any](f *pflag.FlagSet, flag string, now map[string]V) (map[string]V, error) {
	kept := map[string]V{}
	if !cli.Cleared(f, flag) {
		maps.Copy(kept, now)
	}

	for _, name := range givenValues(f, "remove-"+flag) {
		if _, has := now[name]; !has {
			return nil, fmt.Errorf("there is no %s %q, so nothing was changed", flag, name)
		}
		delete(kept, name)
	}
	return kept, nil
}

// repeatIfOvertaken repeats a change that is based on what it has read, until no other change has come in between.
func repeatIfOvertaken[T any](ctx context.Context, change func() (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, operator.AskTimeout)
	defer cancel()

	for {
		changed, err := change()
		if client.CodeOf(err) != string(iam.PreconditionFailed) {
			return changed, err
		}

		pause := rand.N(100 * time.Millisecond) //nolint:gosec // it only keeps several commands from meeting again
		select {
		case <-ctx.Done():
			return changed, err
		case <-time.After(pause):
		}
	}
}

// readForEdits reads a client if the flags change only a part of one of its fields. It also returns the means to change
// exactly that version, so that an entry which somebody else has just removed can't come back. Otherwise both are zero.
func readForEdits(ctx context.Context, f *pflag.FlagSet, c *client.Client, name string) (api.Client, *client.Client, error) {
	edits := func(flag string) bool { return editsPairs(f, flag) }
	if !slices.ContainsFunc(clientPairFlags, edits) && !usesSAML(f) && !usesRADIUS(f) {
		return api.Client{}, nil, nil
	}

	now, version, err := c.ClientVersion(ctx, name)
	return now, c.WithIfMatch(version), err
}

// editSAMLSources applies --saml-attribute to a provider's entries, each of which names the source of one claim.
func editSAMLSources(f *pflag.FlagSet, now []string) ([]string, error) {
	sources := map[string]string{}
	for _, entry := range now {
		_, claim, _ := cutLast(entry, "=")
		sources[claim] = entry
	}

	kept, err := keptPairs(f, "saml-attribute", sources)
	if err != nil {
		return nil, err
	}

	given := givenValues(f, "saml-attribute")
	for _, entry := range given {
		_, claim, _ := cutLast(entry, "=")
		delete(kept, strings.TrimSpace(claim))
	}

	stays := slices.DeleteFunc(slices.Clone(now), func(entry string) bool {
		_, claim, _ := cutLast(entry, "=")
		return kept[claim] == ""
	})
	return append(stays, given...), nil
}
