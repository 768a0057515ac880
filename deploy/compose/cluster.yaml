# A Raft cluster of three members, on 127.0.0.1:2379, 127.0.0.1:2479 and 127.0.0.1:2579.
#
# The members have fixed addresses so that they can listen for peers on the internal network only.
name: kvtool-cluster

x-member: &member
  build: {context: ../.., dockerfile: deploy/Dockerfile}
  environment:
    KVTOOL_DATA_DIR: /var/lib/kvtool
    KVTOOL_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    KVTOOL_CLUSTER_SIZE: 3
    KVTOOL_INITIAL_CLUSTER: a=http://10.237.80.11:2380,b=http://10.237.80.12:2380,c=http://10.237.80.13:2380
  healthcheck:
    test: [CMD, kvtool, status, --check]
    interval: 5s
  restart: unless-stopped

services:
  a:
    <<: *member
    command:
      - serve
      - --name=a
      - --advertise-client-urls=http://127.0.0.1:2379
      - --listen-peer-urls=http://10.237.80.11:2380
    networks:
      clients:
      peers: {ipv4_address: 10.237.80.11}
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["data-a:/var/lib/kvtool"]
  b:
    <<: *member
    command:
      - serve
      - --name=b
      - --advertise-client-urls=http://127.0.0.1:2479
      - --listen-peer-urls=http://10.237.80.12:2380
    networks:
      clients:
      peers: {ipv4_address: 10.237.80.12}
    ports: ["127.0.0.1:2479:2379"]
    volumes: ["data-b:/var/lib/kvtool"]
  c:
    <<: *member
    command:
      - serve
      - --name=c
      - --advertise-client-urls=http://127.0.0.1:2579
      - --listen-peer-urls=http://10.237.80.13:2380
    networks:
      clients:
      peers: {ipv4_address: 10.237.80.13}
    ports: ["127.0.0.1:2579:2379"]
    volumes: ["data-c:/var/lib/kvtool"]

networks:
  clients:
  peers:
    internal: true
    ipam:
      config: [{subnet: 10.237.80.0/24}]

volumes:
  data-a:
  data-b:
  data-c:
