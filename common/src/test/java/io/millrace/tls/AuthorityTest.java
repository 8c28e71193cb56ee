package io.millrace.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AuthorityTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final Duration YEAR = Duration.ofDays(365);

    private final SecureRandom random = new SecureRandom();
    private final Authority authority;

    AuthorityTest() throws GeneralSecurityException {
        authority = Authority.create(NOW, YEAR, random);
    }

    @Test
    void issuesCertificatesThatNameTheBrokerAndItsHosts() throws GeneralSecurityException {
        Identity broker = authority.broker(2, List.of("m2.example.org", "10.0.0.2", "::1"), NOW, YEAR, random);
        broker.certificate().verify(authority.identity().certificate().getPublicKey());
        assertThat(BrokerUri.broker(broker.certificate())).isEqualTo(2);
        assertThat(broker.certificate().getSubjectAlternativeNames())
                .extracting(name -> (Object) name.get(1))
                .containsExactly("millrace:broker:2", "m2.example.org", "10.0.0.2", "0:0:0:0:0:0:0:1");
    }

    @Test
    void endsCertificatesWithTheirAuthority() throws GeneralSecurityException {
        Identity broker = authority.broker(2, List.of("a"), NOW.plus(300, ChronoUnit.DAYS), YEAR, random);
        assertThat(broker.certificate().getNotAfter())
                .isEqualTo(authority.identity().certificate().getNotAfter());
    }

    @Test
    void aUsersCertificateNamesNoBroker() throws GeneralSecurityException {
        Identity user = authority.user("millrace:broker:2", NOW, YEAR, random);
        assertThat(BrokerUri.broker(user.certificate())).isEqualTo(BrokerUri.NONE);
    }

    @Test
    void readsWhatItWrites() throws GeneralSecurityException {
        Identity broker = authority.broker(1, List.of("a"), NOW, YEAR, random);
        assertThat(Identity.read(bytes(Pem.text(broker.certificate())), bytes(Pem.text(broker.key()))))
                .isEqualTo(broker);
    }

    @Test
    void refusesTheKeyOfAnotherCertificate() throws GeneralSecurityException {
        Identity broker = authority.broker(1, List.of("a"), NOW, YEAR, random);
        byte[] certificate = bytes(Pem.text(broker.certificate()));
        byte[] key = bytes(Pem.text(authority.identity().key()));
        assertThatExceptionOfType(GeneralSecurityException.class)
                .isThrownBy(() -> Identity.read(certificate, key))
                .withMessageContaining("does not match the certificate");
    }

    @Test
    void saysHowToConvertAKeyOfAnotherForm() {
        assertThatExceptionOfType(GeneralSecurityException.class)
                .isThrownBy(() -> Pem.key(
                        bytes("-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n")))
                .withMessageContaining("openssl pkcs8");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
