package io.millrace.broker.metadata.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.name.Namespace;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LinkEntryTest {
    private static LinkEntry link(String name, String prefix, List<String> topics, List<String> groups) {
        return new LinkEntry(name, "kafka", "a", Namespace.DEFAULT, topics, groups, prefix, false);
    }

    @ParameterizedTest
    @CsvSource({
        "orders, orders, true",
        "orders, orders-eu, false",
        "orders-*, orders-, true",
        "*-eu, orders-eu, true",
        "*-eu, orders-eu-1, false",
        "a*b*c, a-c-b-c, true",
        "a*b*c, a-c, false",
        "ab*ba, aba, false",
        "a.b, axb, false",
        "*, __consumer_offsets, false"
    })
    void aStarMatchesAnyCharacters(String pattern, String topic, boolean matches) {
        assertThat(link("old", "", List.of(pattern), List.of()).matchesTopic(topic))
                .isEqualTo(matches);
    }

    @Test
    void invalidNamesAndPatternsAreRefused() {
        List<String> all = List.of("*");
        assertThat(link("old", "west.", all, all).fault()).isNull();

        assertThat(List.of(
                        link("", "", all, all),
                        link("a\nb", "", all, all),
                        link("x".repeat(65), "", all, all),
                        link("old", "west/", all, all),
                        link("old", "", List.of(), all),
                        link("old", "", List.of("orders-[0-9]+"), all),
                        link("old", "", all, List.of("")),
                        link("old", "", all, List.of("g".repeat(5_000)))))
                .allSatisfy(link -> assertThat(link.fault()).isNotNull());
    }
}
