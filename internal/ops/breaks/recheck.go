package breaks

import "github.com/keystone-auth/keystone/internal/iam"

func refreshTokensConfirmLess(c Cluster) *Break {
	var names []string
	for _, p := range c.State.Providers() {
		hasNoEnd := p.Kind == iam.ProviderGoogle || p.Kind == iam.ProviderMicrosoft
		if !p.Disabled && p.Rechecks() && (p.SyncGroups || !hasNoEnd) {
			names = append(names, p.Name)
		}
	}
	if names == nil {
		return nil
	}

	return &Break{
		Code: "refresh_tokens_confirm_less",
		Change: "Except at Google and Microsoft, a refresh token confirms a person only for the key limit after their " +
			"last sign-in. With --sync-groups, it confirms the members of a provider's groups only if the provider " +
			"lists groups in a refresh.",
		Step: "Have people sign in with the provider within that limit, or raise --key-limit. " +
			"Let the provider send groups in its ID tokens or its userinfo.",
		Concerns: names,
	}
}
