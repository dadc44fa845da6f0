# Gives the nodes of docker-compose.yml the settings in the FastAPI service's ./.env, and its port 8000: see docs/move/fastapi.md.
# Add this file to COMPOSE_FILE in ./.env.
#
# While the old service still has the port, set PUBLISH_PORT to another one. PUBLISH_ON=0.0.0.0 lets other machines in, without TLS.
x-node: &node
  depends_on: {settings: {condition: service_completed_successfully}}
  environment: &environment
    KEYSTONE_CONFIG: /settings/keystone.yaml
    KEYSTONE_PUBLIC_URL: ${KEYSTONE_PUBLIC_URL:-http://localhost:8000}
    # Empty, so that the image's values don't override the file.
    KEYSTONE_REGISTRATION: ""
    LOG_FORMAT: ""
  extra_hosts: ["host.docker.internal:host-gateway"]
  volumes: ["settings:/settings:ro"]

services:
  # Converts .env at each start. As an env_file, it would lack the old service's defaults, and Compose would change a key with a $ in it.
  settings:
    image: keystone:0.13.0
    pull_policy: never
    depends_on: {secret: {condition: service_completed_successfully}}
    command: [init, --from-env, /old.env, --settings-only, --config, /settings/keystone.yaml]
    # Only root can read a private file of the host. The group is that of the nodes.
    user: "0:65532"
    cap_drop: [ALL]
    cap_add: [DAC_OVERRIDE]
    security_opt: ["no-new-privileges:true"]
    read_only: true
    network_mode: none
    healthcheck: {disable: true}
    volumes:
      - {type: bind, source: ./.env, target: /old.env, read_only: true, bind: {create_host_path: false}}
      - settings:/settings

  node-1:
    <<: *node
    ports: ["${PUBLISH_ON:-127.0.0.1}:${PUBLISH_PORT:-8000}:${INSIDE_PORT:-8000}"]
  node-2: *node
  node-3: *node

  cli:
    environment:
      <<: *environment
      DATABASE_URL: "" # the converted one counts, because Compose would change a password with a $ in it
    volumes: ["settings:/settings:ro"]

  # Follows the old database until the switch.
  # It keeps the image's health check, which asks node-1: with a disabled one, "up --wait" fails in Compose 2.27.
  sync:
    image: keystone:0.13.0
    pull_policy: never
    profiles: [sync]
    depends_on: {node-1: {condition: service_healthy}}
    command: [import, sync, --sessions]
    restart: unless-stopped
    network_mode: ${CLI_NETWORK:-host}
    extra_hosts: ["host.docker.internal:host-gateway"]
    environment:
      KEYSTONE_CONFIG: /settings/keystone.yaml
      # Docker would restart a sync that has yielded to another one, and it would take the work back.
      YIELDED_SYNC_IDLES: "1"
    volumes: ["node-1:/data", "settings:/settings:ro"]
    logging:
      driver: json-file
      options: {max-size: 10m, max-file: "5"}
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes: {settings: {}}
