package io.millrace.kafka.api.message;

import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;

/**
 * The features that ApiVersions announces. Tools derive the broker's release from the metadata version. Clients choose
 * their transaction protocol by its feature, and detect the consumer protocol by its APIs.
 */
public final class Features {
    private static final String METADATA_VERSION = "metadata.version";

    /** 4.3-IV0, the release of Kafka whose behaviour this listener follows. */
    private static final short LEVEL = 30;

    private static final String TRANSACTION_VERSION = "transaction.version";

    /** Producers take a new epoch for each transaction, and the broker adds their partitions. */
    private static final short TRANSACTION_LEVEL = 2;

    private Features() {}

    public static ApiVersionsResponseData addTo(ApiVersionsResponseData response, int formats) {
        add(response, METADATA_VERSION, LEVEL);
        add(response, TRANSACTION_VERSION, TRANSACTION_LEVEL);
        add(response, "group.version", (short) 1);
        add(response, "share.version", (short) 1);
        return response.setFinalizedFeaturesEpoch(formats);
    }

    private static void add(ApiVersionsResponseData response, String name, short level) {
        response.supportedFeatures()
                .add(new SupportedFeatureKey()
                        .setName(name)
                        .setMinVersion(level)
                        .setMaxVersion(level));
        response.finalizedFeatures()
                .add(new FinalizedFeatureKey()
                        .setName(name)
                        .setMinVersionLevel(level)
                        .setMaxVersionLevel(level));
    }
}
