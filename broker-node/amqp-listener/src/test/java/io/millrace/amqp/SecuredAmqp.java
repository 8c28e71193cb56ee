package io.millrace.amqp;

import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultSaslConfig;
import io.millrace.broker.access.TokenText;
import io.millrace.client.Access;
import io.millrace.client.Access.Rule;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.TlsConfig;
import io.millrace.tls.Authority;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** A broker with {@code security: on} that listens for RabbitMQ's clients, and its administrator. */
final class SecuredAmqp implements AutoCloseable {
    static final String PASSWORD = "correct horse battery";

    private static final Duration DAY = Duration.ofDays(1);

    final AmqpBroker broker;

    /** Manages users and rules, as the administrator of the broker's machine. */
    final Access access;

    private final Path authorities;
    private final Authority authority;
    private final ClientConfig config;
    private final MillraceClient client;

    SecuredAmqp(Path directory, String... settings) throws Exception {
        authority = Authority.create(Instant.now(), DAY, new SecureRandom());
        Path users = directory.resolve("users.pem");
        Path data = directory.resolve("data");
        Files.writeString(users, Pem.text(authority.identity().certificate()));
        broker = AmqpBroker.start(
                data,
                Stream.concat(Stream.of(settings), Stream.of("security=on", "tls.client-authorities=" + users))
                        .toArray(String[]::new));
        authorities = data.resolve("tls/ca.pem");
        Properties token = new Properties();
        try (var reader = Files.newBufferedReader(data.resolve("admin.token"))) {
            token.load(reader);
        }
        config = ClientConfig.builder()
                .bootstrap("127.0.0.1:" + broker.grpcPort())
                .tls(TlsConfig.of(authorities))
                .token(token.getProperty("token"))
                .build();
        client = Millrace.connect(config);
        access = client.access();
    }

    /** Connects to the gRPC port with a token; empty: as the administrator. */
    MillraceClient connect(String namespace, String token) {
        ClientConfig.Builder builder = config.toBuilder().namespace(namespace);
        return Millrace.connect((token.isEmpty() ? builder : builder.token(token)).build());
    }

    /** Creates a user with {@link #PASSWORD}. */
    void user(String name, boolean isAdministrator) {
        var unused = access.createUser(name, PASSWORD, List.of(), isAdministrator);
    }

    /** Creates a user that logs in with certificates. */
    void certifiedUser(String name, boolean isAdministrator) {
        var unused = access.createUser(name, Access.Method.CERTIFICATE, null, List.of(), isAdministrator);
    }

    /** Returns a certificate of a user that is valid from one hour before this time, for a day. */
    Identity certificate(String user, Instant created) throws GeneralSecurityException {
        return authority.user(user, created, DAY, new SecureRandom());
    }

    String token(String user) {
        return access.createToken(user, "", DAY).token();
    }

    void revoke(String token) {
        access.revokeToken(Objects.requireNonNull(TokenText.parse(token)).id());
    }

    static Rule rule(String user, Access.Operation operation, Access.Kind kind, String name) {
        return new Rule(false, "user:" + user, "", kind, name, false, operation);
    }

    /** Returns what opens connections of a user, with or without TLS. */
    ConnectionFactory clients(String user, String password, boolean isEncrypted) throws Exception {
        ConnectionFactory factory = broker.clients();
        factory.setUsername(user);
        factory.setPassword(password);
        if (isEncrypted) {
            encrypt(factory, null);
        }
        return factory;
    }

    /**
     * Returns what opens connections by the mechanism EXTERNAL.
     *
     * @param certificate null: the client shows none
     */
    ConnectionFactory clients(@Nullable Identity certificate) throws Exception {
        ConnectionFactory factory = broker.clients();
        factory.setSaslConfig(DefaultSaslConfig.EXTERNAL);
        encrypt(factory, certificate);
        return factory;
    }

    private void encrypt(ConnectionFactory factory, @Nullable Identity certificate) throws Exception {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setCertificateEntry(
                "ca", Pem.certificates(Files.readAllBytes(authorities)).get(0));
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        if (certificate != null) {
            store.setKeyEntry("own", certificate.key(), new char[0], new Certificate[] {certificate.certificate()});
        }
        keys.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        factory.useSslProtocol(context);
        factory.enableHostnameVerification();
    }

    @Override
    public void close() {
        client.close();
        broker.close();
    }
}
