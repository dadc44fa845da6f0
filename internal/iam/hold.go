package iam

// Hold records that an administrator has disabled a user or a client. Only an administrator lifts it, by enabling them: SCIM and
// imports repeat what their source believes, and that source has not heard of the incident.
type Hold string

// The holds. The zero Hold is none.
const (
	HoldDisabled   Hold = "disabled"
	HoldLockedDown Hold = "locked_down"
	// HoldHelpDesk is the only hold that the help desk may lift.
	HoldHelpDesk Hold = "help_desk"
	// HoldOrganization is the only hold that the administrators of an organization may lift.
	HoldOrganization Hold = "organization"
)

// strength is higher for a hold that fewer may lift.
func (h Hold) strength() int {
	switch h {
	case "":
		return 0
	case HoldHelpDesk, HoldOrganization:
		return 1
	case HoldLockedDown:
		return 3
	default:
		return 2
	}
}

// SourceMayEnable tells whether SCIM or an import may enable the user or client.
func (h Hold) SourceMayEnable() bool { return h == "" }

// SourceMayDelete tells whether SCIM or an import may delete the user or client, after which it could create them again.
func (h Hold) SourceMayDelete() bool { return h != HoldLockedDown }

// Check refuses an unknown hold.
func (h Hold) Check() error {
	isKnown := h == "" || h == HoldDisabled || h == HoldLockedDown || h == HoldHelpDesk || h == HoldOrganization
	return when(!isKnown, "hold", `must be "disabled", "locked_down", "help_desk" or "organization"`)
}

// StillLockedDown is the refusal to enable a locked-down user.
func StillLockedDown() *Error {
	return Errorf(Conflict, "This account is locked down, and enabling it would let a stolen password work again. "+
		"To give it back with new credentials, run \"keystone user recover\". "+
		"If nothing was stolen, enable it with --false-alarm (false_alarm in the API).").Breaks(RuleLockedDown)
}

// StillLockedDownAtSite is the refusal to unblock a fed user whom the site has locked down.
func StillLockedDownAtSite() *Error {
	return Errorf(Conflict, "This account is locked down, and unblocking it would let a stolen password work again. "+
		"At the main cluster, run \"keystone user lock-down\" and \"keystone user recover\". "+
		"Then lift the block here after the next update. "+
		"If nothing was stolen, unblock it with --false-alarm (false_alarm in the API).").Breaks(RuleLockedDown)
}
