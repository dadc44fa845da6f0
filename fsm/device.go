package fsm

import (
	"crypto/sha256"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// StartDevice records that a device asks for access (RFC 8628 §3.1). Invariant: no two requests that wait have the same user code.
type StartDevice struct {
	Request iam.DeviceRequest `cbor:"1,keyasint"`
}

// Kind implements Command.
func (*StartDevice) Kind() Kind { return kindStartDevice }

// Revokes implements Command.
func (*StartDevice) Revokes() bool { return false }

// event is zero because anybody can start a device request, and could flood the audit log. AnswerDevice is audited instead.
func (c *StartDevice) event() Event { return Event{} }

// Validate implements Command.
func (c *StartDevice) Validate() error {
	r := c.Request
	if r.ID.IsZero() || len(r.UserCode) != sha256.Size || r.ClientID == "" || r.Answered() {
		return iam.Errorf(iam.InternalError, "The command to start a device sign-in needs an id, a user code and a client. It must not contain an approval or a denial.")
	}
	if len(iam.JoinScopes(r.Scope))+len(strings.Join(r.Audience, " ")) > maxAsked {
		return iam.Errorf(iam.InvalidRequest, "The request is too long: scope and resource together must be at most %d bytes.", maxAsked)
	}
	return nil
}

// maxAsked limits a device request's scope and audience in bytes, because anybody can have them stored for ten minutes.
const maxAsked = 4 << 10

func (c *StartDevice) apply(tx *store.Tx, m Meta) (any, error) {
	if client, ok := tx.ClientByClientID(c.Request.ClientID); !ok || !client.Active {
		return nil, noClient()
	}
	if old, taken := tx.DeviceRequestByCode(c.Request.UserCode); taken {
		if old.ExpiresAt > m.At {
			return nil, iam.Errorf(iam.Conflict, "Keystone generated a user code that another device is already using. Start the sign-in again to get a different code.")
		}
		tx.DeleteDeviceRequest(old.ID)
	}
	r := c.Request
	r.IP, r.ExpiresAt = cut(r.IP, 64), m.At.Add(iam.DeviceLifetime)
	tx.PutDeviceRequest(r)
	return nil, nil
}

// AnswerDevice records what somebody who is signed in says to a device's request. Invariant: a request is answered once.
type AnswerDevice struct {
	ID      iam.ID   `cbor:"1,keyasint"`
	User    iam.ID   `cbor:"2,keyasint"`
	Browser iam.ID   `cbor:"3,keyasint"`
	Allow   bool     `cbor:"4,keyasint,omitempty"`
	Scope   []string `cbor:"5,keyasint,omitempty"` // what the person allowed of the scope that was asked for
}

// Kind implements Command.
func (*AnswerDevice) Kind() Kind { return kindAnswerDevice }

// Revokes implements Command.
func (*AnswerDevice) Revokes() bool { return false }

func (c *AnswerDevice) event() Event {
	if c.Allow {
		return Event{"device.allowed", c.User.String()}
	}
	return Event{"device.denied", c.User.String()}
}

// Validate implements Command.
func (c *AnswerDevice) Validate() error {
	if c.ID.IsZero() || c.User.IsZero() || c.Browser.IsZero() {
		return iam.Errorf(iam.InternalError, "The command to approve or deny a device sign-in needs the ids of the sign-in, the user and the user's browser session.")
	}
	return iam.CheckText("scope", iam.JoinScopes(c.Scope), 20_000)
}

func (c *AnswerDevice) apply(tx *store.Tx, m Meta) (any, error) {
	r, ok := tx.DeviceRequest(c.ID)
	if !ok || r.ExpiresAt <= m.At || r.Answered() {
		return nil, iam.Errorf(iam.NotFound, "The device is no longer waiting for approval. Start the sign-in on the device again.")
	}
	if b, ok := tx.Browser(c.Browser); !ok || b.UserID != c.User || b.ExpiresAt <= m.At {
		return nil, badGrant()
	}
	r.Denied, r.Index = !c.Allow, m.Index
	if c.Allow {
		r.User, r.Browser, r.Scope = c.User, c.Browser, c.Scope
	}
	tx.PutDeviceRequest(r)
	return nil, nil
}
