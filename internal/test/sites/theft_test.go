//go:build clusters

package sites_test

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"math/big"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/disk/encryption"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

// replaceKeys does what the command tells an operator to do.
func (p *place) replaceKeys() {
	t, ctx := p.t, p.t.Context()
	t.Helper()
	old, fresh := p.node().Config().Secret, secret.NewClusterSecret()
	must(p.admin().ReplaceKeys(ctx, api.ReplaceKeysRequest{}))(t)

	for _, held := range [][]secret.ClusterSecret{{fresh, old}, {fresh}} {
		testwait.Until(t, "the keys are encrypted with the current secret", func() bool {
			return !slices.ContainsFunc(p.Nodes, func(n *testcluster.Node) bool { return !must(n.Operator().Cluster(ctx))(t).SecretSettled })
		})

		if got := must(p.admin().KeyReplacement(ctx))(t); got.State != api.KeyReplacementWaiting || !p.doctorFinds("key_replacement_unfinished") {
			t.Fatalf("while nodes accept the stolen secret: %+v", got)
		}

		for _, n := range p.Nodes {
			n.Configure(func(c *node.Config) { c.Secret, c.Previous = held[0], held[1:] })
		}

		p.restartUnconfirmed(0)
	}

	// Generating RSA keys can take longer than testwait.Poll waits.
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		got, err := p.admin().KeyReplacement(ctx)
		if got.State == api.KeyReplacementFinished {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the replacement does not finish: %+v, %v", got, err)
		}
	}
}

func (p *place) doctorFinds(code string) bool {
	p.t.Helper()
	return slices.ContainsFunc(must(p.admin().Doctor(p.t.Context()))(p.t).Findings, func(f api.Finding) bool { return f.Code == code })
}

// addApp sets up an authenticator app for a new user, and returns its secret.
func (p *place) addApp(name string) string {
	t := p.t
	t.Helper()
	p.CreateUser(name)
	user := p.node().Client().WithToken(must(p.signIn(name))(t).AccessToken)
	app := must(user.NewTOTP(t.Context()))(t)
	must(user.ConfirmTOTP(t.Context(), app.ID, api.ConfirmTOTPRequest{Code: testcluster.CodeAt(t, app.Secret, 0)}))(t)
	return app.Secret
}

// disk is what the state file of a stopped node holds.
type disk struct {
	signingKeys []iam.Key
	dataKeys    []iam.DataKey
	values      []store.SealedValue
	apps        []iam.Factor
}

func readDisk(t *testing.T, n *testcluster.Node) (d disk) {
	t.Helper()
	n.Stop()
	s := must(store.Open(filepath.Join(n.Dir, "state.db")))(t)
	must(0, s.View(func(r *store.Reader) error {
		d.signingKeys, d.dataKeys = r.Keys(), r.DataKeys()
		for _, table := range store.SealedTables(true) {
			values, _ := r.SealedValues(table, nil, 1000)
			d.values = append(d.values, values...)
		}

		for _, v := range d.values {
			d.apps = append(d.apps, r.FactorsOf(v.User)...)
		}
		return nil
	}))(t)

	must(0, s.Close())(t)
	return d
}

// opens counts the keys and the seeds of authenticator apps on a disk that a cluster secret opens, with the data keys of a stolen disk.
func (d disk) opens(sealer *secret.Sealer, stolen disk) (count int) {
	tried := func(_ any, err error) {
		if err == nil {
			count++
		}
	}
	for _, k := range d.signingKeys {
		tried(token.Reseal(k, sealer.Open, sealer.Seal))
	}

	for _, k := range d.dataKeys {
		tried(sealer.OpenDataKey(k))
	}

	for _, k := range stolen.dataKeys {
		ring, _ := sealer.OpenDataKey(k)
		for _, f := range d.apps {
			_, ciphertext := iam.SplitSealed(f.Seed) // a thief is not stopped by the header
			tried(ring.Open("totp seed "+f.User.String()+" "+f.ID.String(), ciphertext))
			tried(ring.Open("resealed value", ciphertext))
		}
	}
	return count
}

// signAgain signs the claims of a token with the ES256 key on a disk.
func (d disk) signAgain(t *testing.T, sealer *secret.Sealer, genuine string) string {
	t.Helper()
	key := d.signingKeys[slices.IndexFunc(d.signingKeys, func(k iam.Key) bool { return k.Algorithm == "ES256" })]
	plain := must(token.Reseal(key, sealer.Open, func(der, _ []byte) []byte { return der }))(t)
	private := must(x509.ParsePKCS8PrivateKey(plain.Sealed))(t).(*ecdsa.PrivateKey)
	b64, parts := base64.RawURLEncoding, strings.Split(genuine, ".")
	header := regexp.MustCompile(`"kid":"[^"]*"`).ReplaceAllLiteral(must(b64.DecodeString(parts[0]))(t), []byte(`"kid":"`+key.ID+`"`))
	signed := b64.EncodeToString(header) + "." + parts[1]
	digest := sha256.Sum256([]byte(signed))
	r, s, err := ecdsa.Sign(rand.Reader, private, digest[:])
	must(0, err)(t)

	if other := new(big.Int).Sub(private.Params().N, s); other.Cmp(s) < 0 {
		s = other
	}
	return signed + "." + b64.EncodeToString(slices.Concat(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))))
}

func TestStolenNodeOpensAndSignsNothing(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	p := startPlace(t, "office", centerURL, 3, testcluster.WithProtocols, func(c *node.Config) { c.Settings.Algorithm = "ES256" })
	must(p.admin().CreateClient(ctx, api.CreateClientRequest{
		ClientID: "servers",
		Name:     "Servers",
		ClientOptions: api.ClientOptions{
			Protocol:     api.To(iam.ProtocolLDAP),
			Linux:        api.To(true),
			AllowedRoles: list("admin"),
		},
	}))(t)
	publicKeys := func() []string {
		saml := must(p.admin().SAMLStatus(ctx))(t)
		return []string{p.node().AuthorityPEM(), must(p.admin().SSHAuthority(ctx))(t).PublicKey, saml.Certificates[0].Fingerprint}
	}
	seed, before := p.addApp("bob"), publicKeys()
	hook := must(p.admin().CreateWebhook(ctx, api.WebhookSettings{
		URL:    api.To("https://" + p.node().Config().HTTP + "/hook"),
		Events: list("user.deleted"),
	}))(t)
	oldBackup, oldSecret := p.backup(), p.node().Config().Secret
	p.WaitAgreed()
	gone := p.Followers()[0]
	stolen, sealer := readDisk(t, gone), secret.NewSealer(oldSecret)
	p.Nodes = slices.DeleteFunc(slices.Clone(p.Nodes), func(n *testcluster.Node) bool { return n == gone })
	forgeryWorks := func() bool {
		return p.active(stolen.signAgain(t, sealer, must(p.signIn("office-admin"))(t).AccessToken))
	}
	if stolen.opens(sealer, stolen) != len(stolen.signingKeys)+len(stolen.dataKeys)+1 || !forgeryWorks() {
		t.Fatal("the stolen disk is useless from the start, so this test proves nothing")
	}

	if steps := must(p.admin().ReplaceKeys(ctx, api.ReplaceKeysRequest{}))(t).WaitingFor; steps[0].Code != "remove_node" {
		t.Errorf("the steps are %+v", steps)
	}
	testwait.Poll(t, "the stolen node is removed", func() error { return p.admin().RemoveNode(ctx, gone.Name) })
	p.replaceKeys()

	if forgeryWorks() {
		t.Error("the cluster accepts a token that the stolen key has signed")
	}
	for i, key := range publicKeys() {
		if key == before[i] {
			t.Errorf("this key is still in use: %s", key)
		}
	}
	appWorks := func() {
		t.Helper()
		must(p.node().Client().Login(ctx, api.TokenRequest{
			Username: "bob",
			Password: testcluster.Password,
			OTP:      testcluster.CodeAt(t, seed, 1),
		}))(t)
	}
	appWorks()
	p.addApp("eve")
	warned := p.doctorFinds("stolen_secrets_in_use")
	if must(p.admin().RotateWebhookKey(ctx, hook.ID))(t); !warned || p.doctorFinds("stolen_secrets_in_use") || p.doctorFinds("key_replacement_unfinished") {
		t.Error("the doctor must warn until the webhook has a new key")
	}
	var left []string
	for _, s := range must(p.admin().ExposedSecrets(ctx))(t).Secrets {
		left = append(left, s.Names...)
	}
	if !slices.Equal(left, []string{"bob"}) {
		t.Errorf("left to change: %v", left)
	}

	p.WaitAgreed()
	for _, n := range p.Nodes {
		later := readDisk(t, n)
		if count := later.opens(sealer, stolen); count > 0 || len(later.values) <= len(stolen.values) {
			t.Errorf("the thief opens %d values on %s, which has %d", count, n.Name, len(later.values))
		}
		for _, v := range later.values {
			if header, _ := iam.SplitSealed(v.Sealed); header.Latest != 1 {
				t.Errorf("%s has the header %+v", v.Kind, header)
			}
		}
	}
	p.Cluster, _ = testcluster.RestoreBackup(t, 1, oldBackup, false, func(c *node.Config) { c.Secret = oldSecret })
	appWorks()
}

func TestKeysOfCenterAndSiteAreReplaced(t *testing.T) {
	t.Parallel()
	ctx, f := t.Context(), startFleet(t, "mira")
	ship := f.startSite("ship", 1)
	oldFeed, oldReport := f.feed(ship), must(ship.admin().SiteReport(ctx))(t)

	f.replaceKeys()
	if f.carry(ship).Fingerprint == oldFeed.Fingerprint {
		t.Error("the center still signs with the stolen key")
	}
	refused(t, second(ship.take(oldFeed.Content)), "not signed with the key that this site trusts")
	refused(t, second(f.admin().ImportSiteReport(ctx, oldReport.Content)), "keys that have been replaced")
	if got, want := f.carryBack(ship).DiskEncryption, encryption.Of(ship.node().Dir); got != want {
		t.Errorf("the site reports its disk as %q, want %q", got, want)
	}

	stolen := f.site(ship).Fingerprint
	ship.replaceKeys()
	must(ship.signIn("mira"))(t)
	must(f.admin().RetireSite(ctx, "ship"))(t)
	f.hire("noor")
	if f.enroll(ship); f.carryBack(ship).Fingerprint == stolen {
		t.Error("the site still has the stolen keys")
	}
	must(ship.signIn("noor"))(t)
}
