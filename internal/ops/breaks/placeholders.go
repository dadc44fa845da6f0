package breaks

import (
	"fmt"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
)

func routesHavePlaceholders(c Cluster) *Break {
	b := Break{
		Code: "routes_have_placeholders",
		Change: "After the switch, a route's segment such as :id matches any segment, and no longer only that text. " +
			"Other spellings, such as :id.json, still match only their text, and are refused in new routes. " +
			"A site keeps an API with a placeholder disabled until the site has switched too.",
		Step: "Check that each of these routes names the scope that its requests should need, or remove it. " +
			"If sites have these APIs, upgrade the sites first.",
	}

	for _, api := range access.APIs(c.State) {
		for _, route := range api.Routes {
			if route.HasPlaceholder() || route.HasOtherPlaceholder() {
				b.Concerns = append(b.Concerns, fmt.Sprintf("%s (%s)", api.ClientID, route))
			}
		}
	}
	if len(b.Concerns) == 0 {
		return nil
	}

	slices.Sort(b.Concerns)
	return &b
}
