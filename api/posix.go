package api

// Posix holds the name and numbers of a user or a group on Linux hosts. All users and groups have them once the cluster has an LDAP
// client.
type Posix struct {
	PosixName string `json:"posix_name,omitzero"` // the name on Linux hosts, which stays when the user or group is renamed
	UIDNumber int64  `json:"uid_number,omitzero"` // the number of a user
	GIDNumber int64  `json:"gid_number,omitzero"` // the number of a group, or of a user's primary group
}

// PosixRequest changes a user's name and numbers on Linux hosts. Fields that are left out stay as they are.
type PosixRequest struct {
	// The user's name on Linux hosts: at most 32 lowercase letters, digits, dots, hyphens or underscores. It must never have belonged to
	// another user.
	PosixName *string `json:"posix_name,omitzero"`
	// The user's number, from 1000 to 59999 or from 65536 to 2147352574. It must never have belonged to another user.
	UIDNumber *int64 `json:"uid_number,omitzero"`
	// The number (GID) of the user's primary group. If it is the number of a Keystone group, it applies only while the user is a member of
	// that group. The default is 1879048192.
	GIDNumber *int64 `json:"gid_number,omitzero"`
}

// ImportFormerPosix lists the former POSIX names and numbers of a user or group that was changed or deleted. The cluster never assigns
// them to anybody else.
type ImportFormerPosix struct {
	ID      string `json:"id"`                 // The ID of the user or group, which need not exist.
	IsGroup bool   `json:"is_group,omitempty"` // Whether the owner is a group.
	// The first 16 bytes of the SHA-256 of each name, written like a UUID. At most 51.
	NameDigests []string `json:"name_digests,omitempty"`
	Numbers     []int64  `json:"numbers,omitempty"` // At most 51.
}
