package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class LocalBrokerTest {
    @Test
    void saysThatWindowsNeedsWsl() {
        assertThatThrownBy(() -> new LocalBroker("Windows 11")).hasMessageContainingAll("Windows 11", "WSL 2");
    }
}
