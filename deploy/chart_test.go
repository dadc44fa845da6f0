//go:build clusters

package deploy_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// The values come from a file, because Helm gives those of --set other types.
func TestChartValues(t *testing.T) {
	values := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(values, []byte(`
image: {tag: 20261225}
imagePullSecrets: [{name: registry}]
envFrom: [{secretRef: {name: more}}]
serviceMonitor: {enabled: true, labels: {release: monitoring}}
env:
  KEYSTONE_AUDIT_KEEP_COUNT: 5000000
  KEYSTONE_AUDIT_KEEP_DAYS: 0
  ALLOWED_HOSTS: [a.example, "*.b.example"]
  KEYSTONE_REGISTRATION: off
  RATE_LIMIT_API: off
  KEYSTONE_NO_RATE_LIMIT: false
  KEYSTONE_BRAND_NAME: 'Müller & "Söhne"'
  KEYSTONE_SECRET_FILE: /other
  KEYSTONE_HELP_URL: null
  KEYSTONE_TLS_CERT: /tls/cert
  KEYSTONE_METRICS_TOKEN: {valueFrom: {secretKeyRef: {name: metrics, key: token}}}
  KEYSTONE_CONTINUOUS_BACKUP: {valueFrom: {secretKeyRef: {name: continuous-backup, key: url}}}
`), 0o600); err != nil {
		t.Fatal(err)
	}

	made := strings.Join(strings.Fields(run(t, "helm", "template", "keystone", "helm/keystone", "--values", values)), " ")
	for _, want := range []string{
		`image: "keystone:20261225"`,
		`"release": "monitoring"`,
		`imagePullSecrets: - name: registry`,
		`envFrom: - secretRef: name: more`,
		`KEYSTONE_AUDIT_KEEP_COUNT value: "5000000"`,
		`KEYSTONE_AUDIT_KEEP_DAYS value: "0"`,
		`ALLOWED_HOSTS value: "a.example,*.b.example"`,
		`KEYSTONE_REGISTRATION value: "off"`,
		`RATE_LIMIT_API value: "off"`,
		`KEYSTONE_NO_RATE_LIMIT value: "false"`,
		`KEYSTONE_BRAND_NAME value: "Müller & \"Söhne\""`,
		`KEYSTONE_SECRET_FILE value: "/other"`,
		`KEYSTONE_METRICS_TOKEN valueFrom: {"secretKeyRef":{"key":"token","name":"metrics"}}`,
		`KEYSTONE_CONTINUOUS_BACKUP valueFrom: {"secretKeyRef":{"key":"url","name":"continuous-backup"}}`,
		`authorization: credentials: {"key":"token","name":"metrics"}`,
		`scheme: HTTPS`,
		`scheme: https`,
	} {
		if !strings.Contains(made, want) {
			t.Errorf("the chart makes no %s", want)
		}
	}

	for _, unwanted := range []string{"KEYSTONE_HELP_URL", "KEYSTONE_HTTP_INSECURE", "/run/secrets/keystone/secret"} {
		if strings.Contains(made, unwanted) {
			t.Errorf("the chart makes %s", unwanted)
		}
	}
}

func TestChartUserAndGroups(t *testing.T) {
	ids := regexp.MustCompile(`(runAsUser|runAsGroup|fsGroup):.*`)
	for value, want := range map[string]string{
		// Under --reuse-values, a release of 0.8.0 has no such value either.
		`null`: "runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532",

		`{"runAsUser": 1000680000, "runAsGroup": 0}`:         "runAsUser: 1000680000, runAsGroup: 0, fsGroup: 65532",
		`{"runAsUser": "", "runAsGroup": "", "fsGroup": ""}`: "",
	} {
		made := run(t, "helm", "template", "keystone", "helm/keystone", "--set-json", "podSecurityContext="+value)
		if got := strings.Join(ids.FindAllString(made, -1), ", "); got != want {
			t.Errorf("%s gives %q, want %q", value, got, want)
		}
	}
}

func TestChartAppliesAFile(t *testing.T) {
	const text = "settings:\r\n  KEYSTONE_REGISTRATION: off\r\nroles: [{name: a, description: '{{ Müller & <Söhne> }}'}]\r\n"
	render := func(text string) string {
		file := filepath.Join(t.TempDir(), "cluster.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return run(t, "helm", "template", "keystone", "helm/keystone", "--set-file", "apply.file="+file, "--set", "apply.prune=true,apply.existingSecret=apps")
	}

	made, stored := render(text), ""
	for documents := yaml.NewDecoder(strings.NewReader(made)); stored == ""; {
		var object struct{ Data map[string]string }
		if err := documents.Decode(&object); err != nil {
			t.Fatalf("the chart makes no ConfigMap: %v", err)
		}
		stored = object.Data["cluster.yaml"]
	}

	if stored != text {
		t.Errorf("the ConfigMap holds %q", stored)
	}

	for _, want := range []string{
		`KEYSTONE_APPLY value: "/apply/cluster.yaml"`, `KEYSTONE_APPLY_PRUNE value: "true"`, `{name: apply, mountPath: /apply, readOnly: true}`,
		`configMap: {name: keystone-apply}`, `secret: {name: apps}`,
	} {
		if !strings.Contains(strings.Join(strings.Fields(made), " "), want) {
			t.Errorf("the chart makes no %s", want)
		}
	}

	checksum := regexp.MustCompile(`checksum/apply: \w+`)
	if checksum.FindString(made) == checksum.FindString(render(text+"scopes: []")) {
		t.Error("another file does not restart the pods")
	}
}
