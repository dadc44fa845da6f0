package fsm

import (
	"crypto/sha256"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxSentKeys bounds the digests of one NoteSentKeys. A JWK Set of the largest size has fewer than half as many keys.
const MaxSentKeys = 500

// NoteSentKeys records the keys and certificates of a client that are about to be sent to a site. Invariant: the center
// never accepts them again, from any client, and the client's existing tokens are revoked.
type NoteSentKeys struct {
	Client  iam.ID   `cbor:"1,keyasint"`
	Digests [][]byte `cbor:"2,keyasint"` // see token.CredentialDigests
	// AtSite are digests of the same keys combined with the site. They show which keys a site holds when it is retired.
	AtSite [][]byte `cbor:"3,keyasint,omitempty"`
}

// event is zero because apply writes the entry, and only if something changes.
func (*NoteSentKeys) event() Event { return Event{} }

// Validate implements Command.
func (c *NoteSentKeys) Validate() error {
	if all := slices.Concat(c.Digests, c.AtSite); len(all) > MaxSentKeys || slices.ContainsFunc(all, func(d []byte) bool { return len(d) != sha256.Size }) {
		return iam.Errorf(iam.InternalError, "Keystone tried to record which client keys it sent to a site, but the list was invalid or had more than %d entries.", MaxSentKeys)
	}
	return nil
}

func (c *NoteSentKeys) apply(tx *store.Tx, m Meta) (any, error) {
	if tx.SiteCount() == 0 {
		return nil, errNoSites()
	}

	unknown := slices.DeleteFunc(slices.Clone(c.Digests), tx.IsLeakedSecret)
	for _, digest := range slices.Concat(unknown, c.AtSite) {
		tx.PutLeakedSecret(digest)
	}

	if client, exists := tx.Client(c.Client); exists && len(unknown) > 0 {
		revokeAccessTokens(tx, m, client)
		granted(tx, m, "client.keys_sent_to_site", client.ClientID, []string{"-center"})
	}
	return nil, nil
}

// TakeClientFromSite removes from a client what a retired site held. Invariant: the client gains no grant, and no earlier secret
// takes the place of its keys.
type TakeClientFromSite struct {
	Client    iam.ID   `cbor:"1,keyasint"`
	Keys      bool     `cbor:"2,keyasint,omitempty"` // its keys, certificates and workload identity
	Addresses []string `cbor:"3,keyasint,omitempty"` // redirect and logout URIs and web origins
}

// event is zero because apply writes the entry, which names the client.
func (*TakeClientFromSite) event() Event { return Event{} }

// Validate implements Command.
func (c *TakeClientFromSite) Validate() error {
	const most = 500
	if len(c.Addresses) > most {
		return iam.Errorf(iam.InternalError, "Keystone tried to remove more than %d of a client's URLs at once, while taking the client away from a site.", most)
	}
	return nil
}

func (c *TakeClientFromSite) apply(tx *store.Tx, m Meta) (any, error) {
	old, exists := tx.Client(c.Client)
	if !exists {
		return nil, noClient()
	}

	n := c.withoutAddresses(old)
	if n.Check() != nil { // the client needs these addresses, as a SAML application does
		n = old
		n.Active, n.Hold = false, nextHold(old.Hold, iam.HoldLockedDown, false)
	}

	if c.Keys {
		n.Keys, n.KeysURI, n.CertThumbprints, n.CertName, n.Workload, n.WorkloadBearer = nil, "", nil, "", nil, nil
		n.SecretDigest, n.SecretHash, n.PreviousDigest, n.PreviousHash, n.PreviousUntil = iam.NoSecret, "", nil, "", 0
		n.OlderSecrets = nil
		endCredentials(tx, m, n.ID, access.ClientRevoked)
	}

	changeClient(tx, m, old, &n, clientCause{ownAudit: true, revokes: c.Keys})
	granted(tx, m, "client.updated", n.ClientID, []string{"site_retired"})
	grantedToClient(tx, m, old, n)
	return nil, nil
}

func (c *TakeClientFromSite) withoutAddresses(n iam.Client) iam.Client {
	gone := func(address string) bool { return slices.Contains(c.Addresses, address) }
	grants := n.GrantTypes()

	for _, list := range []*[]string{&n.RedirectURIs, &n.LogoutURIs, &n.WebOrigins} {
		*list = slices.DeleteFunc(slices.Clone(*list), gone)
	}

	if gone(n.BackchannelURI) {
		n.BackchannelURI = ""
	}

	if len(n.RedirectURIs) == 0 && slices.Contains(grants, iam.GrantAuthorizationCode) { // the default grants would include password
		n.Grants = slices.DeleteFunc(grants, func(grant string) bool { return grant == iam.GrantAuthorizationCode })
		if len(n.Grants) == 0 {
			n.Grants = []string{iam.GrantRefreshToken}
		}
	}
	return n.Normal()
}
