# Three nodes and Redis on one machine, as they would stand on three: mutual TLS between nodes, TLS and a token for people.
#
#   export SYNCLINE_TOKEN_OPS=$(openssl rand -hex 32)
#   syncline init mine # or copy your integration to a folder below the project's root
#   export INTEGRATION=mine
#   docker compose -f deploy/compose.yaml up --build
#
# All that your integration names with `env:` (addresses, credentials and the secrets of webhooks) belongs into deploy/systems.env, a line
# `NAME=value` each.
#
#   docker compose -f deploy/compose.yaml exec a syncline cluster status
#
# A rolling restart: `docker compose -f deploy/compose.yaml restart a`, then b, then c, each once the one before is ready again.
#
# A fourth node: copy the service `c` with another name, address, port and volume, and add its name to the service `keys`. A Prometheus
# in this network finds all nodes at https://a:7171/v1/cluster/targets: see docs/operating/cluster.md#prometheus.

x-node: &node
  build:
    context: ..
    dockerfile: deploy/Dockerfile
    args:
      INTEGRATION: ${INTEGRATION:-config}
  image: syncline
  env_file:
    - path: systems.env
      required: false
  depends_on:
    keys:
      condition: service_completed_successfully
    redis:
      condition: service_healthy
  # After SIGTERM: cluster.linger and shutdown.drain_for, and some.
  stop_grace_period: 60s
  restart: unless-stopped
  healthcheck:
    # As /readyz: whether this node could acknowledge a message now.
    test: ["CMD", "syncline", "cluster", "status", "--ready"]
    interval: 5s
    timeout: 3s

x-settings: &settings
  SYNCLINE_CLUSTER__NAME: syncline
  SYNCLINE_CLUSTER__LISTEN: 0.0.0.0:7946
  SYNCLINE_CLUSTER__SEEDS: '["a:7946", "b:7946", "c:7946"]'
  SYNCLINE_CLUSTER__KEYS: file:/keys/gossip.key
  SYNCLINE_CLUSTER__TLS__CA: /keys/ca.pem
  SYNCLINE_JOURNAL__STORE: redis
  SYNCLINE_JOURNAL__REDIS__URLS: '["redis://redis:6379"]'
  # Records that rest for a day leave Redis. Back up the volume `archive` with it.
  SYNCLINE_ARCHIVE__FOLDER: /archive
  SYNCLINE_ARCHIVE__REST: 1d
  SYNCLINE_AUDIT__KEY: file:/keys/audit-key.pem
  SYNCLINE_HTTP__LISTEN: 0.0.0.0:7171
  SYNCLINE_AUTH__TOKENS: '[{ name = "ops", role = "admin", token = "env:SYNCLINE_TOKEN_OPS" }]'
  SYNCLINE_TOKEN_OPS: ${SYNCLINE_TOKEN_OPS:?set it to a token of your own}
  # What the command line in the container uses.
  SYNCLINE_NODE: https://localhost:7171
  SYNCLINE_TOKEN_REF: env:SYNCLINE_TOKEN_OPS
  SYNCLINE_CA: /keys/ca.pem

services:
  keys:
    image: alpine/openssl:3.5.4
    # The nodes run as the user 10001 of the image.
    entrypoint: ["sh", "-c", "sh /certificates.sh /keys syncline a b c && chown -R 10001 /keys && chown 10001 /archive"]
    volumes:
      - ./certificates.sh:/certificates.sh:ro
      - keys:/keys
      - archive:/archive

  redis:
    image: redis:7.4-bookworm
    # What is acknowledged is in its file, flushed; nothing is ever evicted. See docs/operating/store.md for what is refused.
    command: ["redis-server", "--appendonly", "yes", "--appendfsync", "always", "--save", "", "--maxmemory", "1gb", "--aof-load-truncated", "no",
              "--auto-aof-rewrite-min-size", "512mb", "--hash-max-listpack-entries", "1024"]
    volumes:
      - redis:/data
    healthcheck:
      test: ["CMD", "redis-cli", "ping"]
      interval: 2s

  a:
    <<: *node
    environment:
      <<: *settings
      SYNCLINE_NODE__NAME: a
      SYNCLINE_CLUSTER__ADVERTISE: 172.31.71.11:7946
      SYNCLINE_CLUSTER__TLS__CERT: /keys/a.pem
      SYNCLINE_CLUSTER__TLS__KEY: /keys/a-key.pem
      SYNCLINE_HTTP__TLS__CERT: /keys/a.pem
      SYNCLINE_HTTP__TLS__KEY: /keys/a-key.pem
    ports: ["127.0.0.1:7171:7171"]
    volumes: ["keys:/keys:ro", "archive:/archive", "a:/var/lib/syncline"]
    networks: { default: { ipv4_address: 172.31.71.11 } }

  b:
    <<: *node
    environment:
      <<: *settings
      SYNCLINE_NODE__NAME: b
      SYNCLINE_CLUSTER__ADVERTISE: 172.31.71.12:7946
      SYNCLINE_CLUSTER__TLS__CERT: /keys/b.pem
      SYNCLINE_CLUSTER__TLS__KEY: /keys/b-key.pem
      SYNCLINE_HTTP__TLS__CERT: /keys/b.pem
      SYNCLINE_HTTP__TLS__KEY: /keys/b-key.pem
    ports: ["127.0.0.1:7172:7171"]
    volumes: ["keys:/keys:ro", "archive:/archive", "b:/var/lib/syncline"]
    networks: { default: { ipv4_address: 172.31.71.12 } }

  c:
    <<: *node
    environment:
      <<: *settings
      SYNCLINE_NODE__NAME: c
      SYNCLINE_CLUSTER__ADVERTISE: 172.31.71.13:7946
      SYNCLINE_CLUSTER__TLS__CERT: /keys/c.pem
      SYNCLINE_CLUSTER__TLS__KEY: /keys/c-key.pem
      SYNCLINE_HTTP__TLS__CERT: /keys/c.pem
      SYNCLINE_HTTP__TLS__KEY: /keys/c-key.pem
    ports: ["127.0.0.1:7173:7171"]
    volumes: ["keys:/keys:ro", "archive:/archive", "c:/var/lib/syncline"]
    networks: { default: { ipv4_address: 172.31.71.13 } }

networks:
  default:
    ipam:
      config:
        - subnet: 172.31.71.0/24

volumes:
  keys:
  archive:
  redis:
  a:
  b:
  c:
