package api

// Posix holds the name and numeric IDs of a user or a group on Linux hosts. If the cluster has an LDAP client, every user and group has
// these values.
type Posix struct {
	// The name on Linux hosts. Renaming the user or group in Keystone does not change this name.
	PosixName string `json:"posix_name,omitzero"`
	UIDNumber int64  `json:"uid_number,omitzero"` // the number of a user
	// The GID of a group, or the GID of a user's primary group.
	GIDNumber int64 `json:"gid_number,omitzero"`
}

// PosixRequest changes a user's name, UID and GID on Linux hosts. Fields that are left out stay as they are.
type PosixRequest struct {
	// The user's name on Linux hosts: at most 32 lowercase letters, digits, dots, hyphens or underscores. You can't use a value that
	// another user has or ever had.
	PosixName *string `json:"posix_name,omitzero"`
	// The user's UID, from 1000 to 59999 or from 65536 to 2147352574. You can't use a value that another user has or ever had.
	UIDNumber *int64 `json:"uid_number,omitzero"`
	// The GID of the user's primary group. If this GID belongs to a Keystone group, that group is the user's primary group only as long as
	// the user is a member. The default is 1879048192.
	GIDNumber *int64 `json:"gid_number,omitzero"`
}

// ImportFormerPosix lists the POSIX names and IDs that a user or group had before it was changed or deleted. The cluster never assigns
// these values to anybody else.
type ImportFormerPosix struct {
	ID      string `json:"id"`                 // The ID of the user or group, which need not exist.
	IsGroup bool   `json:"is_group,omitempty"` // Whether the owner is a group.
	// The first 16 bytes of the SHA-256 of each name, written like a UUID. At most 51.
	NameDigests []string `json:"name_digests,omitempty"`
	Numbers     []int64  `json:"numbers,omitempty"` // At most 51.
}
