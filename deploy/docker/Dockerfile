# The image of a broker, from the archive that deploy/release.sh has built:
#
#   docker build -t millrace -f deploy/docker/Dockerfile deploy/target/release
#   docker run --detach --name millrace -p 127.0.0.1:7070:7070 -p 127.0.0.1:7071:7071 -p 127.0.0.1:9092:9092 -p 127.0.0.1:5672:5672 -v millrace:/var/lib/millrace millrace
#   curl -fs -o /dev/null --retry 60 --retry-delay 1 --retry-all-errors http://localhost:7071/readyz
#   docker exec -it millrace millrace user create ann --admin
#
# A new broker is secured: clients use TLS and log in. Its log tells how. With -e MILLRACE_SECURITY=off it is open, for tests and CI;
# -e MILLRACE_HTTP_CONSOLE_HOSTS=localhost then opens its console too.
FROM debian:12-slim AS unpacked
COPY millrace-*-linux-*.tar.gz /tmp/
RUN mkdir /opt/millrace \
    && tar -xzf /tmp/millrace-*.tar.gz -C /opt/millrace --strip-components=1 \
    && /opt/millrace/millrace prepare

FROM debian:12-slim
RUN groupadd --system --gid 7070 millrace \
    && useradd --system --uid 7070 --gid millrace --home-dir /var/lib/millrace --no-create-home --shell /usr/sbin/nologin millrace \
    && install -d -o millrace -g millrace -m 750 /var/lib/millrace /etc/millrace/tls \
    && ln -s /opt/millrace/millrace /usr/local/bin/millrace
COPY --from=unpacked /opt/millrace /opt/millrace
USER 7070:7070

# Settings are environment variables: docs/reference/configuration.md. In a container every address is its own; the network of the host decides who reaches it.
# Clients on the host reach the published port at localhost. For clients in other containers or on other machines set
# MILLRACE_LISTEN_ADVERTISED_HOST to a name of this broker that they can resolve.
# Port 9092 is for clients of Kafka, and 5672 for those of RabbitMQ; -1 closes either.
# The locale is for names and text of other programs too, as with `docker exec`.
ENV LANG=C.UTF-8 \
    MILLRACE_DATA_DIRECTORY=/var/lib/millrace \
    MILLRACE_LISTEN_HOST=0.0.0.0 \
    MILLRACE_LISTEN_ADVERTISED_HOST=localhost \
    MILLRACE_KAFKA_PORT=9092 \
    MILLRACE_AMQP_HOST=0.0.0.0 \
    MILLRACE_AMQP_PORT=5672
VOLUME /var/lib/millrace
EXPOSE 7070 7071 7072 7073 7074 9092 5672
HEALTHCHECK --interval=10s --timeout=3s --start-period=5m \
    CMD ["bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/7071 && printf 'GET /livez HTTP/1.0\\r\\n\\r\\n' >&3 && grep -q live <&3"]
ENTRYPOINT ["millrace"]
CMD ["broker"]
