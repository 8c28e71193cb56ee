package io.millrace.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RuleNamesTest {
    @ParameterizedTest
    @ValueSource(
            strings = {"pay ", " pay", "pay\u00A0", "\uFEFFpay", "p\u200Bay", " ", "\u202Apay", "p\u2069ay", "pay\u200D"
            })
    void outerSpacesAndInvisibleCharactersAreAlwaysMistakes(String name) {
        assertThat(RuleNames.resourceFault(name, true, true)).contains("space");
        assertThat(RuleNames.resourceFault(name, false, true)).contains("space");
        assertThat(RuleNames.subjectFault("user:" + name, true)).contains("space");
        assertThat(RuleNames.subjectFault("role:" + name, true)).contains("space");
    }

    @ParameterizedTest
    @ValueSource(strings = {"*-eu", "a*b", "orders, payments", "orders,payments"})
    void patternsAndListsAreMistakesUnlessSomethingHasThatName(String name) {
        assertThat(RuleNames.resourceFault(name, true, false)).contains("pattern or a list");
        assertThat(RuleNames.resourceFault(name, false, false)).contains("pattern or a list");
        assertThat(RuleNames.subjectFault("user:" + name, false)).contains("pattern or a list");
        assertThat(RuleNames.resourceFault(name, true, true)).isNull();
        assertThat(RuleNames.subjectFault("user:" + name, true)).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders*", "orders payments", "orders|payments", "'orders'", "orders-?", "^orders"})
    void onlyOtherResourcesThanTopicsCanHaveSuchNames(String name) {
        assertThat(RuleNames.resourceFault(name, true, false)).isNotNull();
        assertThat(RuleNames.resourceFault(name, false, false)).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "orders-eu", "Shop.Orders:Placed", "/billing/eu", "Büro", "a\u200Cb"})
    void ordinaryTopicsAndExchangesAreAccepted(String name) {
        assertThat(RuleNames.resourceFault(name, true, false)).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"*", "user:auth0|7", "user:CN=*.example.org,O=Acme", "role:Sales, Europe"})
    void ordinarySubjectsAreAccepted(String subject) {
        assertThat(RuleNames.subjectFault(subject, false)).isNull();
    }
}
