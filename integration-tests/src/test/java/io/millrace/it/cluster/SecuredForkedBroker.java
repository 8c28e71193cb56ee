package io.millrace.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.TlsConfig;
import io.millrace.client.admin.Access;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A secured broker with all three listeners in a process of its own, and its administrator. Used by one test thread. */
public final class SecuredForkedBroker implements AutoCloseable {
    private final Path directory;
    private final ForkedBroker broker;
    private final MillraceClient admin;
    private final Login administrator;

    /** A user with the file of a token, or with the folder of a certificate. */
    public record Login(String user, Access.Method method, Path path) {
        public boolean isCertificate() {
            return method == Access.Method.CERTIFICATE;
        }

        public String certificate() {
            return path.resolve("user.pem").toString();
        }

        public String key() {
            return path.resolve("user.key").toString();
        }

        public String token() throws IOException {
            return Files.readString(path);
        }
    }

    public SecuredForkedBroker(Path directory) throws IOException {
        this(directory, ForkedBroker.in(directory));
    }

    /** @param builder of a broker in the same directory */
    public SecuredForkedBroker(Path directory, ForkedBroker.Builder builder) throws IOException {
        this.directory = directory;
        run(List.of(
                "cert",
                "create",
                "--brokers",
                "1=localhost",
                "--out",
                certificates().toString()));
        Files.move(
                certificates().resolve("1"),
                Files.createDirectory(directory.resolve("data")).resolve("tls"));
        broker = builder.with(
                        "--set=security=on",
                        "--set=tls.client-authorities=tls/ca.pem",
                        "--set=kafka.port=0",
                        "--set=amqp.port=0")
                .start();
        try {
            Properties first = new Properties();
            try (Reader file = Files.newBufferedReader(broker.data().resolve("admin.token"))) {
                first.load(file);
            }
            admin = Millrace.connect(config().token(first.getProperty("token")).build());
            var _ = admin.access().createUser("ann", null, List.of(), true);
            administrator = issueToken("ann", Duration.ofDays(1));
        } catch (IOException | RuntimeException e) {
            broker.close();
            throw e;
        }
    }

    private Path certificates() {
        return directory.resolve("certs");
    }

    public String authorities() {
        return certificates().resolve("ca.pem").toString();
    }

    public ForkedBroker process() {
        return broker;
    }

    public String bootstrap() {
        return broker.bootstrap();
    }

    public String kafkaServers() throws IOException {
        return "127.0.0.1:" + loggedPort("Kafka clients connect to");
    }

    public String amqpPort() throws IOException {
        return loggedPort("Listening for AMQP clients on");
    }

    private String loggedPort(String text) throws IOException {
        Matcher line = Pattern.compile("(?m)" + text + " .*:([0-9]+)$").matcher(Files.readString(broker.log()));
        assertThat(line.find()).as("the log has '%s'", text).isTrue();
        return line.group(1);
    }

    public MillraceClient admin() {
        return admin;
    }

    public Login administrator() {
        return administrator;
    }

    /** Creates a user without rules. Its token or certificate is valid for a day or more. */
    public Login user(String name, Access.Method method) throws IOException {
        var _ = admin.access().createUser(name, method, null, List.of(), false);
        if (method != Access.Method.CERTIFICATE) {
            return issueToken(name, Duration.ofDays(1));
        }
        run(List.of("cert", "user", name, "--out", certificates().toString()));
        return new Login(name, method, certificates().resolve("users").resolve(name));
    }

    /** Replaces the file of a user's token with one that has a new token. */
    public Login issueToken(String user, Duration lifetime) throws IOException {
        String token = admin.access().createToken(user, "test", lifetime).token();
        Path next = Files.writeString(directory.resolve("next.token"), token);
        Path file = Files.move(next, directory.resolve(user + ".token"), StandardCopyOption.ATOMIC_MOVE);
        return new Login(user, Access.Method.PASSWORD, file);
    }

    private ClientConfig.Builder config() {
        return ClientConfig.builder().bootstrap(bootstrap()).tls(TlsConfig.of(Path.of(authorities())));
    }

    public MillraceClient connect(Login login) {
        ClientConfig.Builder config = login.isCertificate()
                ? config().tls(TlsConfig.of(Path.of(authorities()))
                        .withCertificate(Path.of(login.certificate()), Path.of(login.key())))
                : config().tokenFile(login.path());
        return Millrace.connect(config.build());
    }

    /** Returns a command line with the options that connect it to this broker. */
    public List<String> command(Login login, String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--bootstrap", bootstrap(), "--ca", authorities()));
        all.addAll(
                login.isCertificate()
                        ? List.of("--cert", login.certificate(), "--cert-key", login.key())
                        : List.of("--token-file", login.path().toString()));
        return all;
    }

    /** Runs the command line in this process. The command must succeed. */
    public void run(List<String> arguments) {
        CliTool.Run run = CliTool.in(directory, "").run(arguments.toArray(String[]::new));
        assertThat(run.exitCode()).as(run.err()).isZero();
    }

    @Override
    public void close() {
        try (broker) {
            admin.close();
        }
    }
}
