package io.millrace.kafka.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.Formats;
import io.millrace.kafka.api.group.GroupApis;
import io.millrace.kafka.api.message.Features;
import io.millrace.kafka.api.security.SecurityApis;
import io.millrace.kafka.api.share.ShareApis;
import io.millrace.kafka.api.transaction.TransactionApis;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsResponseData;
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

    @Test
    @SuppressWarnings("NullAway")
    void whatNeedsNewFormatsIsAnnouncedOnceTheUpgradeIsFinalised() {
        Apis apis = new Apis(
                null,
                Stream.of(
                                GroupApis.all(null, null),
                                ShareApis.all(null, null),
                                SecurityApis.all(null),
                                TransactionApis.all(null))
                        .flatMap(List::stream)
                        .toList());
        Set<Short> later = new TreeSet<>(apis.served(Formats.SECOND).keySet());
        later.removeAll(apis.served(Formats.FIRST).keySet());
        assertThat(later)
                .extracting(key -> ApiKeys.forId(key).name)
                .contains("AlterConfigs", "IncrementalAlterConfigs", "CreatePartitions", "JoinGroup", "OffsetCommit");
        List<Short> third = List.of(
                ApiKeys.CONSUMER_GROUP_HEARTBEAT.id,
                ApiKeys.CONSUMER_GROUP_DESCRIBE.id,
                ApiKeys.SHARE_GROUP_HEARTBEAT.id,
                ApiKeys.SHARE_FETCH.id,
                ApiKeys.ALTER_SHARE_GROUP_OFFSETS.id);
        assertThat(later).doesNotContainAnyElementsOf(third);
        assertThat(later)
                .doesNotContain(ApiKeys.TXN_OFFSET_COMMIT.id)
                .doesNotContainAnyElementsOf(
                        TransactionApis.all(null).stream().map(Api::key).toList());
        assertThat(Features.addTo(new ApiVersionsResponseData(), Formats.SECOND)
                        .finalizedFeatures()
                        .find("transaction.version"))
                .isNull();
        assertThat(apis.served(Formats.THIRD).keySet()).containsAll(third).doesNotContain(ApiKeys.WRITE_TXN_MARKERS.id);
    }
}
