# Takes the place of prometheus.yml under deploy/compose/https.yml.
# If you set ALLOWED_HOSTS, add the names of the nodes to it.
global:
  scrape_interval: 10s
  evaluation_interval: 10s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: keystone
    scheme: https
    # These requests carry no secret and stay in Docker's network, whose names your own certificate would not list.
    # If you add a metrics token, use ca_file and server_name instead.
    tls_config: {insecure_skip_verify: true}
    static_configs:
      - targets: ["node-1:443", "node-2:443", "node-3:443"]
