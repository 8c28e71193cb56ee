package io.millrace.kafka.api.security;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;

/** Returns that clients have no quotas. Kafka's tools ask for them wherever they list users. */
record DescribeClientQuotas() implements Api.Handler<DescribeClientQuotasRequestData> {
    @Override
    public CompletableFuture<DescribeClientQuotasResponseData> answer(
            DescribeClientQuotasRequestData request, Call call) {
        boolean isAllowed = call.caller().mayOrReport(Operation.DESCRIBE_CONFIGS, Resource.CLUSTER);
        return CompletableFuture.completedFuture(
                isAllowed
                        ? new DescribeClientQuotasResponseData().setEntries(List.of())
                        : new DescribeClientQuotasResponseData()
                                .setErrorCode(KafkaError.CLUSTER_AUTHORIZATION_FAILED)
                                .setErrorMessage("The user is not authorized to describe the cluster's configs.")
                                .setEntries(null));
    }
}
