package fsm

import (
	"cmp"
	"errors"
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxUndoneChanges bounds the changes of one ListUndoneChanges or SettleUndoneChanges.
const MaxUndoneChanges = 50

// ListUndoneChanges keeps away the access that was taken after the time of a restored state. A restore applies it before
// any node serves. Invariant: a user or client is suspended while a listed change suspends it, and a listed credential
// does not work. Changes about something that does not exist are skipped. It has no value.
type ListUndoneChanges struct {
	Changes []iam.UndoneChange `cbor:"1,keyasint"`
}

// event is zero because apply writes an entry for each change.
func (*ListUndoneChanges) event() Event { return Event{} }

// Validate implements Command.
func (c *ListUndoneChanges) Validate() error {
	if len(c.Changes) > MaxUndoneChanges {
		return iam.Errorf(iam.InternalError, "One command can list at most %d undone changes.", MaxUndoneChanges)
	}

	for _, change := range c.Changes {
		_, slotIsKnown := credentialSlots[change.Slot]
		if !slices.Contains(iam.UndoneKinds(), change.Kind) || (change.EndsCredential() && !slotIsKnown) {
			return iam.Errorf(iam.InternalError, "An undone change is of an unknown kind.")
		}
	}
	return nil
}

func (c *ListUndoneChanges) apply(tx *store.Tx, m Meta) (any, error) {
	m.later = true
	number := tx.LastUndoneNumber()

	for _, change := range c.Changes {
		if !keepAccessAway(tx, m, &change) {
			continue
		}

		number++
		change.Number = number
		tx.PutUndoneChange(change)
		auditUndone(tx, m, "restore.change_listed", change)
	}
	return nil, nil
}

// keepAccessAway ends the credential, or suspends the user or client. It reports whether there was any.
func keepAccessAway(tx *store.Tx, m Meta, change *iam.UndoneChange) bool {
	change.Kept = nil
	change.Enables = false

	switch {
	case change.EndsCredential():
		change.Kept = credentialSlots[change.Slot].end(tx, m, *change)
		return change.Kept != nil
	case !change.Suspends():
		return true
	case change.SubjectType == iam.SubjectClient:
		return suspendClient(tx, m, change)
	case change.SubjectType == iam.SubjectOrganization:
		return suspendOrganization(tx, m, change)
	case change.SubjectType == iam.SubjectProvider:
		return suspendProvider(tx, m, change)
	}

	u, exists := tx.User(change.Subject)
	if exists && !u.SuspendedBy(iam.DoubtOfRestore) {
		suspend(tx, m, &u, iam.DoubtOfRestore)
		putChangedUser(tx, m, u)
	}
	return exists
}

// isDisabledByList tells whether a client, an organization or a provider is disabled only because of listed changes.
func isDisabledByList(tx *store.Tx, subject iam.ID) bool {
	return slices.ContainsFunc(tx.UndoneChangesOf(subject), func(c iam.UndoneChange) bool { return c.Enables })
}

// suspendClient disables a client, but spares the API keys and device passwords that would end with it. The restore
// has ended its sessions.
func suspendClient(tx *store.Tx, m Meta, change *iam.UndoneChange) bool {
	c, exists := tx.Client(change.Subject)
	change.Enables = c.Active || isDisabledByList(tx, change.Subject)

	if c.Active {
		setClientActive(tx, m, c, false)
	}
	return exists
}

func setClientActive(tx *store.Tx, m Meta, old iam.Client, active bool) {
	c := old
	c.Active = active
	c.Hold = nextHold(old.Hold, iam.HoldDisabled, active)
	changeClient(tx, m, old, &c, clientCause{partial: true})
}

// deferToRestore lets an import or a feed only decide whether a suspended client is enabled once its changes have left
// the list. It tells whether it has kept the client disabled.
func deferToRestore(tx *store.Tx, m Meta, old iam.Client, c *iam.Client) (held bool) {
	if old.Active || !tx.HasUndoneChanges() || m.Version.Predates(iam.OneWayToChange) {
		return false
	}

	if held = setEnables(tx, c.ID, c.Active) && c.Active; held {
		c.Active, c.Hold = false, iam.HoldDisabled
	}
	return held
}

func auditUndone(tx *store.Tx, m Meta, event string, change iam.UndoneChange) {
	target := change.Name
	if change.SubjectType == iam.SubjectUser {
		target = change.Subject.String()
	}

	words := []string{strconv.FormatUint(change.Number, 10), string(change.Kind)}
	if change.EndsCredential() {
		words = append(words, string(change.Slot))
	}
	granted(tx, m, event, target, append(words, "by", cmp.Or(change.Actor, "unknown")))
}

// SettleUndoneChanges takes changes off the list. It gives their access back, or with Confirm it makes the changes
// again. Invariant: a user or client stays suspended until no listed change suspends it. A change that can't be made
// again stays on the list. Its value is the numbers of the changes that have left the list.
type SettleUndoneChanges struct {
	Numbers []uint64 `cbor:"1,keyasint"`
	Confirm bool     `cbor:"2,keyasint,omitempty"`
}

// event is zero because apply writes an entry for each change.
func (*SettleUndoneChanges) event() Event { return Event{} }

// Validate implements Command.
func (c *SettleUndoneChanges) Validate() error {
	if len(c.Numbers) > MaxUndoneChanges {
		return iam.Errorf(iam.InternalError, "One command can settle at most %d undone changes.", MaxUndoneChanges)
	}
	return nil
}

func (c *SettleUndoneChanges) apply(tx *store.Tx, m Meta) (any, error) {
	m.later = true
	settled := []uint64{}

	for _, number := range c.Numbers {
		change, listed := tx.UndoneChange(number)
		if !listed {
			continue
		}

		err := tx.Attempt(func() error { return c.settle(tx, m, change) })
		if err == nil {
			settled = append(settled, number)
		} else if !errors.As(err, new(*iam.Error)) {
			return nil, err
		}
	}
	return settled, nil
}

func (c *SettleUndoneChanges) settle(tx *store.Tx, m Meta, change iam.UndoneChange) error {
	tx.DeleteUndoneChange(change.Number)

	if c.Confirm {
		auditUndone(tx, m, "restore.change_confirmed", change)
	} else {
		auditUndone(tx, m, "restore.change_resumed", change)
	}

	switch {
	case change.EndsCredential() && !c.Confirm:
		return credentialSlots[change.Slot].bringBack(tx, m, change)
	case !change.Suspends():
		return nil
	case c.Confirm:
		if err := repeatChange(tx, m, &change); err != nil {
			return err
		}
	}

	if !slices.ContainsFunc(tx.UndoneChangesOf(change.Subject), iam.UndoneChange.Suspends) {
		endRestoreSuspension(tx, m, change)
	}
	return nil
}

func endRestoreSuspension(tx *store.Tx, m Meta, last iam.UndoneChange) {
	if u, _ := tx.User(last.Subject); u.SuspendedBy(iam.DoubtOfRestore) {
		liftSuspension(tx, m, &u, iam.DoubtOfRestore)
		putChangedUser(tx, m, u)
	}

	if c, _ := tx.Client(last.Subject); last.Enables && c.Hold == iam.HoldDisabled {
		setClientActive(tx, m, c, true)
	}

	if o, _ := tx.Organization(last.Subject); last.Enables && o.Disabled && o.SignOut == nil {
		setOrganizationDisabled(tx, m, o, false)
	}

	if p, exists := tx.Provider(last.Subject); exists && last.Enables {
		setProviderDisabled(tx, m, p, false)
	}
}

// forgetUndoneChanges takes the changes of deleted users, clients and organizations off the list, with the credentials in them.
func forgetUndoneChanges(tx *store.Tx, changes []store.Change) {
	if !tx.HasUndoneChanges() {
		return
	}

	for _, c := range changes {
		var owner iam.ID
		switch row := c.Row.(type) {
		case iam.User:
			owner = row.ID
		case iam.Client:
			owner = row.ID
		case iam.Organization:
			owner = row.ID
		}

		if c.Deleted && !owner.IsZero() {
			for _, change := range tx.UndoneChangesOf(owner) {
				tx.DeleteUndoneChange(change.Number)
			}
		}
	}
}

// followsRestore tells whether a command may change the fed rows of a site, because it only keeps away access that the
// site has seen taken.
func followsRestore(cmd Command) bool {
	return KindOf(cmd) == kindListUndoneChanges || KindOf(cmd) == kindSettleUndoneChanges
}
