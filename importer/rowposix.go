package importer

import (
	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// posix returns what a user or a group is called on Linux hosts.
func (s *side) posix(owner iam.ID) api.Posix {
	p, _ := s.Posix(owner)
	if p.IsGroup {
		return api.Posix{PosixName: p.Name, GIDNumber: int64(p.Number)}
	}
	return api.Posix{PosixName: p.Name, UIDNumber: int64(p.Number), GIDNumber: int64(p.PrimaryGroup)}
}

// keepsPosix tells whether no user got an identity since an earlier state without their row being written.
func (s *side) keepsPosix(before *side) bool {
	was, _ := before.PosixState()
	is, _ := s.PosixState()
	return !was.UsersPending && was.Assigns == is.Assigns && was.AssignsToFed == is.AssignsToFed
}

// posix compares what the source says about an identity. The cluster assigns the rest.
func (v *verifier) posix(f *findings, theirs api.Posix, owner iam.ID) {
	here := v.now.posix(owner)
	f.differ("posix_name", theirs.PosixName != "" && theirs.PosixName != here.PosixName)
	f.differ("uid_number", theirs.UIDNumber != 0 && theirs.UIDNumber != here.UIDNumber)
	f.differ("gid_number", theirs.GIDNumber != 0 && theirs.GIDNumber != here.GIDNumber)
}
