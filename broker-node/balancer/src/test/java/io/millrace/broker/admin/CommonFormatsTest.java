package io.millrace.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

final class CommonFormatsTest {
    @Test
    void anUpgradeThatHasOmittedABrokerIsNotFinalized() {
        assertThatThrownBy(() -> Finalization.common(Map.of(1, 5, 2, 4, 3, 5)))
                .hasMessageContaining("not finalized, because the brokers [2] support only formats 4");
        assertThat(Finalization.common(Map.of(1, 5, 2, 5))).isEqualTo(5);
    }
}
