package oauth

import (
	"context"
	"crypto/x509"
	"sync"

	"golang.org/x/sync/singleflight"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// The grants (RFC 6749 §4.1, §4.3, §6, §4.4, RFC 8628, RFC 8693).
const (
	GrantAuthorizationCode = iam.GrantAuthorizationCode
	GrantPassword          = iam.GrantPassword
	GrantRefreshToken      = iam.GrantRefreshToken
	GrantClientCredentials = iam.GrantClientCredentials
	GrantDeviceCode        = iam.GrantDeviceCode
	GrantTokenExchange     = iam.GrantTokenExchange
)

// Service issues and revokes tokens. Its fields are set once, before the first call.
type Service struct {
	State     *state.State
	View      *view.View
	Resources *resource.Service // saves the clients that register themselves
	Login     *login.Service
	Now       func() iam.Time
	// AwaitRevocation returns when no node answers by an older state than this node's, see cluster.Node.Confirm.
	AwaitRevocation func(context.Context) (*fsm.Receipt, error)

	serviceClaims state.Memo[serviceRequest, *preparedClaims]
	secretUses    secretUses
	trustedCopies sync.Map // client_id → *trustedCopy

	Limiter *quorum.Limiter        // nil: no limits
	Guesses func() ratelimit.Limit // how many wrong client secrets an address may send for one client

	// SeenElsewhere tells whether another node remembers an access token, by its jti. Nil: there is no other node.
	SeenElsewhere func(ctx context.Context, jti string) bool

	// SharedKey is the JWT_SECRET_KEY of this node, if it has one.
	SharedKey secret.Text
	// Seal encrypts a signing key that is made on this node.
	Seal    func(plaintext, aad []byte) []byte
	RSAKeys secret.RSASource
	// Web encrypts authorization codes.
	Web *secret.WebSealer
	// Outbound fetches the keys that clients publish.
	Outbound *outbound.Client
	// Strangers fetches from URLs that applications chose which introduced themselves.
	Strangers *outbound.Client

	// ClientRoots are the authorities that issue certificates to clients; nil: there are none.
	ClientRoots *x509.CertPool

	certificates sync.Map // from the id of a client to an *x509.Certificate; see noteCertificate
	cutHeaders   sync.Map // from a client_id to an iam.Time; see NoteCutHeader

	makeKey   wait.Lock          // held while a key for one algorithm is made
	proxyUses singleflight.Group // by session: see noteProxyUse
	imported  importedSecrets
	published publishedKeys
	strange   publishedKeys // of clients that introduced themselves, whose failures must not be those of others
	documents documents
	uses      uses
	feed      feed
}

// Edit is who makes a change, under the name that the exported API of package engine uses.
type Edit resource.Edit
