//go:build clusters && containers

package deploy_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The tests in this file need promtool, so they run with make check-containers.
func TestPrometheusAlerts(t *testing.T) {
	run(t, "promtool", "test", "rules", "testdata/alerts_test.yml")
}

// endpointTest is a test for promtool. Its arguments are the labels of the series, and a panel's query.
const endpointTest = `
  - interval: 1m
    input_series:
      - {series: 'http_requests_total{%[1]s, status="500"}', values: 0+60x5}
      - {series: 'http_request_duration_seconds_bucket{%[1]s, le="1"}', values: 0+60x5}
      - {series: 'http_request_duration_seconds_bucket{%[1]s, le="+Inf"}', values: 0+60x5}
    promql_expr_test:
      - expr: 'count by (endpoint) (%[2]s)'
        eval_time: 5m
        exp_samples: [{labels: '{endpoint="/token"}', value: 1}]`

// firstErrorTest has a series that begins with an error. The second node had its errors before it was first scraped.
const firstErrorTest = `
  - interval: 1m
    input_series:
      - {series: 'up{instance="n1"}', values: 1x10}
      - {series: 'http_requests_total{instance="n1", endpoint="/token", status="500"}', values: _x8 1 1 1}
      - {series: 'up{instance="n2"}', values: _x8 1 1 1}
      - {series: 'http_requests_total{instance="n2", endpoint="/token", status="500"}', values: _x8 70 70 70}
    promql_expr_test:
      - expr: '%s'
        eval_time: 10m
        exp_samples: [{labels: '{endpoint="/token", status="500"}', value: 1}]`

// The Prometheus operator puts the port's name into the label endpoint, and ours into exported_endpoint.
func TestPrometheusPanelsShowEndpoints(t *testing.T) {
	variables := strings.NewReplacer("$node", ".*", "$__rate_interval", "5m")
	var tests []string
	for query := range strings.SplitSeq(variables.Replace(expressions(t, "grafana/dashboards/keystone.json")), "\n") {
		if !strings.Contains(query, "endpoint") {
			continue
		}
		if strings.Contains(query, `status=~"5.."`) {
			tests = append(tests, fmt.Sprintf(firstErrorTest, query))
		}
		for _, labels := range []string{`endpoint="/token"`, `endpoint="http", exported_endpoint="/token"`} {
			tests = append(tests, fmt.Sprintf(endpointTest, labels, query))
		}
	}
	if len(tests) == 0 {
		t.Fatal("no panel shows endpoints")
	}

	file := filepath.Join(t.TempDir(), "panels.yml")
	if err := os.WriteFile(file, []byte("tests:"+strings.Join(tests, "")), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, "promtool", "test", "rules", file)
}
