# Adds the REST API of the schema registry to the cluster of compose.yaml:
#
#   docker compose -f deploy/docker/compose.yaml -f deploy/docker/schema-registry.yaml up --build --wait
x-registry: &settings
  MILLRACE_SCHEMA_REGISTRY_PORT: "8081"
  # When security is off, the registry answers only under these names.
  MILLRACE_SCHEMA_REGISTRY_ALLOWED_HOSTS: localhost,broker-1,broker-2,broker-3

services:
  broker-1:
    environment: *settings
    ports: ["127.0.0.1:8081:8081"]
  broker-2:
    environment: *settings
    ports: ["127.0.0.1:8181:8081"]
  broker-3:
    environment: *settings
    ports: ["127.0.0.1:8281:8081"]
