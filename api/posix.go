package api

// Posix is what a user or a group is called on Linux hosts. Everybody has these fields once the cluster has an LDAP client.
type Posix struct {
	PosixName string `json:"posix_name,omitzero"` // the name on Linux hosts, which stays when the user or group is renamed
	UIDNumber int64  `json:"uid_number,omitzero"` // the number of a user
	GIDNumber int64  `json:"gid_number,omitzero"` // the number of a group, or of a user's primary group
}

// PosixRequest changes what a user is called on Linux hosts. Fields that are left out stay as they are.
type PosixRequest struct {
	// At most 32 lowercase letters, digits, dots, hyphens or underscores. No other user may ever have had it.
	PosixName *string `json:"posix_name,omitzero"`
	// From 1000 to 59999, or from 65536 to 2147352574. No other user may ever have had it.
	UIDNumber *int64 `json:"uid_number,omitzero"`
	// The primary group. If it is one of Keystone's groups, it applies only while the user is a member. 1879048192 is the default.
	GIDNumber *int64 `json:"gid_number,omitzero"`
}

// ImportFormerPosix are the POSIX names and numbers that a user or a group no longer has, because they were changed or the owner was
// deleted. The cluster gives them to nobody else.
type ImportFormerPosix struct {
	ID      string `json:"id"`                 // The ID of the user or group, which need not exist.
	IsGroup bool   `json:"is_group,omitempty"` // Whether the owner is a group.
	// The first 16 bytes of the SHA-256 of each name, written like a UUID. At most 51.
	NameDigests []string `json:"name_digests,omitempty"`
	Numbers     []int64  `json:"numbers,omitempty"` // At most 51.
}
