# Three nodes without authentication, for development. See docs/operations/compose.md.
# Clients use 127.0.0.1:9092 to 9094 on the host, and milena-1:9091 to milena-3:9091 in other containers.
x-node: &node
  image: ${MILENA_IMAGE:-milena}
  healthcheck:
    test: /etc/kafka/docker/ready 8080
    interval: 5s
    start_period: 2m
  restart: unless-stopped
  stop_grace_period: 2m

x-settings: &settings
  MILENA_BOOTSTRAP: localhost:9091 # for commands in the container
  MILENA_HEAP: 512m # The nodes share one machine. By default, each would use up to a quarter of its memory.
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_MILENA_CLUSTER_JOIN: milena-1:9091,milena-2:9091,milena-3:9091
  KAFKA_DEFAULT_REPLICATION_FACTOR: "3"
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "3"
  KAFKA_MIN_INSYNC_REPLICAS: "2"
  MILENA_HTTP: 0.0.0.0:8080
  # Prevents DNS rebinding by web pages. IP addresses and advertised names are also allowed.
  KAFKA_MILENA_HTTP___PORT_ALLOWED___HOSTS: localhost

services:
  milena-1:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: "1"
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://milena-1:9091,HOST://127.0.0.1:9092
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:8080:8080"]
    volumes: ["data-1:/var/lib/kafka/data"]

  milena-2:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: "2"
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://milena-2:9091,HOST://127.0.0.1:9093
    ports: ["127.0.0.1:9093:9093", "127.0.0.1:8081:8080"]
    volumes: ["data-2:/var/lib/kafka/data"]

  milena-3:
    <<: *node
    environment:
      <<: *settings
      KAFKA_NODE_ID: "3"
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://milena-3:9091,HOST://127.0.0.1:9094
    ports: ["127.0.0.1:9094:9094", "127.0.0.1:8082:8080"]
    volumes: ["data-3:/var/lib/kafka/data"]

volumes:
  data-1:
  data-2:
  data-3:
