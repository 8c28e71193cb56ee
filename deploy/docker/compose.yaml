# A three-broker test cluster on one machine:
#
#   deploy/release.sh
#   docker compose -f deploy/docker/compose.yaml up --build --wait
#   docker compose -f deploy/docker/compose.yaml exec broker-1 millrace user create ann --admin
#   docker compose -f deploy/docker/compose.yaml cp broker-1:/etc/millrace/tls/ca.pem .
#   ./millrace context set compose --bootstrap localhost:7070,localhost:7170,localhost:7270 --forward --ca ca.pem --use
#   ./millrace login --user ann
#   ./millrace cluster status
#
# The cluster requires TLS and authentication. To disable both, set MILLRACE_SECURITY=off for every `up`.
# Every container can read all private keys, including the CA's. In production, give each broker only its own directory.
# The brokers' advertised addresses are unreachable from the host. With --forward, brokers forward requests to the leaders.
# Kafka clients connect to localhost:9092 and RabbitMQ clients to localhost:5672. From other containers, use broker-1.
name: millrace

x-image: &image
  image: millrace
  build:
    context: ../target/release
    dockerfile: ../../docker/Dockerfile

x-broker: &broker
  <<: *image
  restart: on-failure
  depends_on:
    certificates:
      condition: service_completed_successfully
  # The image's health check passes before the cluster has formed. This one makes `up --wait` wait until the brokers are ready.
  healthcheck:
    test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/7071 && printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' >&3 && grep -q '^HTTP/1.. 200' <&3"]
  # Time for a stopping broker to transfer leadership and finish its requests.
  stop_grace_period: 90s

x-settings: &settings
  MILLRACE_HEAP: 512m
  MILLRACE_SECURITY: ${MILLRACE_SECURITY:-auto}
  MILLRACE_CLUSTER_SEEDS: broker-1:7072,broker-2:7072,broker-3:7072
  MILLRACE_TLS_AUTHORITIES: /etc/millrace/tls/ca.pem
  # Kafka clients connect to every broker. Clients on the host use port 9093, which advertises the published ports.
  MILLRACE_KAFKA_OUTSIDE_PORT: 9093
  MILLRACE_KAFKA_OUTSIDE_ADVERTISED_HOST: localhost
  MILLRACE_AMQP_MANAGEMENT_PORT: "15672"
  # Applies when security is off. The HTTP ports are published on loopback only.
  MILLRACE_HTTP_CONSOLE_HOSTS: localhost

services:
  # Creates the certificates once, and lets the brokers form a cluster if all their volumes are empty.
  certificates:
    <<: *image
    entrypoint: ["bash", "-c"]
    command:
      - |
        set -e
        [ -e /etc/millrace/tls/3/broker.pem ] || millrace cert create --brokers 1=broker-1,2=broker-2,3=broker-3 --out /etc/millrace/tls
        [ -e /var/lib/millrace/cluster ] || millrace cluster init /var/lib/millrace
    volumes: ["broker-1:/var/lib/millrace", "certificates:/etc/millrace/tls"]
  broker-1:
    <<: *broker
    environment:
      <<: *settings
      MILLRACE_CLUSTER_BROKER_ID: 1
      MILLRACE_TLS_CERTIFICATE: /etc/millrace/tls/1/broker.pem
      MILLRACE_TLS_KEY: /etc/millrace/tls/1/broker.key
      MILLRACE_LISTEN_ADVERTISED_HOST: broker-1
      MILLRACE_CLUSTER_ADVERTISED_HOST: broker-1
      MILLRACE_KAFKA_OUTSIDE_ADVERTISED_PORT: 9092
    ports: ["127.0.0.1:7070:7070", "127.0.0.1:7071:7071", "127.0.0.1:9092:9093", "127.0.0.1:5672:5672", "127.0.0.1:15672:15672"]
    volumes: ["broker-1:/var/lib/millrace", "certificates:/etc/millrace/tls:ro"]
  broker-2:
    <<: *broker
    environment:
      <<: *settings
      MILLRACE_CLUSTER_BROKER_ID: 2
      MILLRACE_TLS_CERTIFICATE: /etc/millrace/tls/2/broker.pem
      MILLRACE_TLS_KEY: /etc/millrace/tls/2/broker.key
      MILLRACE_LISTEN_ADVERTISED_HOST: broker-2
      MILLRACE_CLUSTER_ADVERTISED_HOST: broker-2
      MILLRACE_KAFKA_OUTSIDE_ADVERTISED_PORT: 9192
    ports: ["127.0.0.1:7170:7070", "127.0.0.1:7171:7071", "127.0.0.1:9192:9093", "127.0.0.1:5772:5672", "127.0.0.1:15772:15672"]
    volumes: ["broker-2:/var/lib/millrace", "certificates:/etc/millrace/tls:ro"]
  broker-3:
    <<: *broker
    environment:
      <<: *settings
      MILLRACE_CLUSTER_BROKER_ID: 3
      MILLRACE_TLS_CERTIFICATE: /etc/millrace/tls/3/broker.pem
      MILLRACE_TLS_KEY: /etc/millrace/tls/3/broker.key
      MILLRACE_LISTEN_ADVERTISED_HOST: broker-3
      MILLRACE_CLUSTER_ADVERTISED_HOST: broker-3
      MILLRACE_KAFKA_OUTSIDE_ADVERTISED_PORT: 9292
    ports: ["127.0.0.1:7270:7070", "127.0.0.1:7271:7071", "127.0.0.1:9292:9093", "127.0.0.1:5872:5672", "127.0.0.1:15872:15672"]
    volumes: ["broker-3:/var/lib/millrace", "certificates:/etc/millrace/tls:ro"]

volumes:
  certificates:
  broker-1:
  broker-2:
  broker-3:
