# Serves https://PUBLIC_HOST to browsers and other containers, with certificates from Keystone's own authority.
# Add this file to COMPOSE_FILE in ./.env, and set PUBLIC_HOST and INSIDE_PORT=443 there: see docs/start/containers.md.
#
# Other machines can reach port 443. To limit that, set PUBLISH_ON to one address of this machine.
x-node: &node
  environment: &environment
    KEYSTONE_PUBLIC_URL: https://${PUBLIC_HOST:?add a line such as PUBLIC_HOST=auth.example.com to .env}
    KEYSTONE_TLS: auto
    KEYSTONE_HTTP_INSECURE: "false"
  networks: {default: {aliases: ["${PUBLIC_HOST:-}"]}}
  sysctls: {net.ipv4.ip_unprivileged_port_start: 389} # the nodes don't run as root; 389 also suits ldap-radius.yml

services:
  node-1:
    <<: *node
    ports: ["${PUBLISH_ON:-0.0.0.0}:443:${INSIDE_PORT:?add the line INSIDE_PORT=443 to .env}"]
  node-2: *node
  node-3: *node
  cli:
    environment: *environment
  prometheus:
    command: [--config.file=/etc/prometheus/https.yml, --storage.tsdb.path=/prometheus]
