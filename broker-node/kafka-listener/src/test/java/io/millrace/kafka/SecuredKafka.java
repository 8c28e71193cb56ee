package io.millrace.kafka;

import io.millrace.broker.access.TokenText;
import io.millrace.client.Access;
import io.millrace.client.Access.Rule;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.Namespaces;
import io.millrace.client.TlsConfig;
import io.millrace.tls.Authority;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Stream;

/** A broker with {@code security: on} that listens for Kafka's clients, and its administrator. */
final class SecuredKafka implements AutoCloseable {
    static final String PASSWORD = "correct horse battery";

    private static final Duration DAY = Duration.ofDays(1);

    final KafkaBroker broker;

    /** Manages users and rules, as the administrator of the broker's machine. */
    final Access access;

    final Namespaces namespaces;

    private final Path authorities;
    private final Authority authority;
    private final MillraceClient client;

    SecuredKafka(Path directory, String... settings) throws Exception {
        authority = Authority.create(Instant.now(), DAY, new SecureRandom());
        Path users = directory.resolve("users.pem");
        Path data = directory.resolve("data");
        Files.writeString(users, Pem.text(authority.identity().certificate()));
        broker = KafkaBroker.start(
                data,
                Stream.concat(Stream.of(settings), Stream.of("security=on", "tls.client-authorities=" + users))
                        .toArray(String[]::new));
        authorities = data.resolve("tls/ca.pem");
        Properties token = new Properties();
        try (var reader = Files.newBufferedReader(data.resolve("admin.token"))) {
            token.load(reader);
        }
        client = Millrace.connect(ClientConfig.builder()
                .bootstrap("127.0.0.1:" + broker.grpcPort())
                .tls(TlsConfig.of(authorities))
                .token(token.getProperty("token"))
                .build());
        access = client.access();
        namespaces = client.namespaces();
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

    /** Returns the settings of a Kafka client that uses TLS. */
    Map<String, Object> client(String mechanism, String user, String password) {
        Map<String, Object> config = plainClient(mechanism, user, password);
        config.put("security.protocol", "SASL_SSL");
        config.put("ssl.truststore.type", "PEM");
        config.put("ssl.truststore.location", authorities.toString());
        return config;
    }

    /** Returns the settings of a Kafka client that shows a certificate, and uses no SASL. */
    Map<String, Object> client(Identity certificate) throws Exception {
        Map<String, Object> config = new HashMap<>(broker.clientConfig());
        config.put("security.protocol", "SSL");
        config.put("ssl.truststore.type", "PEM");
        config.put("ssl.truststore.location", authorities.toString());
        config.put("ssl.keystore.type", "PEM");
        config.put("ssl.keystore.certificate.chain", Pem.text(certificate.certificate()));
        config.put("ssl.keystore.key", Pem.text(certificate.key()));
        return config;
    }

    /** Returns the settings of a Kafka client that uses no TLS. */
    Map<String, Object> plainClient(String mechanism, String user, String password) {
        Map<String, Object> config = new HashMap<>(broker.clientConfig());
        String module = switch (mechanism) {
            case "PLAIN" -> "plain.PlainLoginModule";
            case "OAUTHBEARER" -> "oauthbearer.OAuthBearerLoginModule";
            default -> "scram.ScramLoginModule";
        };
        config.put("security.protocol", "SASL_PLAINTEXT");
        config.put("sasl.mechanism", mechanism);
        config.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security." + module + " required username=\"" + user + "\" password=\""
                        + password + "\";");
        return config;
    }

    @Override
    public void close() {
        client.close();
        broker.close();
    }
}
