package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// suspendProvider disables a provider, but spares the credentials that PutProvider would end. The restore has ended
// its sessions.
func suspendProvider(tx *store.Tx, m Meta, change *iam.UndoneChange) bool {
	p, exists := tx.Provider(change.Subject)
	if !exists {
		return false
	}

	change.Enables = !p.Disabled || isDisabledByList(tx, p.ID)
	setProviderDisabled(tx, m, p, true)
	return true
}

func setProviderDisabled(tx *store.Tx, m Meta, p iam.Provider, disabled bool) {
	if p.Disabled != disabled {
		p.Disabled, p.Version = disabled, m.Index
		tx.PutProvider(p)
		granted(tx, m, "provider.saved", p.ID.String(), []string{"enabled"})
	}
}

// repeatForProvider makes a disabling or a deletion again. A provider with more links than one command can remove
// stays disabled, and DeleteProvider must be repeated.
func repeatForProvider(tx *store.Tx, m Meta, p iam.Provider, change *iam.UndoneChange) error {
	keepDisabled(tx, change)
	if change.Kind == iam.UndoneDeletion {
		return applyAndRecord(tx, m, &DeleteProvider{ID: p.ID})
	}

	// The suspension has spared what ends when an enabled provider is disabled.
	enabled := p
	enabled.Disabled = false
	p.Disabled, p.Version = true, m.Index
	p.SignOut = beginSignOut(tx, m, enabled, p)
	tx.PutProvider(p)
	return nil
}
