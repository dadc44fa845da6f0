package api

import "time"

// The kinds of a Holder.
const (
	HolderUser       = "user"
	HolderService    = "service"
	HolderRobot      = "robot"
	HolderRobotKey   = "robot_key"
	HolderUserKey    = "user_key"
	HolderServiceKey = "service_key"
)

// HoldersQuery selects the subject of an access report. Exactly one field must be set.
type HoldersQuery struct {
	Scope, Role, Group string
}

// Holders is one page of the people, services and API keys that have a scope, a role or a group.
type Holders struct {
	At time.Time `json:"at"` // The time for which Keystone judged end times.
	// Each API key follows its owner. The first page also has all services, and the people who got the access from a remote site's own
	// administrators.
	Holders []Holder `json:"holders"`
	// The cursor for the next page, or null on the last page. A page can be short or empty even if more pages follow.
	NextCursor *string `json:"next_cursor"`
}

// Holder is a person, a service or an API key that has a scope, a role or a group, and can use it.
type Holder struct {
	Kind string `json:"kind"` // One of "user", "robot", "service", "user_key", "robot_key" and "service_key".
	// The user's ID or the client_id, also for a key. Empty for a service if you lack the scope read:clients.
	ID string `json:"id"`
	// The username or the client_id, also for a key. Empty for a service if you lack the scope read:clients.
	Name         string `json:"name"`
	Email        string `json:"email,omitzero"`        // The user's email address.
	FullName     string `json:"full_name,omitzero"`    // The user's full name.
	Organization string `json:"organization,omitzero"` // The name of the organization that the user or the service belongs to.
	KeyID        string `json:"key_id,omitzero"`       // For a key: its ID.
	KeyName      string `json:"key_name,omitzero"`     // For a key: its name.
	// The remote site whose own administrators gave the access, according to its last report. The access applies only there.
	Site string `json:"site,omitzero"`
	// One entry for each way from the user's own roles and groups to the access. Absent for services and sites.
	Paths []AccessPath `json:"paths,omitzero"`
	// Where the access comes from, in words. It includes the `paths`.
	Through string `json:"through"`
	// When the access ends by itself, with the last membership that gives it, with the account or with the key. Null if it has no end.
	Until *time.Time `json:"until"`
	// When the user last used any credential, the service got a token, or the key was used. Null if no use is recorded.
	LastUsed *time.Time `json:"last_used"`
}
