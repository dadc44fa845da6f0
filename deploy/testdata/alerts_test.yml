# Run with: promtool test rules deploy/testdata/alerts_test.yml
rule_files: [../prometheus/alerts.yml]
tests:
  - name: no node answers
    interval: 1m
    input_series:
      - {series: 'up{job="keystone", instance="a"}', values: 1 1 0x20}
    promql_expr_test: &fires
      - expr: ALERTS{alertname="KeystoneDown"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="KeystoneDown", alertstate="firing", job="keystone", severity="critical"}', value: 1}

  - name: no pod exists, while another cluster runs
    interval: 1m
    input_series:
      - {series: 'up{job="keystone", instance="a"}', values: 1 1 stale}
      - {series: 'up{job="keystone", instance="b"}', values: 1 1 stale}
      - {series: 'keystone_build_info{job="staging", instance="c"}', values: 1x20}
    promql_expr_test: *fires

  - name: a pod was replaced
    interval: 1m
    input_series:
      - {series: 'up{job="keystone", instance="a"}', values: 1 1 stale}
      - {series: 'up{job="keystone", instance="b"}', values: _ _ 1x20}
    promql_expr_test: &silent
      - {expr: 'ALERTS{alertname="KeystoneDown"}', eval_time: 20m, exp_samples: []}

  - name: the job has another name
    interval: 1m
    input_series:
      - {series: 'up{job="auth", instance="a"}', values: 1x20}
    promql_expr_test: *silent

  - name: the job was renamed
    interval: 1m
    input_series:
      - {series: 'up{job="keystone", instance="a"}', values: 1 1 stale}
      - {series: 'keystone_build_info{job="auth", instance="a"}', values: _ _ 1x20}
    promql_expr_test: *silent

  - name: a continuous backup counts as a schedule, but only for its own cluster
    interval: 1m
    input_series:
      - {series: 'keystone_backup_interval_seconds{job="keystone", instance="a"}', values: 0x1500}
      - {series: 'keystone_backup_interval_seconds{job="keystone", instance="b"}', values: 0x1500}
      - {series: 'keystone_continuous_backup_wait_seconds{job="keystone", instance="b"}', values: 0x1500}
      - {series: 'keystone_backup_interval_seconds{job="staging", instance="c"}', values: 0x1500}
    promql_expr_test:
      - expr: ALERTS{alertname="KeystoneBackupNotScheduled"}
        eval_time: 25h
        exp_samples:
          - {labels: 'ALERTS{alertname="KeystoneBackupNotScheduled", alertstate="firing", job="staging", severity="warning"}', value: 1}

  - name: a stall delays many token checks, and a single slow check is ignored
    interval: 1m
    input_series:
      - {series: 'keystone_token_checks_slow_total{job="keystone", instance="a"}', values: 0x8 40 40}
      - {series: 'keystone_token_checks_slow_total{job="keystone", instance="b"}', values: 0x8 1 1}
    promql_expr_test:
      - expr: ALERTS{alertname="KeystoneSlowTokenChecks"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="KeystoneSlowTokenChecks", alertstate="firing", instance="a", job="keystone", severity="warning"}', value: 1}

  - name: emails wait for the mail server or are given up, and a short failure is ignored
    interval: 1m
    input_series:
      - {series: 'keystone_mail_server_failing{job="keystone", instance="refused"}', values: 0x4 1x15}
      - {series: 'keystone_mail_failed_total{job="keystone", instance="refused"}', values: 0x20}
      - {series: 'keystone_mail_failed_total{job="keystone", instance="lost"}', values: 0x18 1 1}
      - {series: 'keystone_mail_server_failing{job="keystone", instance="both"}', values: 1x20}
      - {series: 'keystone_mail_failed_total{job="keystone", instance="both"}', values: 0x18 1 1}
      - {series: 'keystone_mail_server_failing{job="keystone", instance="short"}', values: 0x15 1x4}
      - {series: 'keystone_mail_server_failing{job="keystone", instance="new"}', values: _x18 1 1 1}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="KeystoneMailFails", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{instance="refused"}', value: 1}
          - {labels: '{instance="lost"}', value: 1}
          - {labels: '{instance="both"}', value: 1}
