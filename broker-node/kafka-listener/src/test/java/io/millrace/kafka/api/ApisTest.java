package io.millrace.kafka.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** The announced versions beside Kafka's own table. */
class ApisTest {
    @Test
    void versionsAndHeadersAreKafkas() {
        for (Api api : ServedApis.all()) {
            ApiKeys kafkas = ApiKeys.forId(api.key());
            assertThat(api.highest()).as(kafkas.name).isLessThanOrEqualTo(kafkas.latestVersion());
            for (short version = api.lowest(); version <= api.highest(); version++) {
                if (kafkas.isVersionSupported(version)) {
                    assertThat(api.requestHeaderVersion(version))
                            .as("%s request, version %s", kafkas.name, version)
                            .isEqualTo(kafkas.requestHeaderVersion(version));
                    assertThat(api.responseHeaderVersion(version))
                            .as("%s response, version %s", kafkas.name, version)
                            .isEqualTo(kafkas.responseHeaderVersion(version));
                }
            }
        }
    }
}
