//go:build system

package tokens_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testport"
)

// kubernetes is a real API server with its etcd. It lets nobody read its keys without a token.
type kubernetes struct {
	t          *testing.T
	url, ca    string
	adminToken string
	http       *http.Client
}

func startProgram(t *testing.T, log string, name string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), need.Program(t, name), args...)
	out := must(os.Create(log))(t)
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		_ = cmd.Wait() // it was killed
		_ = out.Close()
		if text, _ := os.ReadFile(log); t.Failed() {
			t.Logf("%s: %s", name, text[max(0, len(text)-2000):])
		}
	})
}

func startKubernetes(t *testing.T) *kubernetes {
	t.Helper()
	dir, ca := t.TempDir(), testca.New(t)
	ca.Issue(dir, time.Hour)
	address, etcd := testport.Free(t), "http://"+testport.Free(t)
	k := &kubernetes{t: t, url: "https://" + address, ca: string(must(os.ReadFile(ca.File))(t)), adminToken: rand.Text()}
	k.http = &http.Client{
		Timeout:   time.Minute,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool, MinVersion: tls.VersionTLS12}},
	}

	in := func(name string) string { return filepath.Join(dir, name) }
	for name, content := range map[string][]byte{
		"tokens.csv": []byte(k.adminToken + ",admin,1,system:masters\n"),
		"sa.key":     pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(must(rsa.GenerateKey(rand.Reader, 2048))(t))}),
	} {
		if err := os.WriteFile(in(name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	_, port, _ := net.SplitHostPort(address)
	startProgram(t, in("etcd.log"), "etcd", "--data-dir", in("etcd"), "--listen-client-urls", etcd, "--advertise-client-urls", etcd, "--listen-peer-urls", "http://"+testport.Free(t))

	for deadline := time.Now().Add(2 * time.Minute); !accepts(strings.TrimPrefix(etcd, "http://")); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("etcd does not start")
		}
	}

	startProgram(t, in("apiserver.log"), "kube-apiserver", "--etcd-servers", etcd, "--bind-address", "127.0.0.1", "--advertise-address", "127.0.0.1", "--secure-port", port,
		"--endpoint-reconciler-type", "none", "--tls-cert-file", in("tls.crt"), "--tls-private-key-file", in("tls.key"), "--token-auth-file", in("tokens.csv"),
		"--authorization-mode", "RBAC", "--service-cluster-ip-range", "10.0.0.0/24", "--watch-cache=false",
		"--service-account-issuer", k.url, "--service-account-key-file", in("sa.key"), "--service-account-signing-key-file", in("sa.key"))

	// The roles that let service accounts read the keys are made a moment after the start.
	for deadline := time.Now().Add(4 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		if _, err := k.ask(http.MethodGet, "/readyz/poststarthook/rbac/bootstrap-roles", ""); err == nil {
			return k
		} else if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

func accepts(address string) bool {
	conn, err := net.Dial("tcp", address)
	return err == nil && conn.Close() == nil
}

func (k *kubernetes) ask(method, path, body string) ([]byte, error) {
	r := must(http.NewRequestWithContext(k.t.Context(), method, k.url+path, strings.NewReader(body)))(k.t)
	r.Header = http.Header{"Authorization": {"Bearer " + k.adminToken}, "Content-Type": {"application/json"}}
	response, err := k.http.Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= 300 {
		err = fmt.Errorf("%s: %d %s", path, response.StatusCode, text)
	}
	return text, err
}

// token is what the kubelet would put into a pod's file. Without audiences it is for the API server.
func (k *kubernetes) token(account string, audiences ...string) string {
	k.t.Helper()
	request := must(json.Marshal(map[string]any{"spec": map[string]any{"audiences": audiences}}))(k.t)
	var answer struct{ Status struct{ Token string } }
	if err := json.Unmarshal(must(k.ask(http.MethodPost, "/api/v1/namespaces/shop/serviceaccounts/"+account+"/token", string(request)))(k.t), &answer); err != nil {
		k.t.Fatal(err)
	}
	return answer.Status.Token
}

func TestTokensOfKubernetes(t *testing.T) {
	kube, k := startKubernetes(t), startKeystone(t)
	must(kube.ask(http.MethodPost, "/api/v1/namespaces", `{"metadata":{"name":"shop"}}`))(t)

	for _, account := range []string{"billing", "other", "keystone"} {
		must(kube.ask(http.MethodPost, "/api/v1/namespaces/shop/serviceaccounts", `{"metadata":{"name":"`+account+`"}}`))(t)
	}

	const subject = "system:serviceaccount:shop:billing"
	reader, claims := kube.token("keystone"), map[string]string{"kubernetes.io/namespace": "shop"}
	for name, w := range map[string]api.Workload{
		"discovered": {CA: kube.ca, BearerToken: &reader},
		"direct":     {CA: kube.ca, BearerToken: &reader, JWKSURI: kube.url + "/openid/v1/jwks"},
		"pasted":     {JWKS: must(kube.ask(http.MethodGet, "/openid/v1/jwks", ""))(t)},
	} {
		w.Issuer, w.Subject, w.Claims = kube.url, subject, claims
		must(k.createWorkload(name, w))(t)
		own := kube.token("billing", publicURL)
		for range 2 { // a pod uses its token many times
			if answer := k.asWorkload(name, own); answer.Error != "" || !k.isActive(answer.AccessToken) {
				t.Fatalf("%s: %+v", name, answer)
			}
		}

		for want, token := range map[string]string{
			"its sub":              kube.token("other", publicURL),
			"its audience must be": kube.token("billing", "https://vault.example"),
			"and nothing else":     kube.token("billing"),
		} {
			if answer := k.asWorkload(name, token); answer.Error != "invalid_client" || !strings.Contains(answer.Description, want) {
				t.Errorf("%s: %+v, want a refusal that says %q", name, answer, want)
			}
		}
	}

	for name, w := range map[string]api.Workload{"no-token": {CA: kube.ca}, "no-authority": {BearerToken: &reader}} {
		w.Issuer, w.Subject = kube.url, subject
		must(k.createWorkload(name, w))(t)
		if answer := k.asWorkload(name, kube.token("billing", publicURL)); !strings.Contains(answer.Description, "could not be fetched") {
			t.Errorf("%s: %+v", name, answer)
		}
	}
}
