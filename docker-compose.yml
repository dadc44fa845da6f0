# Three nodes on one machine. Needs Docker Compose 2.24 or later, on Linux, macOS or WSL. The manual is docs/start/containers.md.
#
#   docker compose up --detach --wait
#   docker compose run --rm cli admin create --username ada --email ada@example.org
#
# The nodes answer on 127.0.0.1:8001, :8002 and :8003. A node that is stopped and replaced comes back with its volume; one
# that has lost its volume as well gets the data from the other two.
#
# Put your choices into ./.env, so that they apply in every terminal:
#
#   COMPOSE_FILE=docker-compose.yml:deploy/compose/apply.yml     adds overlays from that folder
#   COMPOSE_PROFILES=monitoring     adds Prometheus on :9090 and Grafana on :3000
#   COMPOSE_PROFILES=postgres       adds a PostgreSQL for import and export; put its password in postgres.secret
#   KEYSTONE_CONTINUOUS_BACKUP='postgres://…'     copies every change to a database on another machine
name: keystone

x-logging: &logging
  driver: json-file
  options: {max-size: 10m, max-file: "5"}

x-container: &container
  image: keystone:0.13.0
  pull_policy: never # if no image was loaded from a file, Compose builds it for the service "secret"
  logging: *logging
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  restart: unless-stopped
  depends_on: {secret: {condition: service_completed_successfully}}
  stop_grace_period: 30s

x-environment: &environment
  KEYSTONE_INITIAL: node-1=node-1:7400,node-2=node-2:7400,node-3=node-3:7400
  KEYSTONE_SECRET_FILE: /run/secrets/keystone/secret
  KEYSTONE_DAILY_BACKUP_DIR: /data/node-backups
  # Empty means no continuous backup. The service "cli" gets the URL too, for recovery kits and extracts.
  KEYSTONE_CONTINUOUS_BACKUP: ${KEYSTONE_CONTINUOUS_BACKUP:-}
  KEYSTONE_CONTINUOUS_BACKUP_DAYS: ${KEYSTONE_CONTINUOUS_BACKUP_DAYS:-}
  # Otherwise each node would plan with half of the machine's memory.
  KEYSTONE_NODES_ON_MACHINE: "3"
  # A variable, because an overlay can't change one published port without dropping those of the other overlays.
  KEYSTONE_HTTP: ":${INSIDE_PORT:-8000}"
  # The ports below are published to this machine alone. For others: deploy/compose/https.yml, or a proxy in front.
  KEYSTONE_HTTP_INSECURE: "true"
  # A new cluster starts with these. Change a running one with keystone settings set.
  KEYSTONE_PUBLIC_URL: ${KEYSTONE_PUBLIC_URL:-http://localhost:8001}
  KEYSTONE_REGISTRATION: "off"

services:
  # Makes the cluster secret at the first start. It is in a volume because the nodes' user cannot read a private file of the host.
  secret:
    <<: *container
    build: .
    command: [secret, save, /data/secret]
    network_mode: none
    healthcheck: {disable: true}
    volumes: ["secret:/data"]

  node-1:
    <<: *node
    hostname: node-1
    environment:
      <<: *environment
      KEYSTONE_NAME: node-1
      KEYSTONE_CLUSTER: ":7400,node-1:7400"
      KEYSTONE_PUBLISHED_PORTS: "127.0.0.1:8001:${INSIDE_PORT:-8000}"
    ports: ["127.0.0.1:8001:${INSIDE_PORT:-8000}"]
    volumes: ["node-1:/data", "secret:/run/secrets/keystone:ro"]
  node-2:
    <<: *node
    hostname: node-2
    environment:
      <<: *environment
      KEYSTONE_NAME: node-2
      KEYSTONE_CLUSTER: ":7400,node-2:7400"
      KEYSTONE_PUBLISHED_PORTS: "127.0.0.1:8002:${INSIDE_PORT:-8000}"
    ports: ["127.0.0.1:8002:${INSIDE_PORT:-8000}"]
    volumes: ["node-2:/data", "secret:/run/secrets/keystone:ro"]
  node-3:
    <<: *node
    hostname: node-3
    environment:
      <<: *environment
      KEYSTONE_NAME: node-3
      KEYSTONE_CLUSTER: ":7400,node-3:7400"
      KEYSTONE_PUBLISHED_PORTS: "127.0.0.1:8003:${INSIDE_PORT:-8000}"
    ports: ["127.0.0.1:8003:${INSIDE_PORT:-8000}"]
    volumes: ["node-3:/data", "secret:/run/secrets/keystone:ro"]

  # Runs a command as if node-1 were installed on this machine: with your files, and this machine's localhost.
  # deploy/compose/cli.sh calls it from any folder, and runs load tests in the nodes' network.
  cli:
    <<: *container
    profiles: [cli]
    command: [help]
    network_mode: ${CLI_NETWORK:-host}
    extra_hosts: ["host.docker.internal:host-gateway"]
    # Only root can open both the node's socket and your private files.
    user: "0:65532"
    cap_add: [DAC_OVERRIDE, CHOWN, FOWNER, SETUID, SETGID]
    healthcheck: {disable: true}
    logging: {driver: none} # commands print secrets and backups
    environment:
      <<: *environment
      KEYSTONE_NAME: node-1
      KEYSTONE_CLUSTER: ":7400,node-1:7400"
      # New files belong to the owner of /work, and not to root. That needs SETUID and SETGID.
      FILES_FOR_FOLDER_OWNER: "1"
      # These come from your shell.
      DATABASE_URL:
      KEYSTONE_BACKUP_PASSPHRASE:
      KEYSTONE_METRICS_TOKEN:
      KEYSTONE_TOKEN:
      KEYSTONE_TOKEN_CLIENT:
      KEYSTONE_TOKEN_SECRET_FILE:
    working_dir: /work
    # With a /tmp of its own, a backup that you save there would vanish with the container.
    volumes: ["node-1:/data", "secret:/run/secrets/keystone:ro", "${CLI_FOLDER:-.}:/work", "/tmp:/tmp"]

  postgres:
    profiles: [postgres]
    logging: *logging
    image: postgres:17
    environment: {POSTGRES_USER: keystone, POSTGRES_DB: keystone, POSTGRES_PASSWORD_FILE: /run/secrets/postgres}
    command: ["postgres", "-c", "wal_level=logical"]
    secrets: [postgres]
    volumes: ["postgres:/var/lib/postgresql/data"]
    healthcheck:
      test: ["CMD", "pg_isready", "--username=keystone"]
      interval: 5s

  prometheus:
    profiles: [monitoring]
    logging: *logging
    image: prom/prometheus:v3.7.3
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./deploy/prometheus:/etc/prometheus:ro", "prometheus:/prometheus"]
  grafana:
    profiles: [monitoring]
    logging: *logging
    image: grafana/grafana:12.3.0
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./deploy/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./deploy/grafana/dashboards:/var/lib/grafana/dashboards:ro
      - grafana:/var/lib/grafana

secrets:
  postgres: {file: ./postgres.secret}

volumes: {secret: {}, node-1: {}, node-2: {}, node-3: {}, postgres: {}, prometheus: {}, grafana: {}}
