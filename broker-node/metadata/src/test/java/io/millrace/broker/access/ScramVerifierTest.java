package io.millrace.broker.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Base64;
import java.util.List;
import java.util.Set;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

final class ScramVerifierTest {
    /** The example of RFC 7677. */
    @Test
    void agreesWithTheStandard() throws Exception {
        byte[] salt = Base64.getDecoder().decode("W22ZaJ0SNY7soEsUEjb6gQ==");
        ScramVerifier verifier = ScramVerifier.of(ScramVerifier.Mechanism.SCRAM_SHA_256, "pencil", salt, 4_096);
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(verifier.serverKey().reveal(), "HmacSHA256"));
        byte[] signature =
                mac.doFinal(("n=user,r=rOprNGfwEbeRWgbNEkqO,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
                                + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096,c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0")
                        .getBytes(UTF_8));
        assertThat(Base64.getEncoder().encodeToString(signature))
                .isEqualTo("6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
    }

    @Test
    void acceptsOnlyThePassword() {
        for (ScramVerifier.Mechanism mechanism : ScramVerifier.Mechanism.values()) {
            ScramVerifier verifier = ScramVerifier.of(mechanism, "correct horse", new byte[16], 4_096);
            assertThat(verifier.accepts("correct horse")).isTrue();
            assertThat(verifier.accepts("correct hors")).isFalse();
            assertThat(verifier.accepts("")).isFalse();
        }
    }

    @Test
    void showsNoSecret() {
        ScramVerifier verifier =
                ScramVerifier.of(ScramVerifier.Mechanism.SCRAM_SHA_256, "correct horse", new byte[16], 4_096);
        User user = new User("ann", User.Method.PASSWORD, Set.of(), false, List.of(verifier));
        assertThat(user.toString()).contains("verifiers=[SCRAM-SHA-256],");
        assertThat(verifier.storedKey()).hasToString("***");
    }
}
