package secret

import (
	"crypto/rand"
	"crypto/rsa"
)

// RSASource supplies new RSA keys. Nil generates them. Only tests set another source, because generating keys is slow.
type RSASource func(bits int) (*rsa.PrivateKey, error)

// NewKey returns a key that this source has not returned before.
func (s RSASource) NewKey(bits int) (*rsa.PrivateKey, error) {
	if s == nil {
		return rsa.GenerateKey(rand.Reader, bits)
	}
	return s(bits)
}
