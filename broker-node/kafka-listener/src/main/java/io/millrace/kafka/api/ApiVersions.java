package io.millrace.kafka.api;

import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.Features;
import io.millrace.kafka.fault.KafkaError;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;

/** Announces the served APIs and their versions. */
public final class ApiVersions {
    private ApiVersions() {}

    static CompletableFuture<ApiVersionsResponseData> handle(Apis apis, ApiVersionsRequestData request, Call call) {
        call.link().client().setLibrary(request.clientSoftwareName() + " " + request.clientSoftwareVersion());
        return answer(apis, KafkaError.NONE);
    }

    /**
     * @param error UNSUPPORTED_VERSION if the client's request has an unknown version: it then retries with one from
     *     the list
     */
    public static CompletableFuture<ApiVersionsResponseData> answer(Apis apis, short error) {
        ApiVersionCollection versions = new ApiVersionCollection();
        for (Api api : apis.served()) {
            versions.add(new ApiVersion()
                    .setApiKey(api.key())
                    .setMinVersion(api.lowest())
                    .setMaxVersion(api.highest()));
        }
        return CompletableFuture.completedFuture(
                Features.addTo(new ApiVersionsResponseData().setErrorCode(error).setApiKeys(versions), apis.formats()));
    }
}
