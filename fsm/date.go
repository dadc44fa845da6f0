package fsm

import (
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ConfirmDate says that the cluster's date is right, so that the gaps before it count toward the age of things. Invariant: the state's
// clock shows that day in some time zone.
type ConfirmDate struct {
	Day iam.Time `cbor:"1,keyasint"` // its start in UTC
}

func (c *ConfirmDate) event() Event {
	return Event{"cluster.date_confirmed", c.Day.Std().Format(time.DateOnly)}
}

// Validate implements Command.
func (c *ConfirmDate) Validate() error {
	if !c.Day.IsDate() {
		return iam.Invalid("date", "must be between the years 1970 and 9998")
	}
	return nil
}

func (c *ConfirmDate) apply(tx *store.Tx, m Meta) (any, error) {
	const firstZone, lastZone = -14 * time.Hour, 12 * time.Hour
	if m.At < c.Day.Add(firstZone) || m.At >= c.Day.Add(24*time.Hour+lastZone) {
		return nil, iam.Errorf(iam.Conflict, "The date was not confirmed, because the cluster's date is %s. If that is wrong, correct the clocks. "+
			"If they were ahead, also run keystone cluster repair-clock.", m.At.Std().Format(time.DateOnly))
	}
	tx.Meta.Gaps = nil
	return nil, nil
}

// trustedMoment is like momentOf, but uses the trusted time. It is for commands that delete expired credentials or
// revoke unexpired ones, because a credential that expired during an unconfirmed gap may work again after a clock
// repair.
func trustedMoment(tx *store.Tx, m Meta) access.Moment {
	moment := momentOf(tx, m)
	moment.Now = tx.TrustedTime()
	return moment
}

// removeEndedAPIKeys makes room for a new key. Keys that expired during an unconfirmed gap stay as long as there is room for them:
// a lock-down finds only as many keys as an owner may have.
func removeEndedAPIKeys(tx *store.Tx, m Meta, owner iam.ID) {
	moment := trustedMoment(tx, m)
	stored := slices.DeleteFunc(tx.APIKeysOf(owner), func(k iam.APIKey) bool { return k.SSH != nil })
	if len(stored) >= iam.MaxAPIKeys+iam.MaxDevicePasswords {
		moment = momentOf(tx, m)
	}
	removeAPIKeys(tx, owner, func(k iam.APIKey) bool { return access.APIKeyEnded(moment, k) })
	endSurplusPausedKeys(tx, m, owner)
}
