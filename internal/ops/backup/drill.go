package backup

import (
	"errors"
	"path/filepath"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Drill restores a backup into a temporary folder, to prove that a real restore would work. It starts no node.
type Drill struct {
	File    string
	Keys    Keys
	Secrets []secret.ClusterSecret // at least one
	Folder  string                 // the caller removes it
	// Inspect is called with the restored state.
	Inspect func(*store.Reader)
}

// Run returns ErrOtherSecret, with a report, if a restore would refuse the secrets.
func (d Drill) Run() (Restored, error) {
	// A clock that is behind says nothing about the backup.
	var created time.Time
	now := func() iam.Time { return max(iam.TimeOf(time.Now()), iam.TimeOf(created)) }

	restore := Restore{
		File:             d.File,
		Keys:             d.Keys,
		Folder:           d.Folder,
		Scratch:          d.Folder,
		State:            filepath.Join(d.Folder, "restored.db"),
		Name:             "drill",
		Address:          "127.0.0.1:7400",
		Secret:           d.Secrets[0],
		Previous:         d.Secrets[1:],
		Now:              now,
		ResetFutureDates: true,
		Accept:           func(m Meta) error { created = m.Created; return nil },
		Place:            func() error { return nil },
	}

	out, err := restore.Run()
	if errors.Is(err, ErrSecretDiffers) {
		return out, ErrOtherSecret
	}
	if err != nil {
		return out, err
	}

	state, err := store.OpenReadOnly(restore.State)
	if err != nil {
		return out, err
	}

	err = state.View(func(r *store.Reader) error {
		d.Inspect(r)
		return nil
	})
	return out, errors.Join(err, state.Close())
}
