package secret

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

func TestNotary(t *testing.T) {
	old, fresh := NewClusterSecret(), NewClusterSecret()
	signed := NewAuditSigner(old).Sign(iam.AuditCheckpoint{Sequence: 7, Hash: iam.AuditHash{1}, At: 5})
	public, ok := AuditSignerOf(NewAuditSigner(old).Key())
	if !ok {
		t.Fatal("the public key is not taken back")
	}
	for what, n := range map[string]*AuditSigner{"the secret": NewAuditSigner(old), "an exchanged secret": NewAuditSigner(fresh, old), "the public key": public} {
		if err := n.Check(signed); err != nil {
			t.Errorf("with %s: %v", what, err)
		}
	}
	if NewAuditSigner(fresh, old).Current(signed) || !NewAuditSigner(old).Current(signed) {
		t.Error("what was signed under the earlier secret counts as current, or the other way round")
	}
	f := func(what string, want string, change func(*iam.AuditCheckpoint)) {
		t.Helper()
		c := signed
		change(&c)
		if err := NewAuditSigner(old).Check(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", what, err)
		}
	}
	f("another sequence", "altered or damaged", func(c *iam.AuditCheckpoint) { c.Sequence++ })
	f("another hash", "altered or damaged", func(c *iam.AuditCheckpoint) { c.Hash[31]++ })
	f("another time", "altered or damaged", func(c *iam.AuditCheckpoint) { c.At++ })
	f("a licence to remove", "altered or damaged", func(c *iam.AuditCheckpoint) { c.Removed = true })
	f("no signature", "altered or damaged", func(c *iam.AuditCheckpoint) { c.Signature = nil })
	f("a key of somebody else", "KEYSTONE_SECRET_PREVIOUS", func(c *iam.AuditCheckpoint) { *c = NewAuditSigner(fresh).Sign(*c) })

	for _, key := range []string{"", "zz", strings.Repeat("0", 62)} {
		if _, ok := AuditSignerOf(key); ok {
			t.Errorf("%q is taken for a key", key)
		}
	}
	n := NewAuditSigner(old)
	for _, verb := range []string{"%v", "%+v", "%#v", "%x"} {
		if text := fmt.Sprintf(verb, n); strings.Contains(text, fmt.Sprintf("%x", old.auditKey().Seed())) || strings.Contains(text, fmt.Sprint(old.auditKey().Seed())) {
			t.Errorf("%s prints the private key", verb)
		}
	}
}
