package api

import "strings"

// AccessExplanation explains why a person can or cannot use an application, and shows the claims that the application gets.
type AccessExplanation struct {
	UserID   string `json:"user_id"`
	Username string `json:"username"`
	ClientID string `json:"client_id"`
	Allowed  bool   `json:"allowed"`
	// The value is "admitted" if the person has access. Otherwise the value says why access is denied, such as "not_assigned",
	// "user_disabled" or "client_disabled".
	Decision string `json:"decision"`
	// A sentence that explains the decision.
	Reason string `json:"reason"`
	// A change that would give the person access. Absent if they have access.
	Remedy string `json:"remedy,omitzero"`
	// What keeps the person out. It can be present although they have access, for example if they have no password.
	Obstacle *Obstacle `json:"obstacle,omitzero"`
	// Whether the application is limited to some roles and groups.
	Restricted bool `json:"restricted"`
	// The roles and groups that give the person access to the application. Each entry shows how the person got that role or group.
	Paths []AccessPath `json:"paths"`
	// Whether the application requires a second factor.
	SecondFactorRequired bool `json:"second_factor_required"`
	// Whether the person has set up a second factor.
	HasSecondFactor bool     `json:"has_second_factor"`
	Roles           []string `json:"roles"`  // All roles that the person has, including through groups.
	Groups          []string `json:"groups"` // All groups that the person is in, including through nested groups.
	Scopes          []string `json:"scopes"` // The scopes that the application would get. The field `claims` is based on them.
	// The claims that the application gets, grouped by where they appear. The object's keys are `access_token`, `id_token` and `userinfo`
	// for OAuth, `saml` for SAML, `ldap` for LDAP, and also `ssh` for Linux hosts. Introspection and proxy headers have the same claims as
	// the access token. Empty if the person has no access.
	Claims map[string]map[string]any `json:"claims"`
	// One explanation for each header in which a reverse proxy gets only some of the values, because the list is too long.
	Warnings []string `json:"warnings,omitzero"`
	// For an API: the client IDs through which the person can get a token for it. The API's own claims are in `claims`, under `api`.
	Callers []string `json:"callers,omitzero"`
	// How many working API keys the person or service has for the application.
	APIKeys int `json:"api_keys,omitzero"`
}

// Obstacle is what keeps a person from signing in.
type Obstacle struct {
	// A code for programs, such as `user_disabled` or `no_first_factor`.
	Decision string `json:"decision"`
	// Who can end it: an administrator (`stopped`), the system that the account comes from (`paused`), the person
	// (`must_prove`), or a group or role (`not_allowed`).
	Kind     string `json:"kind"`
	Label    string `json:"label"`              // The state in a few words.
	Cause    string `json:"cause"`              // A sentence that explains the state.
	NextStep string `json:"next_step,omitzero"` // What would let the person in.
	// Whether the sign-in page leads the person past the obstacle, so that they can sign in without help.
	SelfService bool `json:"self_service,omitzero"`
}

// AccessPath is one way in which a person has access to an application: through a role or a group.
type AccessPath struct {
	// The chain of groups, from the person's own group to the outermost parent. Empty if the person has the role directly.
	Groups []string `json:"groups"`
	// The role that gives access. It comes from the last group in `groups`. If `groups` is empty, the person has the role directly. Absent
	// if access comes from group membership alone.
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
	// The people who were given access by a site's own administrators. Their accounts may have been created at the site or copied from your
	// main cluster. Only the last page has this list.
	SiteUsers []SiteAccessUser `json:"site_users,omitzero"`
	// For an API: the enabled clients that have its audience. Only the last page has this list.
	Clients []AccessClient `json:"clients,omitzero"`
	// The cursor for the next page, or null on the last page. A page can be short or empty even if more pages follow.
	NextCursor *string `json:"next_cursor"`
}

// AccessClient is a client that can get tokens for an API.
type AccessClient struct {
	ClientID  string `json:"client_id"`
	IsService bool   `json:"is_service"` // Whether the client can call the API in its own name.
	ForPeople bool   `json:"for_people"` // Whether the client can call the API for people.
	APIKeys   int    `json:"api_keys"`   // How many working API keys the client has.
}

// AccessUser is a person who can use an application.
type AccessUser struct {
	ID       string `json:"id"`
	Username string `json:"username"`
	Email    string `json:"email"`
	FullName string `json:"full_name"`
	IsRobot  bool   `json:"is_robot,omitzero"` // Whether the user is a robot, which has only API keys.
	// How many working API keys the person has for the application.
	APIKeys int `json:"api_keys,omitzero"`
	// Whether the person has set up a second factor.
	HasSecondFactor bool `json:"has_second_factor"`
	// The roles and groups that give the person access to the application. Each entry shows how the person got that role or group.
	Paths []AccessPath `json:"paths"`
}
