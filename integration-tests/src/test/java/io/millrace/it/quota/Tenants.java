package io.millrace.it.quota;

import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.Failures;
import io.millrace.client.ClientConfig;
import io.millrace.client.InvalidRequestException;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.TlsConfig;
import io.millrace.client.admin.Quotas;
import io.millrace.client.admin.Quotas.Entity;
import io.millrace.client.admin.Quotas.Kind;
import io.millrace.it.cluster.CliTool;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The administrator of a secured cluster, who creates tenants and limits them. Thread safe. */
public final class Tenants implements AutoCloseable {
    static final Duration DEADLINE = Duration.ofMinutes(2);
    public static final String TOPIC = "records";

    final MillraceClient admin;
    final Path authorities;

    private final Path directory;
    private final List<Ports> brokers;
    private final Path tokenFile;

    /** The administrator's clients that each ask one broker. */
    private final List<MillraceClient> views;

    record Ports(String grpc, int kafka, int amqp) {}

    /** @param firstData the data directory of the first broker */
    Tenants(Path directory, Path firstData, List<Ports> brokers) throws IOException {
        this.directory = directory;
        this.brokers = brokers;
        authorities = firstData.resolve("tls/ca.pem");
        Properties first = new Properties();
        first.load(new StringReader(Files.readString(firstData.resolve("admin.token"))));
        String token;
        try (MillraceClient local = connect(first.getProperty("token"), 0, true)) {
            await().atMost(DEADLINE)
                    .ignoreExceptionsMatching(Failures::isRetriable)
                    .until(local.access()::users, List::isEmpty);
            var _ = local.access().createUser("admin", null, List.of(), true);
            token = local.access().createToken("admin", "", Duration.ofDays(1)).token();
        }
        tokenFile = Files.writeString(directory.resolve("token"), token);
        admin = connect(token, 0, false);
        views = IntStream.range(0, brokers.size())
                .mapToObj(broker -> connect(token, broker, true))
                .toList();
        awaitEverywhere(quotas -> true);
    }

    private MillraceClient connect(String token, int broker, boolean forward) {
        return Millrace.connect(ClientConfig.builder()
                .bootstrap(brokers.get(broker % brokers.size()).grpc())
                .tls(TlsConfig.of(authorities))
                .token(token)
                .forward(forward)
                .build());
    }

    CliTool.Run run(String command) {
        Stream<String> login = Stream.of(
                "--ca=" + authorities,
                "--token-file=" + tokenFile,
                "--bootstrap=" + brokers.get(0).grpc());
        return CliTool.in(directory, "")
                .run(Stream.concat(Stream.of(command.split(" ", -1)), login).toArray(String[]::new));
    }

    /** Waits until the quotas of each broker satisfy a condition. */
    void awaitEverywhere(Predicate<List<Quotas.Status>> condition) {
        views.forEach(view -> await().atMost(DEADLINE)
                .pollDelay(Duration.ZERO)
                .ignoreException(InvalidRequestException.class)
                .until(view.admin().quotas()::list, condition));
    }

    String kafkaServers() {
        return brokers.stream().map(ports -> "127.0.0.1:" + ports.kafka()).collect(Collectors.joining(","));
    }

    private Properties kafka(String user, String token, String... settings) {
        Properties all = new Properties();
        all.setProperty("bootstrap.servers", kafkaServers());
        all.setProperty("security.protocol", "SASL_SSL");
        all.setProperty("ssl.truststore.type", "PEM");
        all.setProperty("ssl.truststore.location", authorities.toString());
        all.setProperty("sasl.mechanism", "PLAIN");
        all.setProperty(
                "sasl.jaas.config",
                PlainLoginModule.class.getName() + " required username=\"" + user + "\" password=\"" + token + "\";");
        Stream.of(settings).map(setting -> setting.split("=", 2)).forEach(pair -> all.setProperty(pair[0], pair[1]));
        return all;
    }

    /** Creates a namespace and a user with this name, and {@link #TOPIC}. */
    public Tenant create(String name, int partitions) {
        admin.namespaces().create(name);
        admin.access().createUser(name, null, List.of(), true);
        admin.access().setNamespace(name, name);
        Tenant tenant = new Tenant(
                name, admin.access().createToken(name, "", Duration.ofDays(1)).token(), partitions);
        tenant.limit(Entity.NAMESPACE, Kind.PARTITIONS, 1_000); // a broker that has this also has the user
        try (MillraceClient client = tenant.connect(0, true)) {
            client.admin().createTopicIfAbsent(NewTopic.of(TOPIC, partitions));
        }
        return tenant;
    }

    /** A namespace with one user, who is an administrator and so needs no rules. */
    public final class Tenant {
        final String name;
        final int partitions;
        final String token;

        private Tenant(String name, String token, int partitions) {
            this.name = name;
            this.token = token;
            this.partitions = partitions;
        }

        /** Sets a quota, and waits until all brokers have it. */
        public void limit(Entity entity, Kind kind, long limit) {
            admin.admin().quotas().set(entity, name, Map.of(kind, limit));
            awaitStatus(kind, status -> status.limit() == limit);
        }

        void awaitStatus(Kind kind, Predicate<Quotas.Status> condition) {
            awaitEverywhere(all ->
                    all.stream().anyMatch(one -> one.name().equals(name) && one.kind() == kind && condition.test(one)));
        }

        public void unlimit() {
            Stream.of(Entity.values())
                    .forEach(entity -> admin.admin().quotas().unset(entity, name, EnumSet.allOf(Kind.class)));
        }

        public MillraceClient connect(int broker, boolean forward) {
            return Tenants.this.connect(token, broker, forward);
        }

        Properties kafka(String... settings) {
            return Tenants.this.kafka(name, token, settings);
        }

        KafkaProducer<byte[], byte[]> kafkaProducer(String... settings) {
            return new KafkaProducer<>(kafka(settings), new ByteArraySerializer(), new ByteArraySerializer());
        }

        Connection amqp(int broker) throws Exception {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setHost("127.0.0.1");
            factory.setPort(brokers.get(broker % brokers.size()).amqp());
            factory.setUsername(name);
            factory.setPassword(token);
            factory.setVirtualHost(name);
            factory.setAutomaticRecoveryEnabled(false);
            factory.setHandshakeTimeout((int) DEADLINE.toMillis());
            factory.useSslProtocol(((JdkSslContext) SslContextBuilder.forClient()
                            .sslProvider(SslProvider.JDK)
                            .trustManager(authorities.toFile())
                            .build())
                    .context());
            return factory.newConnection();
        }
    }

    @Override
    public void close() {
        views.forEach(MillraceClient::close);
        admin.close();
    }
}
