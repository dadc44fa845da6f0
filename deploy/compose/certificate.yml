# Serves your own certificate, from ./tls/tls.crt and ./tls/tls.key. User 65532 must be able to read both.
# Add this file to COMPOSE_FILE in ./.env, after https.yml: see docs/start/containers.md.
x-certificate: &certificate
  environment:
    KEYSTONE_TLS: ""
    KEYSTONE_TLS_CERT: /tls/tls.crt
    KEYSTONE_TLS_KEY: /tls/tls.key
  # The folder and not the files, which a renewal replaces with ones that the containers would not see.
  volumes: [{type: bind, source: ./tls, target: /tls, read_only: true, bind: {create_host_path: false}}]

services:
  node-1: *certificate
  node-2: *certificate
  node-3: *certificate
  cli: *certificate
