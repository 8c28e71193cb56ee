package io.millrace.broker.start;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ConsoleUrlTest {
    @Test
    void namesAnAddressThatABrowserCanOpen() {
        assertThat(ConsoleUrl.of("0.0.0.0", "a.example", 7071, true)).isEqualTo("https://a.example:7071/");
        assertThat(ConsoleUrl.of("0.0.0.0", "a.example", 7071, false)).isEqualTo("http://localhost:7071/");
        assertThat(ConsoleUrl.of("::1", "::1", 80, false)).isEqualTo("http://[::1]:80/");
    }
}
