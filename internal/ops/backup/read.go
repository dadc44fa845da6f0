package backup

import (
	"errors"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Read calls read with the state in a backup file, at the time at which the backup was made. It unpacks the state into
// the folder, and removes it afterwards. Unlike Verify, it checks only the checksums and the signature.
func Read(path string, k Keys, folder string, secrets []secret.ClusterSecret, read func(access.Moment) error) (r Report, err error) {
	u, err := unpackFile(path, k, folder)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, u.Remove()) }()

	r = Report{Meta: u.Meta, Encrypted: u.need != NeedNothing}
	if r.Signature, err = u.signature(secrets); err != nil {
		return r, err
	}

	s, err := store.OpenReadOnly(u.Path)
	if err != nil {
		return r, err
	}

	err = s.View(func(state *store.Reader) error {
		state.ShareRows()
		state.SetNow(iam.TimeOf(u.Meta.Created))
		return read(access.Moment{State: state, Now: state.Now()})
	})
	return r, errors.Join(err, s.Close())
}
