package archtest_test

import "strings"

// ban forbids an import that the layers or the list of libraries would allow.
type ban struct {
	packages []string // those that it binds; anything = all but the excepted
	but      []string
	paths    []string
	why      string
}

var bans = []ban{
	{
		packages: []string{"httpapi"},
		paths: []string{
			module + "cluster", "go.etcd.io/bbolt", "github.com/hashicorp/raft", "github.com/hashicorp/memberlist",
			"golang.org/x/crypto/argon2", "github.com/golang-jwt/jwt/v5", "github.com/jackc/pgx/v5",
		},
		why: "a handler that reaches past the use cases carries rules that the other ways in do not know",
	},
	{
		packages: []string{"internal/protocol", "internal/manage", "internal/identity", "internal/notify", "internal/ops", "importer"},
		but:      []string{"internal/ops/backup"},
		paths:    []string{module + "cluster"},
		why:      "use cases are handed an fsm.Proposer, a store and a view, so that their tests need no network",
	},
	{
		packages: []string{"importer"},
		but:      []string{"importer/draft"},
		paths:    []string{module + "internal/wire/accountstate"},
		why:      "only importer/draft guesses what a name or a word means",
	},
	{
		packages: []string{"internal/wire", "internal/crypto"},
		paths:    []string{module + "store"},
		why:      "formats and keys work the same whoever stores them",
	},
	{
		packages: []string{"internal/state/view"},
		paths:    []string{module + "fsm"},
		why:      "the hot path must stay readable without knowing how a change is made",
	},
	{
		packages: []string{anything},
		but:      []string{"httpapi", "client", "cluster", "bench", "bench/limits", "cmd", "internal/node", "internal/test/simnet", "internal/test/testcluster"},
		paths:    []string{"github.com/valyala/fasthttp"},
		why:      "the bytes of a fasthttp request die with its handler, so they must not travel",
	},
	{
		packages: []string{anything},
		but:      []string{"internal/crypto/token", "internal/test/testcluster"},
		paths:    []string{"github.com/golang-jwt/jwt"},
		why:      "how a token is checked is decided in one place",
	},
	{
		packages: []string{anything},
		but:      []string{"cmd/keystone/internal/otlp"},
		paths:    []string{"go.opentelemetry.io"},
		why:      "what a span may tell is decided in one place",
	},
	{
		packages: []string{"cmd/keystone/internal"},
		paths:    []string{module + "cmd/keystone/internal/otlp"},
		why:      "it is slow to compile and link, so only package main may import it",
	},
	{
		packages: []string{anything},
		but:      []string{"internal/test"},
		paths:    []string{"testing", module + "internal/test"},
		why:      "test code stays in tests",
	},
	{
		packages: []string{"internal/crypto/secret", "internal/crypto/token", "internal/identity/login", "internal/identity/mfa", "internal/protocol/oauth", "internal/iam"},
		paths:    []string{"math/rand"},
		why:      "what can be guessed must not come near a secret, an id or a salt: use crypto/rand",
	},
	{
		packages: []string{"httpapi", "internal/protocol/oauth", "internal/crypto/token"},
		paths:    []string{"encoding/json"},
		why:      "it takes duplicate members, any letter case and bad UTF-8: use github.com/go-json-experiment/json",
	},
}

// within tells whether an import path is one of those, or below one of them.
func within(path string, tops []string) bool {
	for _, top := range tops {
		if top == anything || path == top || strings.HasPrefix(path, top+"/") {
			return true
		}
	}
	return false
}
