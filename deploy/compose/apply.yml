# Has the nodes of docker-compose.yml apply ./apply/cluster.yaml at each start: see docs/run/configuration-files.md.
# Add this file to COMPOSE_FILE in ./.env.
#
# The folder must be readable by user 65532. Secrets are files in it, or variables in ./apply.env, which only Compose reads.
x-apply: &apply
  environment:
    KEYSTONE_APPLY: /apply/cluster.yaml
    KEYSTONE_APPLY_PRUNE: ${KEYSTONE_APPLY_PRUNE:-false}
  env_file: [{path: ./apply.env, required: false}]
  # The folder and not the file, which an editor replaces with one that the containers would not see.
  volumes: [{type: bind, source: ./apply, target: /apply, read_only: true, bind: {create_host_path: false}}]

services:
  node-1: *apply
  node-2: *apply
  node-3: *apply
