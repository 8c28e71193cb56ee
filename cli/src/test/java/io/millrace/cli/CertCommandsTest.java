package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the part of the certificate commands that needs no broker. */
final class CertCommandsTest {
    @TempDir
    Path directory;

    @BeforeEach
    void createCertificates() {
        run(0, "create --brokers 1=a,2=b --out DIR");
    }

    @Test
    void renewsTheBrokersCertificatesUnderTheSameCa() throws Exception {
        List<X509Certificate> ca = certificates("ca.pem");

        assertThat(run(0, "renew --days 30 --out DIR")).contains("host of broker 1", "host of broker 2");

        X509Certificate renewed = certificates("2/broker.pem").get(0);
        renewed.verify(ca.get(0).getPublicKey());
        assertThat(Duration.between(
                        renewed.getNotBefore().toInstant(),
                        renewed.getNotAfter().toInstant()))
                .hasDays(30);
        assertThat(certificates("ca.pem")).isEqualTo(ca);
    }

    @Test
    void saysToInstallANewCaFirst() throws Exception {
        assertThat(run(0, "renew --authority --kubernetes millrace-tls --out DIR"))
                .containsSubsequence("first copy", "ca.pem", "kubectl apply", "millrace-tls.yaml");

        assertThat(certificates("ca.pem")).hasSize(2);
        assertThat(directory.resolve("millrace-tls.yaml")).isNotEmptyFile();
    }

    @Test
    void issuesAUsersCertificate() throws Exception {
        run(0, "user billing --out DIR");

        X509Certificate user = certificates("users/billing/user.pem").get(0);
        user.verify(certificates("users/billing/ca.pem").get(0).getPublicKey());
        assertThat(user.getSubjectX500Principal().getName()).isEqualTo("CN=billing");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            renew --days 0 --out DIR                  | between 1 and 3650
            renew --days 3651 --out DIR               | between 1 and 3650
            renew --kubernetes My_Secret --out DIR    | valid Secret name
            user ../1 --out DIR                       | not a valid user name
            revoke                                    | either --user or --broker
            revoke --user billing --broker 1          | either --user or --broker
            revoke --broker 1                         | new certificate of broker 1
            revoke --broker 1 --keep DIR/2/broker.pem | new certificate of broker 1
            revoke --broker 1 --keep DIR/1/broker.key | not a PEM certificate
            """)
    void refusesInvalidOptions(String command, String message) throws Exception {
        List<X509Certificate> before = certificates("1/broker.pem");

        assertThat(run(2, command)).contains(message);

        assertThat(certificates("1/broker.pem")).isEqualTo(before);
    }

    /** Runs a subcommand, and returns its standard error. The invalid address prevents any connection. */
    private String run(int exitCode, String command) {
        FakeTerminal fake = new FakeTerminal();
        String[] arguments = Stream.of(("cert " + command).split(" "))
                .map(word -> word.replace("DIR", directory.toString()))
                .toArray(String[]::new);
        assertThat(Main.run(fake.with("", Map.of("MILLRACE_BOOTSTRAP", "127.0.0.1:none"), false), arguments))
                .as(fake.err())
                .isEqualTo(exitCode);
        return fake.err();
    }

    private List<X509Certificate> certificates(String file) throws IOException, GeneralSecurityException {
        return Pem.certificates(Files.readAllBytes(directory.resolve(file)));
    }
}
