# The sharded service: a master, two groups of one server each, a balancer, and a gateway that serves
# REST and gRPC on 127.0.0.1:2390. The first group to register owns all keys. The balancer spreads
# them once there is over 1 MiB, and also over any group that you add:
#
#   curl -X PUT -d hello http://127.0.0.1:2390/v1/kv/greeting
#   docker compose -f deploy/compose/sharded.yaml exec gateway kvtool shard list
name: kvtool-sharded

x-server: &server
  build: &build {context: ../.., dockerfile: deploy/Dockerfile}
  environment:
    KVTOOL_DATA_DIR: /var/lib/kvtool
    KVTOOL_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    KVTOOL_AUTO_COMPACTION_RETENTION: 1h
  networks: [storage]
  healthcheck:
    # The groups wait for the master, so its check must not cover them.
    test: [CMD, kvtool, status, --check, --own-keyspace]
    interval: 5s
  restart: unless-stopped

x-after-master: &after-master
  master: {condition: service_healthy}

services:
  master:
    <<: *server
    command: [serve, "--advertise-client-urls=http://master:2379"]
    volumes: ["data-master:/var/lib/kvtool"]
  a:
    <<: *server
    command:
      - serve
      - --advertise-client-urls=http://a:2379
      - --shard-group=a
      - --shard-master=master:2379
    volumes: ["data-a:/var/lib/kvtool"]
    depends_on: *after-master
  b:
    <<: *server
    command:
      - serve
      - --advertise-client-urls=http://b:2379
      - --shard-group=b
      - --shard-master=master:2379
    volumes: ["data-b:/var/lib/kvtool"]
    depends_on: *after-master
  gateway:
    build: *build
    command: [shard, serve, "--listen-url=http://0.0.0.0:2390", --allowed-hosts=gateway]
    environment:
      KVTOOL_ENDPOINTS: master:2379
    networks: [clients, storage]
    ports: ["127.0.0.1:2390:2390"]
    depends_on: *after-master
    restart: unless-stopped
  balancer:
    build: *build
    command: [shard, balance, --follow]
    environment:
      KVTOOL_ENDPOINTS: master:2379
    networks: [storage]
    depends_on: *after-master
    restart: unless-stopped

networks:
  clients:
  storage:
    internal: true

volumes:
  data-master:
  data-a:
  data-b:
