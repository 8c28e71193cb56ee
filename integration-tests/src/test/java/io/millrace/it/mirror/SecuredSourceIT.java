package io.millrace.it.mirror;

import static io.millrace.it.mirror.KafkaClients.get;
import static io.millrace.it.mirror.Migration.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.client.PartitionDescription;
import io.millrace.client.admin.Access;
import io.millrace.error.ErrorCode;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.SecuredForkedBroker;
import io.millrace.testing.ApacheKafka;
import io.millrace.testing.ByteSearch;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A secured broker copies from a Kafka that requires TLS and a login. Every password begins with {@value #SECRET}. */
@Nightly
@Timeout(600)
final class SecuredSourceIT {
    private static final String SECRET = "opensesame";
    private static final String USER = "mirror";
    private static final String PLAIN = "PLAIN";
    private static final String SCRAM = "SCRAM-SHA-512";

    @TempDir
    Path directory;

    private final StringBuilder responses = new StringBuilder();

    @Test
    void passwordsWorkAndStayInTheirFiles() throws IOException {
        Path home = Files.createDirectory(directory.resolve("millrace"));
        Map<String, String> settings = Map.of(
                "MILLRACE_MIRROR_SOURCES",
                Files.createDirectory(directory.resolve("sources")).toString(),
                "MILLRACE_OBJECT_STORE_URL",
                Files.createDirectory(home.resolve("store")).toString());
        try (ApacheKafka kafka = startKafka();
                KafkaClients source = new KafkaClients(kafka.bootstrap());
                var broker = new SecuredForkedBroker(home, ForkedBroker.in(home).environment(settings))) {
            setScramPassword(source, SECRET + "First");
            for (String name : List.of("plain", "scram")) {
                source.createTopic(name, 1);
                writeSource(kafka, name, name.equals("plain") ? PLAIN : SCRAM, SECRET + "First");
                assertThat(create(broker, broker.administrator(), name, name).exitCode())
                        .as("%s", responses)
                        .isZero();
                assertCopies(source, broker, name);
            }

            setScramPassword(source, SECRET + "Second");
            followPassword(kafka, source, broker, SCRAM, "scram", "plain");
            kafka.stop(1);
            kafka.setPlainPassword(USER, SECRET + "Second");
            kafka.restart(1);
            followPassword(kafka, source, broker, PLAIN, "plain", "scram");
            refuseBadLinks(kafka, broker);

            for (String command : List.of("mirror list", "mirror describe scram", "doctor", "cluster broker 1")) {
                run(broker, broker.administrator(), command);
            }
            broker.run(broker.command(broker.administrator(), "backup", "create"));
            broker.process().stop();
            assertThat(responses).doesNotContain(SECRET);
            assertThat(ByteSearch.filesWith(home, SECRET)).isEmpty();
            assertThat(ByteSearch.filesWith(home.resolve("store"), "key-0")).isNotEmpty();
        }
    }

    private ApacheKafka startKafka() throws IOException {
        Path tls = directory.resolve("tls");
        new TestCertificates().broker(tls, 1);
        Path pem = Files.writeString(
                tls.resolve("kafka.pem"),
                Files.readString(tls.resolve("broker.key")) + Files.readString(tls.resolve("broker.pem")));
        return ApacheKafka.in(directory.resolve("kafka"))
                .secured(pem, USER, SECRET + "First")
                .with("listener.name.sasl_ssl.scram-sha-512.connections.max.reauth.ms=3000")
                .start();
    }

    /** Kafka has changed the password of one link, and the other link continues. */
    private void followPassword(
            ApacheKafka kafka,
            KafkaClients source,
            SecuredForkedBroker broker,
            String mechanism,
            String link,
            String other)
            throws IOException {
        Supplier<String> problem =
                () -> broker.admin().admin().mirrors().describe(link).problem();
        String refusal = eventually("the refused login").until(problem::get, text -> text.contains("login"));
        responses.append(refusal);
        assertCopies(source, broker, other);

        writeSource(kafka, link, mechanism, SECRET + "Second");
        assertCopies(source, broker, link);
        eventually("the end of the problem").until(problem::get, String::isEmpty);
    }

    private void refuseBadLinks(ApacheKafka kafka, SecuredForkedBroker broker) throws IOException {
        SecuredForkedBroker.Login administrator = broker.administrator();
        writeSource(kafka, "wrong", PLAIN, SECRET + "Wrong");
        assertRefused("a wrong password", create(broker, administrator, "bad", "wrong"), "login");

        // Kafka's parser quotes the text that it does not expect.
        writeSource(kafka, "malformed", PLAIN, "a\" " + SECRET + "Stray \"b");
        assertRefused("a malformed file", create(broker, administrator, "bad", "malformed"), "malformed.properties");

        writeSource(kafka, "../x", PLAIN, SECRET + "Second");
        assertRefused("--source ../x", create(broker, administrator, "bad", "../x"), "name");

        SecuredForkedBroker.Login user = broker.user("bob", Access.Method.PASSWORD);
        assertRefused("another user", create(broker, user, "bad", "plain"), "Only administrators");
        assertThat(broker.admin().admin().mirrors().list()).hasSize(2);
    }

    private static void assertRefused(String cause, CliTool.Run run, String words) {
        assertThat(run.exitCode()).as(cause).isNotZero();
        assertThat(run.err()).contains(words);
    }

    private static void assertCopies(KafkaClients source, SecuredForkedBroker broker, String topic) {
        source.write(topic, 0, 100);
        eventually("the copy of " + topic)
                .ignoreExceptionsMatching(Failures.retriableOr(ErrorCode.UNKNOWN_TOPIC))
                .untilAsserted(() -> assertThat(
                                broker.admin().admin().describeTopic(topic).partitions())
                        .map(PartitionDescription::logEnd)
                        .isEqualTo(source.ends(topic)));
    }

    private CliTool.Run create(SecuredForkedBroker broker, SecuredForkedBroker.Login login, String link, String file) {
        return run(broker, login, "mirror create " + link + " --source " + file + " --topics " + link);
    }

    private CliTool.Run run(SecuredForkedBroker broker, SecuredForkedBroker.Login login, String command) {
        List<String> arguments = broker.command(login, command.split(" ", -1));
        CliTool.Run run = CliTool.in(directory, "").run(arguments.toArray(String[]::new));
        responses.append(run);
        return run;
    }

    private static void setScramPassword(KafkaClients source, String password) {
        var mechanism = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
        get(source.admin
                .alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(USER, mechanism, password)))
                .all());
    }

    private void writeSource(ApacheKafka kafka, String name, String mechanism, String password) throws IOException {
        String module = mechanism.equals(PLAIN) ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        Files.write(
                directory.resolve("sources/" + name + ".properties"),
                List.of(
                        "bootstrap.servers=" + kafka.securedBootstrap(),
                        "security.protocol=SASL_SSL",
                        "ssl.truststore.type=PEM",
                        "ssl.truststore.location=" + directory.resolve("tls/ca.pem"),
                        "sasl.mechanism=" + mechanism,
                        "sasl.jaas.config=org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";"
                                .formatted(module, USER, password)));
    }
}
