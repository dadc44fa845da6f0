package api

import "strings"

// AccessExplanation says whether a person can use an application, why, and which claims the application gets.
type AccessExplanation struct {
	UserID   string `json:"user_id"`
	Username string `json:"username"`
	ClientID string `json:"client_id"`
	Allowed  bool   `json:"allowed"`
	// The value "admitted" if the person has access. Otherwise the cause of the refusal, such as not_assigned, user_disabled or
	// client_disabled.
	Decision string `json:"decision"`
	// A sentence that explains the decision.
	Reason string `json:"reason"`
	// A change that would give the person access. Absent if they have access.
	Remedy string `json:"remedy,omitzero"`
	// Whether the application is limited to some roles and groups.
	Restricted bool `json:"restricted"`
	// For each role or group that gives access to the application, how the person got that role or group.
	Paths []AccessPath `json:"paths"`
	// Whether the application requires a second factor.
	SecondFactorRequired bool `json:"second_factor_required"`
	// Whether the person has set up a second factor.
	HasSecondFactor bool     `json:"has_second_factor"`
	Roles           []string `json:"roles"`  // All roles that the person has, including through groups.
	Groups          []string `json:"groups"` // All groups that the person is in, including through nested groups.
	Scopes          []string `json:"scopes"` // The scopes for which the claims are shown.
	// The claims that the application gets, grouped by where they appear. An OAuth application has the keys access_token, id_token and
	// userinfo. Other applications have the key saml or ldap. Introspection and proxy headers have the same claims as the access token.
	// Empty if the person is refused.
	Claims map[string]map[string]any `json:"claims"`
}

// AccessPath shows how a person gets one of the roles or groups that give access to an application.
type AccessPath struct {
	// The chain of groups, from the person's own group to the outermost parent. Empty if the person has the role directly.
	Groups []string `json:"groups"`
	// The role that gives access. The last group in the field groups has this role. Absent if membership in that group gives access by
	// itself.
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

// AccessReport is one page of the people who can use an application.
type AccessReport struct {
	ClientID string `json:"client_id"`
	// Whether the application is limited to some roles and groups.
	Restricted bool         `json:"restricted"`
	Users      []AccessUser `json:"users"`
	// The people who got their access from a site's own administrators. They can be local accounts of the site, or users from the center.
	// They are listed only on the last page.
	SiteUsers []SiteAccessUser `json:"site_users,omitzero"`
	// The cursor for the next page, or null on the last page. A page can be short or empty even if more pages follow.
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
	// For each role or group that gives access to the application, how the person got that role or group.
	Paths []AccessPath `json:"paths"`
}
