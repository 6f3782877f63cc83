# Three nodes: docker compose -f docker/compose-cluster.yaml up
# They serve this machine at localhost:9092 to 9094, and other containers of this file at kafka-1:19092 to kafka-3:19092.
# There are no logins, so the ports are published on the loopback interface only.
name: muir-cluster

x-node: &node
  image: muir
  restart: unless-stopped
  stop_grace_period: 5m

x-settings: &settings
  CLUSTER_ID: q1Sh-9_ISia_zwGINzRvyQ  # `muir random-uuid` makes another one.  It counts at the first start only.
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_LISTENERS: HOST://:9092,CONTAINERS://:19092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,CONTAINERS:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: CONTAINERS
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2

services:
  kafka-1:
    <<: *node
    build:
      context: ..
      dockerfile: docker/Dockerfile
    ports:
      - "127.0.0.1:9092:9092"
    volumes:
      - data-1:/var/lib/kafka/data
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,CONTAINERS://kafka-1:19092,CONTROLLER://kafka-1:9093

  kafka-2:
    <<: *node
    pull_policy: never  # kafka-1 builds the image.
    ports:
      - "127.0.0.1:9093:9092"
    volumes:
      - data-2:/var/lib/kafka/data
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9093,CONTAINERS://kafka-2:19092,CONTROLLER://kafka-2:9093

  kafka-3:
    <<: *node
    pull_policy: never  # kafka-1 builds the image.
    ports:
      - "127.0.0.1:9094:9092"
    volumes:
      - data-3:/var/lib/kafka/data
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9094,CONTAINERS://kafka-3:19092,CONTROLLER://kafka-3:9093

volumes:
  data-1:
  data-2:
  data-3:
