package resource

import (
	"fmt"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// maxNamedCallers bounds the client IDs in a note, because thousands of clients may have registered themselves.
const maxNamedCallers = 20

// checkAPIAudiences repeats the state machine's check, for dry runs and for a public URL that only the nodes know. If
// an API gets its audience, the notes say who can call it from the start.
func (s *Service) checkAPIAudiences(old, next iam.Client) (notes []string, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		if next.APIAudience() != old.APIAudience() {
			notes = s.describeCallers(r, &next)
		}
		return access.CheckAPIAudiences(access.Moment{State: r, Settings: s.View.Settings}, old, next)
	})
	return notes, err
}

func (s *Service) describeCallers(r *store.Reader, api *iam.Client) (notes []string) {
	var names []string
	for _, caller := range access.CallersOfAPI(r, api) {
		names = append(names, caller.ClientID)
	}

	slices.Sort(names)
	if more := len(names) - maxNamedCallers; more > 0 {
		names = append(names[:maxNamedCallers], fmt.Sprintf("and %d more", more))
	}
	if len(names) > 0 {
		notes = append(notes, fmt.Sprintf("These clients already have the audience %s, so they can call the API %s: %s.",
			api.APIAudience(), api.ClientID, strings.Join(names, ", ")))
	}

	if slices.Contains(strings.Fields(s.View.Settings().ClientRules.Resources), api.APIAudience()) {
		notes = append(notes, fmt.Sprintf("Every client that registers itself gets the audience %s, so it can call the API %s "+
			"for the people who allow it (the setting KEYSTONE_CLIENT_RESOURCES).", api.APIAudience(), api.ClientID))
	}
	return notes
}
