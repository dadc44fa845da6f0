# For development: browsers and other containers both reach Keystone at http://keystone.localhost:8000.
# Add this file to COMPOSE_FILE in ./.env: see docs/start/containers.md.
#
# Browsers send *.localhost to this machine, where node-1 has the port. In Docker's network, all nodes have the name.
x-node: &node
  environment: &environment
    KEYSTONE_PUBLIC_URL: http://keystone.localhost:8000
  networks: {default: {aliases: [keystone.localhost]}}

services:
  node-1:
    <<: *node
    ports: ["127.0.0.1:8000:${INSIDE_PORT:-8000}"]
  node-2: *node
  node-3: *node
  cli:
    environment: *environment
