package loss

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file decides when a change must wait for a person. The command line and a node's own file both ask it.

// ScopesThatCountKeys can end API keys by changing a rule. So they may count those keys, even without read:users.
var ScopesThatCountKeys = []string{iam.ScopeWriteClients, iam.ScopeWriteRoles, iam.ScopeAdminCluster}

// ReasonToStop says why a change that nobody watches must not be made, or returns "". The reason is that API keys or
// device passwords would end for good, and that the change affects several people or several API keys. The keys of
// people, robots and services count alike.
func ReasonToStop(l api.AccessLoss) string {
	keys := l.APIKeys - l.SuspendedAPIKeys
	destroyed := EndedCredentials(api.AccessLoss{
		APIKeys:         keys,
		DevicePasswords: l.DevicePasswords - l.SuspendedDevicePasswords,
	})

	switch {
	case keys > 1, destroyed != "" && l.People > 1:
		return "the change would revoke " + destroyed + " for good"
	case l.Partial:
		return "there are too many people to check whether the change would revoke API keys or device passwords"
	}
	return ""
}

// ReasonToStopFile is ReasonToStop for a configuration, of which whole is the preview. What the file disables or prunes
// is meant to lose its access. So it is no reason to stop, but it excuses no other entry either.
func ReasonToStopFile(
	r api.ApplyRequest, whole api.AccessLoss, preview func(api.ApplyRequest) (api.AccessLoss, error),
) (string, error) {
	rest, revokes := withoutRevocations(r)
	if reason := ReasonToStop(whole); reason == "" || !revokes {
		return reason, nil
	}

	unasked, err := preview(rest)
	return ReasonToStop(unasked), err
}

func withoutRevocations(r api.ApplyRequest) (rest api.ApplyRequest, revokes bool) {
	revokes = r.Prune
	leaveOut := func(isDisabled bool) bool {
		revokes = revokes || isDisabled
		return isDisabled
	}

	c := r.Configuration
	c.Clients = slices.DeleteFunc(slices.Clone(c.Clients), func(client api.ClientSpec) bool {
		return leaveOut(client.IsActive.Value != nil && !*client.IsActive.Value)
	})
	c.Providers = slices.DeleteFunc(slices.Clone(c.Providers), func(provider api.ProviderRequest) bool {
		return leaveOut(provider.Enabled.Sent && !provider.Enabled.Value)
	})
	c.Organizations = slices.DeleteFunc(slices.Clone(c.Organizations), func(o api.OrganizationSpec) bool {
		return leaveOut(o.Disabled.Value)
	})
	return api.ApplyRequest{Configuration: c}, revokes
}
