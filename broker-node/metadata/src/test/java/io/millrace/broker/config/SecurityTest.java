package io.millrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.millrace.broker.cluster.SecurityLevel;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the setting means, in every case. */
class SecurityTest {
    @ParameterizedTest
    @CsvSource({
        // setting, what the directory says, new, only its own machine reaches it
        "AUTO,     , true,  true,  OPEN",
        "AUTO,     , true,  false, ALL",
        "AUTO,     , false, false, OPEN",
        "AUTO, ALL , false, false, ALL",
        "AUTO, ALL , false, true,  ALL",
        "OFF,      , true,  false, OPEN",
        "OFF,  ALL , false, false, OPEN",
        "ON,       , true,  true,  ALL",
        "ON,       , false, false, ALL",
        "BROKERS,  , false, false, BROKERS",
    })
    void aStandaloneBroker(
            Security setting, SecurityLevel known, boolean isNew, boolean isLocal, SecurityLevel expected) {
        assertThat(setting.standalone(known, isNew, isLocal)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "AUTO, OPEN, OPEN",
        "AUTO, ALL, ALL",
        "ON, OPEN, ALL",
        "ON, ALL, ALL",
        "OFF, OPEN, OPEN",
        "BROKERS, OPEN, BROKERS",
        "BROKERS, ALL, ALL"
    })
    void aMemberOfACluster(Security setting, SecurityLevel cluster, SecurityLevel expected) {
        assertThat(setting.member(cluster)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        // setting, the cluster when the broker joined, what the broker required last
        "AUTO,    OPEN,    ,        OPEN",
        "AUTO,    OPEN,    BROKERS, BROKERS",
        "AUTO,    OPEN,    ALL,     ALL",
        "AUTO,    BROKERS, ALL,     ALL",
        "AUTO,    ALL,     OPEN,    ALL",
        "BROKERS, OPEN,    ALL,     BROKERS",
        "BROKERS, ALL,     ,        ALL",
        "OFF,     OPEN,    BROKERS, OPEN"
    })
    void aMemberThatStartsAgain(Security setting, SecurityLevel cluster, SecurityLevel known, SecurityLevel expected) {
        assertThat(setting.member(cluster, known)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"OPEN, off", "BROKERS, brokers"})
    void onlyAnExplicitSettingServesOtherMachinesWithoutLogins(SecurityLevel level, String setting) {
        assertThatExceptionOfType(ConfigException.class)
                .isThrownBy(() -> Security.AUTO.checkChosen(level, false))
                .withMessageContainingAll("security: " + setting, "security: on", "each other broker")
                .withMessageEndingWith("docs/operate/security.md.");
        assertThatNoException().isThrownBy(() -> {
            Security.AUTO.checkChosen(level, true);
            Security.AUTO.checkChosen(SecurityLevel.ALL, false);
            (level == SecurityLevel.OPEN ? Security.OFF : Security.BROKERS).checkChosen(level, false);
        });
    }

    @Test
    void aSecuredMemberDoesNotOpenInOneStep() {
        assertThatExceptionOfType(ConfigException.class)
                .isThrownBy(() -> Security.OFF.member(SecurityLevel.OPEN, SecurityLevel.ALL))
                .withMessageContaining("security: brokers");
    }

    @Test
    void noMemberOfASecuredClusterIsOpen() {
        assertThatExceptionOfType(ConfigException.class)
                .isThrownBy(() -> Security.OFF.member(SecurityLevel.ALL))
                .withMessageContaining("the cluster is secured");
    }

    @ParameterizedTest
    @CsvSource({
        // setting, only its own machine reaches it, has a certificate
        "AUTO, true,  false, OPEN",
        "AUTO, true,  true,  OPEN",
        "AUTO, false, true,  ALL",
        "AUTO, false, false, ",
        "ON,   true,  true,  ALL",
        "OFF,  false, true,  OPEN",
        "BROKERS, false, true, BROKERS",
        "BROKERS, false, false, ",
    })
    void oneOfTheFirstBrokers(Security setting, boolean isLocal, boolean isCertified, SecurityLevel expected) {
        assertThat(setting.first(isLocal, isCertified)).isEqualTo(expected);
    }
}
