//go:build clusters

package admission_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"math/big"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/test/testradius"
)

// checkRadSec puts radsecproxy in front of a node's own listener, with the cluster's authority and a registered certificate.
func checkRadSec(r *radiusCase) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	r.must(nil, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		DNSNames:     []string{"controller.test"},
		NotAfter:     time.Now().Add(time.Hour),
	}

	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	r.must(nil, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	r.must(nil, err)
	fingerprint, authority := sha256.Sum256(certificate), r.Leader().AuthorityPEM()
	r.must(r.operator.PatchClient(r.t.Context(), r.name, api.PatchClientRequest{AllowedIPs: api.To([]string{"127.0.0.1/32"})}))
	r.setOptions(api.RADIUSOptions{NoDisconnect: true, Certificates: []string{hex.EncodeToString(fingerprint[:])}})
	device, proxy := testradius.StartRadsecproxy(r.t, testradius.Proxy{
		Server:      r.node().Protocols().RadSec,
		Authority:   authority,
		Certificate: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})),
		Key:         string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})),
	})
	for _, step := range [][3]string{
		{"auth", "Message-Authenticator=0x00\nUser-Password=" + r.password, "Access-Accept"},
		{"auth", "Message-Authenticator=0x00\nUser-Password=wrong", "Access-Reject"},
		{"acct", "Acct-Status-Type=Start", "Accounting-Response"},
	} {
		if output := device.Radclient(proxy, step[0], "User-Name="+r.name+"\n"+step[1]); !strings.Contains(output, "Received "+step[2]) {
			r.t.Errorf("want %s:\n%s", step[2], output)
		}
	}

	for method, name := range map[string]string{"PEAP": `SHIP\` + r.name, "TTLS": r.name + "@example.org"} {
		if accepted, output := device.EAP(proxy, testradius.Phone{Method: method, Name: name, Password: r.password, Authority: authority}); !accepted {
			r.t.Errorf("%s as %s:\n%s", method, name, output[max(0, len(output)-3000):])
		}
	}
}

// checkAppliedSharedSecret replaces the secret by apply, alone and together with another change.
func checkAppliedSharedSecret(r *radiusCase) {
	if len(r.device.Secret) != secret.SharedSecretLength {
		r.t.Errorf("the first secret has %d characters", len(r.device.Secret))
	}

	apply := func(clientID, text, description string) error {
		spec := api.ClientSpec{ClientID: clientID, ClientSecret: text}
		spec.Name, spec.Description = api.To(clientID), api.To(description)
		if clientID == r.name {
			spec.Protocol, spec.AllowedIPs, spec.RADIUS = api.To("radius"), api.To([]string{r.device.Address + "/32"}), api.To(&api.RADIUSOptions{NoDisconnect: true})
		}

		_, err := r.operator.Apply(r.t.Context(), api.ApplyRequest{Configuration: api.Configuration{Clients: []api.ClientSpec{spec}}})
		return err
	}
	for _, text := range []string{secret.NewSharedSecret(16), secret.NewClientSecret()} {
		r.must(nil, apply(r.name, text, "Access points"))
		r.catchUp()
		r.device.Secret = text
		if code := r.pap(r.node(), r.password).Code(); code != testradius.Accept {
			r.t.Errorf("code %d with a secret of %d characters", code, len(text))
		}
	}

	if apply(r.name, "testing123testing123", "") == nil || apply("service", secret.NewSharedSecret(24), "") == nil {
		r.t.Error("apply accepts a chosen secret, or a short one for a client that doesn't use RADIUS")
	}

	r.must(nil, apply("service", secret.NewClientSecret(), ""))
	if _, err := r.operator.RotateSecret(r.t.Context(), "service", api.RotateSecretRequest{ClientSecret: secret.NewSharedSecret(24)}); err == nil {
		r.t.Error("a client that doesn't use RADIUS gets a short secret")
	}
}
