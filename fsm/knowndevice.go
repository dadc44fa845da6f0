package fsm

import (
	"crypto/sha256"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RememberDevice makes a browser a known device of the user who is signed in there. Invariant: that login has proven a
// second factor, and the user may have known devices. If the user has too many, the oldest is evicted.
type RememberDevice struct {
	Device  iam.KnownDevice `cbor:"1,keyasint"`
	Browser iam.ID          `cbor:"2,keyasint"` // the browser session
}

func (c *RememberDevice) event() Event { return Event{"device.remembered", c.Device.User.String()} }

// Validate implements Command.
func (c *RememberDevice) Validate() error {
	if c.Device.ID.IsZero() || len(c.Device.Secret) != sha256.Size || c.Browser.IsZero() {
		return iam.Errorf(iam.InternalError, "The command to remember a device needs the device's id, the hash of its secret and a browser session.")
	}
	return nil
}

func (c *RememberDevice) apply(tx *store.Tx, m Meta) (any, error) {
	d := c.Device
	b, signedIn := tx.Browser(c.Browser)
	u, ok := tx.User(d.User)
	switch {
	case !ok || !signedIn || b.UserID != u.ID || b.ExpiresAt <= m.At || b.ACR == iam.ACRPassword:
		return nil, iam.Errorf(iam.InsufficientLogin, "Keystone can remember this browser only after you have used a second factor in it.")
	case b.Shared:
		return nil, iam.Errorf(iam.Forbidden, "You can't skip the second factor on a shared computer.")
	case !MayKnowDevices(&tx.Reader, u):
		return nil, iam.Errorf(iam.Forbidden, "You can't skip the second factor in this browser, because your account needs a second factor at every sign-in.")
	}

	if known := tx.KnownDevices(u.ID); len(known) >= iam.MaxKnownDevices {
		tx.DeleteKnownDevice(u.ID, known[0].ID)
	}

	settings, _ := tx.Settings()
	d.IP, d.UserAgent = m.IP, cut(m.UserAgent, 256)
	d.CreatedAt, d.ExpiresAt, d.Index = m.At, m.At.Add(time.Duration(settings.DeviceDays)*24*time.Hour), m.Index
	tx.PutKnownDevice(d)
	return nil, nil
}

// ForgetDevices forgets one known device of a user, or all of them, so that the second factor is required there again.
type ForgetDevices struct {
	User iam.ID `cbor:"1,keyasint"`
	ID   iam.ID `cbor:"2,keyasint,omitzero"` // zero means all devices
	// Caller is the browser session that makes the request. It continues, while all other sessions that skipped the
	// second factor on the device end.
	Caller iam.ID `cbor:"3,keyasint,omitzero"`
}

func (c *ForgetDevices) event() Event { return Event{"device.forgotten", c.User.String()} }

// Validate implements Command.
func (*ForgetDevices) Validate() error { return nil }

func (c *ForgetDevices) apply(tx *store.Tx, m Meta) (any, error) {
	if c.ID.IsZero() {
		forgetDevices(tx, c.User)
	} else {
		tx.DeleteKnownDevice(c.User, c.ID)
	}
	withdrawCredential(tx, m, c.User, c.Caller, func(l access.Login) bool { return l.UsedDevice(c.ID) })
	return nil, nil
}

func forgetDevices(tx *store.Tx, user iam.ID) {
	for _, d := range tx.KnownDevices(user) {
		tx.DeleteKnownDevice(user, d.ID)
	}
}

// isKnown tells whether the proof is that of a known device.
func (p Proof) isKnown(tx *store.Tx, m Meta, u iam.User) bool {
	if p.Method != ByDevice || !MayKnowDevices(&tx.Reader, u) {
		return false
	}
	d, ok := tx.KnownDevice(u.ID, p.Factor)
	epoch, _ := tx.Epoch()
	return ok && equal(d.Secret, p.Digest) && d.ExpiresAt > m.At && d.Index > epoch.Index && !access.KnownDeviceEnded(&tx.Reader, u, d)
}
