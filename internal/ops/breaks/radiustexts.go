package breaks

import (
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

func radiusTextsWereLogged(c Cluster) *Break {
	b := Break{
		Code: "radius_texts_were_logged",
		Change: "After the switch, the audit log hides the texts of RADIUS attributes. " +
			"Older entries still show the texts of these clients.",
		Step: "If one of the texts is a secret, such as a Wi-Fi key, replace it after the switch.",
	}

	hasText := func(a iam.RADIUSAttribute) bool { return a.Text != "" }
	for _, client := range c.State.Clients(iam.ID{}, math.MaxInt32) {
		if slices.ContainsFunc(client.RADIUSSettings().Attributes, hasText) {
			b.Concerns = append(b.Concerns, client.ClientID)
		}
	}
	if len(b.Concerns) == 0 {
		return nil
	}

	slices.Sort(b.Concerns)
	return &b
}
