package testnode

import (
	"crypto/rand"
	"crypto/rsa"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
)

var (
	pooledKeys sync.Map // from a poolSlot to a function that generates its key once
	keysDrawn  sync.Map // from a poolUser to the number of keys that it has drawn
)

type poolSlot struct{ bits, number int }

type poolUser struct {
	test string
	bits int
}

// pooledRSAKeys shares keys between the tests of one process. No key appears twice within a test and its subtests.
func pooledRSAKeys(t testing.TB) secret.RSASource {
	test, _, _ := strings.Cut(t.Name(), "/")
	return func(bits int) (*rsa.PrivateKey, error) {
		drawn, _ := keysDrawn.LoadOrStore(poolUser{test, bits}, new(atomic.Int32))
		slot := poolSlot{bits, int(drawn.(*atomic.Int32).Add(1))}
		generate, _ := pooledKeys.LoadOrStore(slot, sync.OnceValues(func() (*rsa.PrivateKey, error) {
			return rsa.GenerateKey(rand.Reader, bits)
		}))
		return generate.(func() (*rsa.PrivateKey, error))()
	}
}
