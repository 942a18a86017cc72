# A cluster for development, with a scheduler and three stores. docs/operate/install.md explains how to use it.
#
# A store tells clients and other stores one address. So all containers share the network of the service `ports`, and the
# same addresses, 127.0.0.1:PORT, work between the containers and on the host.
#
# Published ports do not reach the loopback address of a container, so the servers listen on 0.0.0.0. That needs
# --insecure. Do not publish the ports beyond 127.0.0.1: every client may read and change all data.
name: tinykv

x-server: &server
  image: tinykv:local
  pull_policy: never
  network_mode: service:ports
  restart: unless-stopped
  stop_grace_period: 30s

services:
  # This container only keeps the network, so that each server can stop and start alone. Its health is that of the cluster.
  ports:
    image: tinykv:local
    build:
      context: ../..
      dockerfile: tools/packaging/Dockerfile
    entrypoint: [sleep, infinity]
    labels:
      tinykv.admit-all-accounts: >-
        ${TINYKV_ADMIT_ALL_ACCOUNTS:?every account of this machine could read and change all data; set this variable to yes if you agree}
    init: true
    restart: unless-stopped
    ports:
      - 127.0.0.1:2379:2379
      - 127.0.0.1:2380:2380
      - 127.0.0.1:2381:2381
      - 127.0.0.1:20161:20161
      - 127.0.0.1:20162:20162
      - 127.0.0.1:20163:20163
      - 127.0.0.1:20181:20181
      - 127.0.0.1:20182:20182
      - 127.0.0.1:20183:20183
    healthcheck:
      test:
        - CMD-SHELL
        - tinykv-ctl --address 127.0.0.1:20161,127.0.0.1:20162,127.0.0.1:20163 cluster && touch /var/lib/tinykv/begun
      interval: 5s
      start_period: 60s
    volumes: ["cluster:/var/lib/tinykv"]

  scheduler:
    <<: *server
    # After the cluster has been healthy once, a scheduler that has lost its volume must not begin a new one. The
    # setting cluster.bootstrap would not prevent this, because a single scheduler has no other one to ask.
    entrypoint:
      - sh
      - -c
      - new=true; test -e /var/lib/tinykv-cluster/begun && new=false; exec "$$0" "$$@" --cluster.new $$new
    command: >
      tinykv-scheduler --insecure --listen 0.0.0.0:2379 --status-listen 0.0.0.0:2381
      --cluster.stores 1=127.0.0.1:2379 --scheduler.raw-port-offset 1
    volumes: ["scheduler:/var/lib/tinykv", "cluster:/var/lib/tinykv-cluster"]

  store-1:
    <<: *server
    command: >
      tinykv-server --insecure --listen 0.0.0.0:20161 --status-listen 0.0.0.0:20181
      --cluster.address 127.0.0.1:20161 --cluster.scheduler 127.0.0.1:2379
    volumes: ["store-1:/var/lib/tinykv"]

  store-2:
    <<: *server
    command: >
      tinykv-server --insecure --listen 0.0.0.0:20162 --status-listen 0.0.0.0:20182
      --cluster.address 127.0.0.1:20162 --cluster.scheduler 127.0.0.1:2379
    volumes: ["store-2:/var/lib/tinykv"]

  store-3:
    <<: *server
    command: >
      tinykv-server --insecure --listen 0.0.0.0:20163 --status-listen 0.0.0.0:20183
      --cluster.address 127.0.0.1:20163 --cluster.scheduler 127.0.0.1:2379
    volumes: ["store-3:/var/lib/tinykv"]

volumes:
  cluster:
  scheduler:
  store-1:
  store-2:
  store-3:
