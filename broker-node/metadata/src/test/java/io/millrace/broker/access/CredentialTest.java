package io.millrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CredentialTest {
    private static final long END = 1_000;

    private static final Credential TOKEN = new Credential.OfToken("7", END);

    private static AccessImage withToken() {
        Token token = new Token("7", "ann", "", false, 0, END, new Secret(new byte[32]), "");
        return AccessImage.EMPTY.withTokens(Map.of("7", token));
    }

    @Test
    void aTokenThatExpiresIsNotRevoked() {
        assertThat(TOKEN.isValid("ann", withToken(), END - 1)).isTrue();
        assertThat(TOKEN.isRevoked("ann", withToken(), END - 1)).isFalse();
        assertThat(TOKEN.isValid("ann", withToken(), END)).isFalse();
        assertThat(TOKEN.isRevoked("ann", withToken(), END)).isFalse();
        assertThat(TOKEN.isRevoked("ann", AccessImage.EMPTY, END))
                .as("expired, and removed after that")
                .isFalse();
    }

    @Test
    void aTokenThatIsRemovedBeforeItExpiresIsRevoked() {
        assertThat(TOKEN.isRevoked("ann", AccessImage.EMPTY, END - 1)).isTrue();
    }

    @Test
    void aPasswordIsRevokedWithItsUser() {
        Credential password = new Credential.OfPassword(List.of());
        User ann = new User("ann", User.Method.PASSWORD, Set.of(), false, List.of());
        assertThat(password.isRevoked("ann", AccessImage.EMPTY.withUser(ann), 0))
                .isFalse();
        assertThat(password.isRevoked("ann", AccessImage.EMPTY, 0)).isTrue();
    }
}
