package io.millrace.kafka.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.millrace.broker.access.ScramProof;
import io.millrace.broker.access.ScramVerifier;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The exchange of messages that RFC 7677 has as its example, and variations of it. */
final class ScramExchangeTest {
    private static final String NONCE = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private static final String BOTH = "r=rOprNGfwEbeRWgbNEkqO" + NONCE;
    private static final String PROOF = ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
    private static final ScramVerifier PENCIL = ScramVerifier.of(
            ScramVerifier.Mechanism.SCRAM_SHA_256,
            "pencil",
            Base64.getDecoder().decode("W22ZaJ0SNY7soEsUEjb6gQ=="),
            4_096);

    private static ScramExchange begun(String first) {
        ScramExchange exchange = ScramExchange.begin(first.getBytes(UTF_8));
        assertThat(new String(exchange.challenge(PENCIL, NONCE), UTF_8))
                .isEqualTo(BOTH + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
        return exchange;
    }

    @Test
    void agreesWithTheStandard() {
        ScramExchange exchange = begun("n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
        assertThat(exchange.user()).isEqualTo("user");
        ScramExchange.Proof proof = exchange.proof(("c=biws," + BOTH + PROOF).getBytes(UTF_8));
        assertThat(ScramProof.isRight(PENCIL, proof.value(), proof.messages())).isTrue();
        assertThat(new String(exchange.end(proof), UTF_8)).isEqualTo("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
        proof.value()[0]++;
        assertThat(ScramProof.isRight(PENCIL, proof.value(), proof.messages())).isFalse();
        assertThat(ScramProof.isRight(PENCIL, new byte[0], proof.messages())).isFalse();
    }

    @Test
    void takesTheNonceOfOlderVersionsOfLibrdkafka() {
        ScramExchange exchange = begun("n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
        String last = "c=biws,r=rOprNGfwEbeRWgbNEkqO" + BOTH.substring(2);
        assertThat(exchange.proof((last + PROOF).getBytes(UTF_8)).messages()).endsWith("," + last);
    }

    /** A client that supports channel bindings must not be made to believe that the server has none. */
    @Test
    void theLastMessageRepeatsTheHeaderOfTheFirst() {
        ScramExchange exchange = begun("y,,n=user,r=rOprNGfwEbeRWgbNEkqO");
        String header = Base64.getEncoder().encodeToString("y,,".getBytes(UTF_8));
        assertThat(exchange.proof(("c=" + header + "," + BOTH + PROOF).getBytes(UTF_8))
                        .messages())
                .endsWith("c=" + header + "," + BOTH);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> exchange.proof(("c=biws," + BOTH + PROOF).getBytes(UTF_8)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "n",
                "n,,",
                "n,,n=user",
                "n,,r=abc,n=user",
                "n,,n=,r=abc",
                "n,,n=user,r=",
                "n,,m=ext,n=user,r=abc",
                "n,,n=us=er,r=abc",
                "n,a=admin,n=user,r=abc",
                "p=tls-unique,,n=user,r=abc",
                "x,,n=user,r=abc"
            })
    void refusesWhatIsNoFirstMessage(String message) {
        assertThatIllegalArgumentException().isThrownBy(() -> ScramExchange.begin(message.getBytes(UTF_8)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "c=biws", "c=biws,r=other,p=AAAA", "c=%%%%,r=other,p=AAAA", ",p=AAAA", "p=AAAA,,"})
    void refusesWhatIsNoLastMessage(String message) {
        ScramExchange exchange = begun("n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
        assertThatIllegalArgumentException().isThrownBy(() -> exchange.proof(message.getBytes(UTF_8)));
    }

    @Test
    void namesMayHaveCommasAndEqualsSigns() {
        assertThat(ScramExchange.begin("n,,n=a=3Db=2Cc,r=abc".getBytes(UTF_8)).user())
                .isEqualTo("a=b,c");
        assertThat(ScramExchange.begin("n,a=ann,n=ann,r=abc,ext=1".getBytes(UTF_8))
                        .user())
                .isEqualTo("ann");
    }
}
