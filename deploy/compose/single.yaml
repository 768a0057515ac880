# One server, on 127.0.0.1:2379.
name: kvtool-single

services:
  kvtool:
    build: {context: ../.., dockerfile: deploy/Dockerfile}
    command:
      - serve
      - --data-dir=/var/lib/kvtool
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://127.0.0.1:2379
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["data:/var/lib/kvtool"]
    healthcheck:
      test: [CMD, kvtool, status, --check]
      interval: 5s
    restart: unless-stopped

volumes:
  data:
