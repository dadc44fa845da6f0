# Has the nodes of docker-compose.yml answer LDAP and RADIUS: see docs/reference/ldap-and-radius.md.
# Add this file to COMPOSE_FILE in ./.env, and set KEYSTONE_LISTENER_HOSTS there.
#
# node-1 gets the standard ports, and the others get them plus 10000 and 20000. Other machines can reach all of these. To limit that, set
# PUBLISH_ON to one address of this machine.
x-listeners: &listeners
  environment: &environment
    KEYSTONE_LDAP: ":389"
    KEYSTONE_LDAPS: ":636"
    KEYSTONE_RADIUS: ":1812"
    KEYSTONE_RADSEC: ":2083"
    # The name or address that clients use for this machine, which a container can't know.
    KEYSTONE_LISTENER_HOSTS: ${KEYSTONE_LISTENER_HOSTS:-localhost}
  sysctls: {net.ipv4.ip_unprivileged_port_start: 389} # the nodes don't run as root

services:
  node-1:
    <<: *listeners
    ports:
      - "${PUBLISH_ON:-0.0.0.0}:389:389"
      - "${PUBLISH_ON:-0.0.0.0}:636:636"
      - "${PUBLISH_ON:-0.0.0.0}:1812:1812/udp"
      - "${PUBLISH_ON:-0.0.0.0}:1813:1813/udp"
      - "${PUBLISH_ON:-0.0.0.0}:2083:2083"
  node-2:
    <<: *listeners
    environment: {<<: *environment, KEYSTONE_PUBLISHED_PORTS: "127.0.0.1:8002:${INSIDE_PORT:-8000},10389:389,10636:636,11812:1812,11813:1813,12083:2083"}
    ports:
      - "${PUBLISH_ON:-0.0.0.0}:10389:389"
      - "${PUBLISH_ON:-0.0.0.0}:10636:636"
      - "${PUBLISH_ON:-0.0.0.0}:11812:1812/udp"
      - "${PUBLISH_ON:-0.0.0.0}:11813:1813/udp"
      - "${PUBLISH_ON:-0.0.0.0}:12083:2083"
  node-3:
    <<: *listeners
    environment: {<<: *environment, KEYSTONE_PUBLISHED_PORTS: "127.0.0.1:8003:${INSIDE_PORT:-8000},20389:389,20636:636,21812:1812,21813:1813,22083:2083"}
    ports:
      - "${PUBLISH_ON:-0.0.0.0}:20389:389"
      - "${PUBLISH_ON:-0.0.0.0}:20636:636"
      - "${PUBLISH_ON:-0.0.0.0}:21812:1812/udp"
      - "${PUBLISH_ON:-0.0.0.0}:21813:1813/udp"
      - "${PUBLISH_ON:-0.0.0.0}:22083:2083"
