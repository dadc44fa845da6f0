package fsm

import (
	"cmp"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ChangeSettings replaces the cluster's settings, at the same log index on all nodes. Invariant: nobody overwrites a
// change that they have not seen, the default role exists, and passkeys keep their domain.
type ChangeSettings struct {
	Settings iam.Settings `cbor:"1,keyasint"`
	Was      uint64       `cbor:"2,keyasint,omitempty"` // the iam.Settings.Version that the caller read
	Names    string       `cbor:"3,keyasint,omitempty"` // the names of the changed settings, for the audit log
	// Values has an iam.TextChange for each changed setting. The state machine does not know their names and units.
	Values []string `cbor:"4,keyasint,omitempty"`
}

// Revokes implements sometimesRevoking. Only apply can tell whether a ban on "keystone login" is new, so every ban counts.
func (c *ChangeSettings) Revokes() bool { return c.Settings.NoCommandLineLogin }

func (c *ChangeSettings) event() Event { return Event{"settings.changed", c.Names} }

// Validate implements Command.
func (c *ChangeSettings) Validate() error {
	if len(c.Names) > 255 {
		return iam.Errorf(iam.InternalError, "The names of the changed settings are longer than 255 bytes in total.")
	}
	return c.Settings.CheckAll()
}

func (c *ChangeSettings) apply(tx *store.Tx, m Meta) (any, error) {
	is, _ := tx.Settings()
	if is.Version != c.Was {
		return nil, iam.Errorf(iam.PreconditionFailed, "Somebody else changed the settings in the meantime. Read the settings again, and then repeat your change.")
	}
	if _, exists := tx.RoleByName(c.Settings.DefaultRole); !exists && c.Settings.DefaultRole != is.DefaultRole {
		return nil, iam.Invalid("DEFAULT_USER_ROLE", "must be the name of a role that exists")
	}
	if next := c.Settings.PasskeyDomain(); next != is.PasskeyDomain() && tx.HasPasskeys() {
		return nil, iam.Errorf(iam.Conflict, "This change would break the existing passkeys, which work only at %s. Set KEYSTONE_PASSKEY_DOMAIN to that domain, or remove all passkeys first. "+
			"To see who has a passkey, preview the change with keystone settings set NAME=VALUE --dry-run.", is.PasskeyDomain())
	}
	if err := access.CheckNewReservations(&tx.Reader, m.At, access.ReservedBySettings(is), access.ReservedBySettings(c.Settings)); err != nil {
		return nil, err
	}

	if c.Settings.Posix != is.Posix {
		if err := movePosixRange(tx, c.Settings.PosixRange()); err != nil {
			return nil, err
		}
	}

	next := c.Settings
	next.Version, next.InactiveFrom = m.Index, 0
	if next.Accounts.InactiveDays > 0 {
		next.InactiveFrom = cmp.Or(is.InactiveFrom, m.At)
	}

	tx.PutSettings(next)
	endBannedLogins(tx, m, is, next)
	return nil, nil
}

// endBannedLogins ends the sessions and tokens of keystone login when it is forbidden, so that lifting the ban revives none.
func endBannedLogins(tx *store.Tx, m Meta, old, next iam.Settings) {
	if next.NoCommandLineLogin && !old.NoCommandLineLogin {
		_, _ = (&RevokeIssued{Client: iam.CommandLineClient}).apply(tx, m) // which refuses nothing
	}
}
