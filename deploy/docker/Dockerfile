# Broker image, built from the archive that deploy/release.sh creates:
#
#   docker build -t millrace -f deploy/docker/Dockerfile deploy/target/release
#   docker run --detach --name millrace -p 127.0.0.1:7070:7070 -p 127.0.0.1:7071:7071 -p 127.0.0.1:9092:9092 -p 127.0.0.1:5672:5672 -v millrace:/var/lib/millrace millrace
#   curl -fs -o /dev/null --retry 60 --retry-delay 1 --retry-all-errors http://localhost:7071/readyz
#   docker exec -it millrace millrace user create ann --admin
#
# A new broker requires TLS and authentication; its log explains how to connect. For tests and CI, disable security with
# -e MILLRACE_SECURITY=off, and add -e MILLRACE_HTTP_CONSOLE_HOSTS=localhost to use the console.
# See docs/operate/containers.md.
FROM debian:12-slim AS unpacked
COPY millrace-*-linux-*.tar.gz /tmp/
RUN mkdir /opt/millrace \
    && tar -xzf /tmp/millrace-*.tar.gz -C /opt/millrace --strip-components=1 \
    && /opt/millrace/millrace prepare

FROM debian:12-slim
# New volumes inherit the mode of these directories, which lets the container run with any user ID. The broker restricts
# its data and keys to their owner.
RUN groupadd --system --gid 7070 millrace \
    && useradd --system --uid 7070 --gid millrace --home-dir /var/lib/millrace --no-create-home --shell /usr/sbin/nologin millrace \
    && install -d -o millrace -g millrace -m 1777 /var/lib/millrace /etc/millrace/tls \
    && ln -s /opt/millrace/millrace /usr/local/bin/millrace
COPY --from=unpacked /opt/millrace /opt/millrace
USER 7070:7070

# Configure the broker with environment variables (docs/reference/configuration.md). It listens on all container
# addresses, so the host's network configuration controls access.
# Clients on the host connect to the published port on localhost. For clients in other containers or on other machines, set
# MILLRACE_LISTEN_ADVERTISED_HOST to a host name that they can resolve.
# Port 9092 is the Kafka listener and 5672 the AMQP listener, unless they are in use. Set a port to -1 to disable its listener.
# Port 15672 is the management HTTP API. A secured broker opens it with MILLRACE_AMQP_MANAGEMENT_PORT=15672.
# Port 8081 is the REST API of the schema registry. Open it with MILLRACE_SCHEMA_REGISTRY_PORT=8081.
# LANG also applies to commands that you run with `docker exec`.
ENV LANG=C.UTF-8 \
    MILLRACE_DATA_DIRECTORY=/var/lib/millrace \
    MILLRACE_LISTEN_HOST=0.0.0.0 \
    MILLRACE_LISTEN_ADVERTISED_HOST=localhost \
    MILLRACE_KAFKA_PORT=if-free \
    MILLRACE_SCHEMA_REGISTRY_HOST=0.0.0.0 \
    MILLRACE_AMQP_HOST=0.0.0.0 \
    MILLRACE_AMQP_PORT=if-free
VOLUME /var/lib/millrace
EXPOSE 7070 7071 7072 7073 7074 9092 5672 15672 8081
HEALTHCHECK --interval=10s --timeout=3s --start-period=5m \
    CMD ["bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/7071 && printf 'GET /livez HTTP/1.0\\r\\n\\r\\n' >&3 && grep -q live <&3"]
# As process 1, the launcher forwards signals and reaps orphans.
ENTRYPOINT ["millrace"]
CMD ["broker"]
