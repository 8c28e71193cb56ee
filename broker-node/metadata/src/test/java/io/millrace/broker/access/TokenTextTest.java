package io.millrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.SecureRandom;
import java.util.Objects;
import org.junit.jupiter.api.Test;

final class TokenTextTest {
    @Test
    void readsItsOwnText() {
        TokenText token = TokenText.create(new SecureRandom());
        TokenText read = Objects.requireNonNull(TokenText.parse(token.reveal()));
        assertThat(read.id()).isEqualTo(token.id());
        assertThat(read.hash()).isEqualTo(token.hash());
        assertThat(token.toString()).isEqualTo("mlr_" + token.id() + "***");
    }

    @Test
    void refusesOtherTexts() {
        String text = TokenText.create(new SecureRandom()).reveal();
        for (String other : new String[] {
            "", "mlr_", text.substring(1), text + "0", text.substring(0, text.length() - 1) + "g", "eyJhbGciOiJub25lIn0"
        }) {
            assertThat(TokenText.parse(other)).as(other).isNull();
        }
    }
}
