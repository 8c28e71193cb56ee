package io.millrace.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;

final class UnsendableTokenTest {
    @Test
    void aTokenThatGrpcWouldLogIsNeverUsed() {
        Iterator<String> tokens =
                List.of("user: ada\ntoken: secret", "valid", "secr\u00e9t").iterator();
        Login login = new Login(tokens::next);

        assertThat(login.token()).isEmpty();
        assertThat(login.refresh()).isTrue();
        assertThat(login.refresh()).isFalse();
        assertThat(login.token()).isEqualTo("valid");
    }
}
