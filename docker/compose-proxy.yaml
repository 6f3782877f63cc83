# The proxy adds a login to an Apache Kafka that has none:
#   ALICE_PASSWORD=... docker compose -f docker/compose-proxy.yaml up
# Clients on this machine log in at localhost:9092 as alice.  Apache Kafka itself publishes no port.
name: muir-proxy

services:
  proxy:
    image: muir
    build:
      context: ..
      dockerfile: docker/Dockerfile
    command: ["proxy", "/etc/kafka/proxy.properties"]
    restart: unless-stopped
    depends_on:
      - kafka
    ports:
      - "127.0.0.1:9092:9092"  # To bootstrap.
      - "127.0.0.1:9093:9093"  # Broker 1.
    volumes:
      - ./proxy.properties:/etc/kafka/proxy.properties:ro
    environment:
      ALICE_PASSWORD: ${ALICE_PASSWORD:?choose a password for the user alice}

  kafka:
    image: apache/kafka:4.4.0
    restart: unless-stopped
    volumes:
      - data:/var/lib/kafka/data
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://localhost:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1

volumes:
  data:
