package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutLook sets the branding of the hosted pages for one client, or the default branding. An empty color and logo remove it.
type PutLook struct {
	Look iam.Look `cbor:"1,keyasint"`
}

func (c *PutLook) event() Event {
	if c.Look.Client.IsZero() {
		return Event{"look.changed", ""}
	}
	return Event{"look.changed", c.Look.Client.String()}
}

// Validate implements Command.
func (c *PutLook) Validate() error { return c.Look.Check() }

func (c *PutLook) apply(tx *store.Tx, _ Meta) (any, error) {
	if _, exists := tx.Client(c.Look.Client); !exists && !c.Look.Client.IsZero() {
		return nil, noClient()
	}

	if c.Look.Colour == "" && len(c.Look.Logo) == 0 {
		tx.DeleteLook(c.Look.Client)
	} else {
		tx.PutLook(c.Look)
	}
	return nil, nil
}
