package importmerge

import (
	"cmp"
	"errors"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/sshkey"
	"github.com/keystone-auth/keystone/internal/iam"
)

const fieldSSHKeys = "ssh_keys"

// sshKeys reads the SSH keys of a user. It leaves out, with a note, any key that a user could not add in Keystone
// either.
func (in *incomingBatch) sshKeys(user iam.ID, theirs []api.ImportSSHKey) (keys []iam.SSHKey) {
	leaveOut := func(problem string) {
		in.noteKept(iam.ImportUser, user, []iam.FieldError{{
			Field:   fieldSSHKeys,
			Message: "an SSH key was left out: it " + problem,
		}})
	}
	for _, k := range theirs {
		if len(keys) == iam.MaxSSHKeys {
			leaveOut("would exceed the limit of SSH keys for one user")
			break
		}

		parsed, err := sshkey.Parse([]byte(k.PublicKey))
		if refusal := new(iam.Error); errors.As(err, &refusal) {
			leaveOut(refusal.Fields[0].Message)
			continue
		}

		key := iam.SSHKey{
			Name:         parsed.Name(),
			PublicKey:    parsed.Marshal(),
			CreatedAt:    max(0, iam.TimeOf(k.CreatedAt)),
			SecondFactor: k.SecondFactor,
		}

		id, _ := iam.ParseID(k.ID)
		key.ID = cmp.Or(id, iam.DerivedID("SSH key", key.Fingerprint()))
		if iam.CheckSSHKeyName(k.Name) == nil {
			key.Name = k.Name
		}

		keys = append(keys, key)
	}
	return keys
}

// keepSSHKeys keeps the SSH keys from an earlier import of the same source, if the source now has no field for keys.
func (p *partialBatch) keepSSHKeys(u *api.ImportUser) {
	id, _ := iam.ParseID(u.ID)
	record := p.storedRecord(iam.ImportUser, id)
	if p.sourceHas[fieldSSHKeys] || !fsm.MayUpdate(p.Reader, p.source, record) {
		return
	}

	for _, k := range p.SSHKeysOf(id) {
		if slices.Contains(record.SSHKeys, k.ID) {
			u.SSHKeys = append(u.SSHKeys, api.ImportSSHKey{ID: k.ID.String(), PublicKey: k.Line()})
		}
	}
}
