//go:build clusters

package main

import (
	"flag"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backuptable"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// update writes the pages instead of comparing them; see make docs.
var update = flag.Bool("update", false, "write the pages of docs that are made from the code")

// page compares a page of docs with what the code says now.
func page(t *testing.T, name, want string) {
	t.Helper()
	path := filepath.Join("..", "..", "docs", name)
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}

	got, err := os.ReadFile(path)
	if err != nil || string(got) != want {
		t.Errorf("docs/%s is not what the code says any more: run make docs (%v)", name, err)
	}
}

const configurationIntroduction = `# Configuration

*Made from the table in ` + "`cmd/keystone/internal/config/settings.go`" + ` by ` + "`make docs`" + `.*

You can set each setting with a flag, an environment variable or a line in a YAML file. If a setting is given in several places,
a flag overrides a variable, and a variable overrides the file. Empty variables are ignored.

- **File:** pass it with ` + "`--config`" + ` or ` + "`KEYSTONE_CONFIG`" + `. In the file, write the variable's name in lower case. Lists can be
  YAML lists. If a key is unknown or repeated, or a value is invalid, the node does not start, and the error names the line.
- **File of variables:** to read environment variables from a file, pass ` + "`--config .env`" + `. This file may contain secrets. Quotes and comments work; references to other variables don't.
- **Secrets** cannot be in a YAML file or on the command line. Save each secret in its own file, and add ` + "`_FILE`" + ` to the setting's name.
  For example, set ` + "`KEYSTONE_SECRET_FILE`" + ` (in YAML, ` + "`keystone_secret_file`" + `) to the path of the file with the cluster secret.
- **Cluster-wide settings** are shared by all nodes. Their initial values come from the configuration of the first node of a new cluster. Later, change them with
  ` + "`keystone settings set`" + `, without a restart. If a node's own configuration has a different value, the node's log and ` + "`keystone cluster status`" + ` report the difference.
- Relative paths are resolved from the folder in which you start the program.
- ` + "`keystone config check`" + ` reports all problems without starting a node. ` + "`keystone config show`" + ` shows the values and where they come from.
- Unknown variables that begin with ` + "`KEYSTONE_`" + ` have no effect, and are listed in the log. ` + "`REDIS_URL`" + ` is accepted for compatibility, and
  has no effect either.

` + "```yaml" + `
# keystone.yaml
keystone_name: a
keystone_http: 10.0.0.7:8000
keystone_tls_cert: /etc/keystone/tls.crt
keystone_tls_key: /etc/keystone/tls.key
keystone_initial: [a=10.0.0.7:7400, b=10.0.0.8:7400, c=10.0.0.9:7400]
keystone_secret_file: /run/secrets/keystone
allowed_origins:
  - https://app.example.com
` + "```" + `
`

// headings begin a section of the page at the row of that variable.
var headings = map[string]string{
	"KEYSTONE_CONFIG":               "The node and its API",
	"KEYSTONE_CLUSTER":              "The cluster",
	"KEYSTONE_NO_RATE_LIMIT":        "Logs, metrics, tests",
	"KEYSTONE_LEASE":                "Leases, clocks and disks",
	"JWT_ISSUER":                    "Tokens",
	"DEFAULT_USER_ROLE":             "People",
	"KEYSTONE_SMTP_HOST":            "Messages to people",
	"KEYSTONE_OUTBOUND_ALLOW":       "Connections to applications",
	"RATE_LIMIT_LOGIN":              "Rate limits",
	"KEYSTONE_SIGN_IN_IDLE_MINUTES": "The sign-in pages",
	"KEYSTONE_AUDIT_KEEP_DAYS":      "The audit log",
	"KEYSTONE_IGNORE_FINDINGS":      "Upkeep",
	"KEYSTONE_ARGON2_MEMORY_KIB":    "Password hashes",
	"KEYSTONE_MEMORY_MIB":           "Memory and connections",
	"KEYSTONE_APPLY":                "Applying a file",
	"KEYSTONE_DAILY_BACKUP_DIR":     "Backups",
	"DATABASE_URL":                  "The old system",
}

func TestPageOfConfiguration(t *testing.T) {
	var b strings.Builder
	b.WriteString(configurationIntroduction)
	found := 0
	for _, s := range config.Settings {
		if title, begins := headings[s.Env]; begins {
			found++
			fmt.Fprintf(&b, "\n## %s\n", title)
		}
		fmt.Fprintf(&b, "\n### `%s`\n\n%s.\n", s.Env, strings.Join(sentencesOfSetting(s), ". "))
	}

	if found != len(headings) {
		t.Errorf("%d of %d headings are at a setting", found, len(headings))
	}

	page(t, "configuration.md", b.String())
}

// startsWithLiteral finds a value or a name that must keep its case, as in "auto = serve HTTPS".
var startsWithLiteral = regexp.MustCompile(`^\w+(_| =|:)`)

var settingWord = regexp.MustCompile(`[\w+]+`)

// valuesOfSetting describes the valid values, without what the description or the default already shows.
func valuesOfSetting(s config.Setting) string {
	if s.Std == "true" || s.Std == "false" {
		return ""
	}

	said := settingWord.FindAllString(strings.ToLower(s.Doc)+" one of or the word", -1)
	isNew := func(word string) bool { return !slices.Contains(said, word) }
	if !slices.ContainsFunc(settingWord.FindAllString(strings.ToLower(s.Want), -1), isNew) {
		return ""
	}

	values := strings.TrimSuffix(strings.TrimSuffix(s.Want, " such as "+s.Std), ",")
	if slices.Contains(said, "off") {
		values = strings.TrimSuffix(values, ", or off")
	}
	return values
}

func sentencesOfSetting(s config.Setting) []string {
	doc := strings.TrimSuffix(s.Doc, ".")
	if !startsWithLiteral.MatchString(doc) {
		doc = strings.ToUpper(doc[:1]) + doc[1:]
	}

	sentences := []string{cell(doc)}
	if values := valuesOfSetting(s); values != "" {
		sentences = append(sentences, "Value: "+cell(values))
	}
	if s.Std != "" {
		sentences = append(sentences, "Default: `"+s.Std+"`")
	}
	if s.Flag != "" {
		sentences = append(sentences, "Flag: `--"+s.Flag+"`")
	}
	if s.Secret {
		sentences = append(sentences, "From a file: `"+s.Env+"_FILE`")
	}
	if s.Shared {
		sentences = append(sentences, "**Cluster-wide**")
	}
	return sentences
}

// cell keeps Markdown from reading a text as anything but text.
func cell(text string) string {
	return strings.NewReplacer("|", `\|`, "*", `\*`, "_", `\_`, "<", "&lt;").Replace(text)
}

const metricsIntroduction = `# Metrics

*This page is generated by ` + "`make docs`" + ` from the metrics that a node registers.*

Every node serves metrics for Prometheus at ` + "`GET /metrics`" + `. If you set ` + "`KEYSTONE_METRICS_TOKEN`" + `, Prometheus has to send it as a bearer
token. If you set ` + "`ALLOWED_HOSTS`" + `, add the host names that Prometheus uses; scrapes by IP address need no entry.

Keystone comes with [alerts and a dashboard](run/monitor.md#prometheus-metrics-and-alerts). Each node also serves the usual ` + "`go_*` and `process_*`" + ` metrics from the Prometheus client library. A metric with labels may be absent until it has a value.

| metric | type | labels | meaning |
|---|---|---|---|
`

// description reads a prometheus.Desc, which has no getters.
var description = regexp.MustCompile(`^Desc\{fqName: "(\w+)", help: ("(?:[^"\\]|\\.)*"),.* variableLabels: \{(.*)\}\}$`)

func TestPageOfMetrics(t *testing.T) {
	running, families := scrape(t)
	descriptions := make(chan *prometheus.Desc)
	go func() {
		defer close(descriptions)
		running.DescribeMetrics(descriptions)
	}()

	rows := map[string]string{}
	for d := range descriptions {
		parts := description.FindStringSubmatch(d.String())
		if parts == nil {
			t.Errorf("can't read %s", d)
			continue
		}

		name, labels := parts[1], strings.Split(parts[3], ",")
		help, _ := strconv.Unquote(parts[2])
		slices.Sort(labels)
		shown := strings.ReplaceAll("`"+strings.Join(labels, "`, `")+"`", "``", "")
		rows[name] = fmt.Sprintf("| `%s` | %s | %s | %s |\n", name, typeOfMetric(name, families[name]), shown, cell(help))
	}

	for name := range families {
		if rows[name] == "" {
			t.Errorf("the collector of %s does not describe it", name)
		}
	}

	var b strings.Builder
	b.WriteString(metricsIntroduction)
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		if !strings.HasPrefix(name, "go_") && !strings.HasPrefix(name, "process_") {
			b.WriteString(rows[name])
		}
	}
	page(t, "metrics.md", b.String())
}

// typeOfMetric goes by the name if the metric has no series, because a description has no type.
func typeOfMetric(name string, family *dto.MetricFamily) string {
	switch {
	case family != nil:
		return strings.ToLower(family.GetType().String())
	case strings.HasSuffix(name, "_total"):
		return "counter"
	}
	return "gauge"
}

// scrape asks a real node, after a login, for its metrics.
func scrape(t *testing.T) (*node.Node, map[string]*dto.MetricFamily) {
	t.Helper()

	// Only a node with a continuous backup has its metric. An empty URL is enough for that, and leads nowhere.
	c := testcluster.StartWith(t, 1, func(c *node.Config) {
		c.ContinuousBackup.Connect = func() continuous.Table { return backuptable.Open("") }
	})
	c.CreateUser("alice")
	if _, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{Username: "alice", Password: testcluster.Password}); err != nil {
		t.Fatal(err)
	}
	resp, err := http.Get("http://" + c.Nodes[0].Running().HTTP() + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	byName, err := parser.TextToMetricFamilies(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	measured(t, byName)
	return c.Nodes[0].Running(), byName
}

// measured proves that what a login touches has moved, so that no figure is wired to nothing.
func measured(t *testing.T, byName map[string]*dto.MetricFamily) {
	t.Helper()
	for _, name := range []string{
		"keystone_raft_term", "keystone_raft_last_index", "keystone_raft_commit_index", "keystone_raft_applied_index", "keystone_raft_members",
		"keystone_store_bytes", "keystone_raft_leader_known", "keystone_raft_is_leader", "keystone_http_requests_in_flight",
	} {
		if f := byName[name]; f == nil || f.Metric[0].GetGauge().GetValue() < 1 {
			t.Errorf("%s is missing or 0: %v", name, f)
		}
	}

	for _, name := range []string{"keystone_raft_commit_seconds", "keystone_raft_dispatch_seconds", "keystone_raft_fsm_seconds", "http_request_duration_seconds"} {
		f, count := byName[name], uint64(0)
		for _, m := range f.GetMetric() {
			count += m.GetHistogram().GetSampleCount()
		}

		if count == 0 {
			t.Errorf("%s has measured nothing", name)
		}
	}

	value := func(name, label, want string) float64 {
		for _, m := range byName[name].GetMetric() {
			for _, l := range m.Label {
				if l.GetName() == label && l.GetValue() == want {
					return m.GetGauge().GetValue() + m.GetCounter().GetValue() + float64(m.GetHistogram().GetSampleCount())
				}
			}
		}
		return -1
	}
	if v := value("keystone_proposal_seconds", "outcome", "made"); v < 2 {
		t.Errorf("%v changes were measured", v)
	}
	if value("keystone_raft_state", "state", "leader") != 1 || value("keystone_raft_state", "state", "follower") != 0 {
		t.Error("the state of a lone node is not leader")
	}
	if value("keystone_raft_transitions_total", "to", "leader") < 1 {
		t.Error("nobody became leader")
	}
	if f := byName["keystone_build_info"]; f.GetMetric()[0].GetGauge().GetValue() != 1 {
		t.Error("no build info")
	}
}
