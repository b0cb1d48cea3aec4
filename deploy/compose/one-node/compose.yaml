# One node without authentication, for development. See docs/operations/compose.md.
# Clients use 127.0.0.1:9092 on the host, and milena:9091 in other containers. The console is at http://127.0.0.1:8080/console/.
services:
  milena:
    image: ${MILENA_IMAGE:-milena}
    environment:
      MILENA_BOOTSTRAP: localhost:9091 # for commands in the container
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://milena:9091,HOST://127.0.0.1:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      MILENA_HTTP: 0.0.0.0:8080
      # Prevents DNS rebinding by web pages. IP addresses and advertised names are also allowed.
      KAFKA_MILENA_HTTP___PORT_ALLOWED___HOSTS: localhost
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:8080:8080"]
    volumes: ["data:/var/lib/kafka/data"]
    healthcheck:
      test: /etc/kafka/docker/ready 8080
      interval: 5s
      start_period: 2m
    restart: unless-stopped
    stop_grace_period: 2m

volumes:
  data:
