package api

import "strings"

// AccessExplanation says whether a person can use an application, why, and what the application learns.
type AccessExplanation struct {
	UserID   string `json:"user_id"`
	Username string `json:"username"`
	ClientID string `json:"client_id"`
	Allowed  bool   `json:"allowed"`
	// admitted, or the cause of the refusal, such as not_assigned, user_disabled or client_disabled.
	Decision string `json:"decision"`
	// The decision as a sentence.
	Reason string `json:"reason"`
	// What would admit the person. Absent if they are admitted.
	Remedy string `json:"remedy,omitzero"`
	// Whether the application is limited to some roles and groups.
	Restricted bool `json:"restricted"`
	// How the person comes to each role and group that the application allows.
	Paths []AccessPath `json:"paths"`
	// Whether signing in to the application takes a second factor.
	SecondFactorRequired bool `json:"second_factor_required"`
	// Whether the person has set one up.
	HasSecondFactor bool     `json:"has_second_factor"`
	Roles           []string `json:"roles"`  // all that the person holds, also through groups
	Groups          []string `json:"groups"` // all that the person is in, also through nesting
	Scopes          []string `json:"scopes"` // for which the claims are shown
	// What the application learns about the person, by destination: access_token, id_token and userinfo, or saml, or ldap and ssh. Introspection and
	// proxy headers say what the access token says. Empty if the person is refused.
	Claims map[string]map[string]any `json:"claims"`
}

// AccessPath leads from a person to a role or a group that an application allows.
type AccessPath struct {
	// From a group that the person is a direct member of, outwards. Empty if the person has the role directly.
	Groups []string `json:"groups"`
	// The allowed role, which the last of the groups holds. Absent if that group itself is allowed.
	Role string `json:"role,omitzero"`
}

// String writes the path as in "Backend > Engineering > role developer".
func (p AccessPath) String() string {
	steps := append([]string{}, p.Groups...)
	if p.Role != "" {
		steps = append(steps, "role "+p.Role)
	}
	return strings.Join(steps, " > ")
}

// AccessReport is a part of the people who can use an application.
type AccessReport struct {
	ClientID string `json:"client_id"`
	// Whether the application is limited to some roles and groups.
	Restricted bool         `json:"restricted"`
	Users      []AccessUser `json:"users"`
	// SiteUsers are the local accounts of sites, and the fed people whom a site has given access itself. Only the last part has them.
	SiteUsers []SiteAccessUser `json:"site_users,omitzero"`
	// NextCursor continues the list where this part ends; null at its end. A part can be short, or empty, before the end.
	NextCursor *string `json:"next_cursor"`
}

// AccessUser is somebody who can use an application.
type AccessUser struct {
	ID       string `json:"id"`
	Username string `json:"username"`
	Email    string `json:"email"`
	FullName string `json:"full_name"`
	// Whether the person has set up a second factor.
	HasSecondFactor bool `json:"has_second_factor"`
	// How the person comes to each role and group that the application allows.
	Paths []AccessPath `json:"paths"`
}
