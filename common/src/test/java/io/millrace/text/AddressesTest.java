package io.millrace.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressesTest {
    @ParameterizedTest
    @CsvSource({
        "m1.example.org, m1.example.org:7070",
        "10.0.0.1, 10.0.0.1:7070",
        "::1, [::1]:7070",
        "[::1], [::1]:7070",
        "fe80::1%eth0, [fe80::1%eth0]:7070"
    })
    void enclosesOnlyAnIpv6AddressInBrackets(String host, String address) {
        assertThat(Addresses.format(host, 7070)).isEqualTo(address);
    }
}
