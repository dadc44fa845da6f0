package breaks

// domainsBelongToProviders names the providers with domains.
func domainsBelongToProviders(c Cluster) *Break {
	var names []string
	for _, p := range c.State.Providers() { // a disabled one keeps its domains
		if len(p.Domains) > 0 {
			names = append(names, p.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}

	return &Break{
		Code: "domains_belong_to_providers",
		Change: "Nobody can register with an address in a provider's domain, or change their address to one. " +
			"An account there without a password gets none: its invitation leads to the provider.",
		Step: "If these people registered themselves, run: keystone provider update NAME --sign-up. " +
			"For somebody whom the provider doesn't know, run: keystone user update USER --owner local",
		Concerns: names,
	}
}
