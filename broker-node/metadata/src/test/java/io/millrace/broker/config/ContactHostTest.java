package io.millrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.UnknownHostException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ContactHostTest {
    @ParameterizedTest
    @CsvSource({
        "'',127.0.0.1,127.0.0.1",
        "'',10.1.2.3,10.1.2.3",
        "'',0.0.0.0,mill-7",
        "'',::,mill-7",
        "public.example,0.0.0.0,public.example",
        "public.example,127.0.0.1,public.example"
    })
    void noCallerIsToldAnAddressThatLeadsToItself(String advertised, String bound, String told) {
        assertThat(ContactHost.of(Settings.ADVERTISED_HOST, advertised, bound, () -> "mill-7"))
                .isEqualTo(told);
    }

    @Test
    void aMachineWithoutANameIsFoundByItsOwnCallers() {
        assertThat(ContactHost.of(Settings.ADVERTISED_HOST, "", "0.0.0.0", () -> {
                    throw new UnknownHostException("mill-7");
                }))
                .isEqualTo("localhost");
    }
}
