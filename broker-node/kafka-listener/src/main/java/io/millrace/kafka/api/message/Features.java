package io.millrace.kafka.api.message;

import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;

/**
 * The features that ApiVersions announces. Tools derive the broker's release from the metadata version. The feature of
 * transactions is absent, so clients treat it as off. They detect the consumer protocol by its APIs.
 */
public final class Features {
    private static final String METADATA_VERSION = "metadata.version";

    /** 4.3-IV0, the release of Kafka whose behaviour this listener follows. */
    private static final short LEVEL = 30;

    private Features() {}

    public static ApiVersionsResponseData addTo(ApiVersionsResponseData response) {
        response.supportedFeatures()
                .add(new SupportedFeatureKey()
                        .setName(METADATA_VERSION)
                        .setMinVersion(LEVEL)
                        .setMaxVersion(LEVEL));
        response.finalizedFeatures()
                .add(new FinalizedFeatureKey()
                        .setName(METADATA_VERSION)
                        .setMinVersionLevel(LEVEL)
                        .setMaxVersionLevel(LEVEL));
        return response.setFinalizedFeaturesEpoch(0);
    }
}
