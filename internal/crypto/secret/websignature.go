package secret

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"slices"
)

const labelWebSignature = "keystone web signing v1"

// Sign returns a signature of data for one purpose. Unlike what Seal returns, it stays valid for as long as the cluster secret does.
func (s *WebSealer) Sign(purpose string, data []byte) string {
	return webSignature(s.current().key(), purpose, data)
}

// Verify tells whether Sign made the signature, with the current cluster secret or a previous one.
func (s *WebSealer) Verify(purpose string, data []byte, signature string) bool {
	return slices.ContainsFunc(*s.secrets.Load(), func(secret *ClusterSecret) bool {
		return hmac.Equal([]byte(signature), []byte(webSignature(secret.key(), purpose, data)))
	})
}

func webSignature(secret []byte, purpose string, data []byte) string {
	mac := hmac.New(sha256.New, expand(secret, labelWebSignature, 32))
	mac.Write(webData(nil, purpose, data))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}
