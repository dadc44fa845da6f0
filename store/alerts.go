package store

import "github.com/keystone-auth/keystone/internal/iam"

var alerts = table[iam.Alerts]{bucket: "alerts", key: func(*iam.Alerts) []byte { return onlyKey }}

// Alerts returns the serious findings that are open or have ended recently.
func (r *Reader) Alerts() iam.Alerts {
	all, _ := alerts.get(r, onlyKey)
	return all
}

// PutAlerts replaces all alerts.
func (tx *Tx) PutAlerts(all iam.Alerts) { alerts.put(tx, all) }
