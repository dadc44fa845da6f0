package fsm

import (
	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/iam"
)

// The tests of package federation show whom NoteKeyWarnings names.

func genNoteKeyWarnings(t *rapid.T, h *hints) Command {
	return &NoteKeyWarnings{Users: []iam.ID{h.latestLink(t).User}}
}
