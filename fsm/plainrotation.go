package fsm

import "github.com/keystone-auth/keystone/store"

// A plain rotation replaces a refresh token and takes nothing away. Its result holds the session, and no token check reads what it
// has changed. So a node can issue the new tokens before it has applied the rotation, or any other plain one. It must have applied
// all other earlier entries, because the claims come from its own state.

// noteRotation sets Result.After in the response to a plain rotation. It must see every entry.
func (f *FSM) noteRotation(index uint64, answer any) any {
	response, _ := answer.(Response)
	if !response.Rotated || response.Revokes {
		f.beforeRotations.Store(index)
		return answer
	}

	// A batch that is tried again, because the disk was full, has already noted its later entries.
	response.Result.After = min(index, f.beforeRotations.Load())
	return response
}

// IsRotation tells whether a log entry is a RotateSession. Whether that is a plain one shows only when it is applied.
func IsRotation(entry []byte) bool {
	var e struct {
		Kind Kind `cbor:"2,keyasint"` // as in envelope
	}
	return store.Decode(entry, &e) == nil && e.Kind == kindRotateSession
}
