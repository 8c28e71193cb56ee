package io.millrace.kafka.api.security;

import com.google.common.collect.ImmutableBiMap;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntityData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.jspecify.annotations.Nullable;

/** Returns the rates of users. Kafka's other entities have no quotas here, and it has no entity for namespaces. */
record DescribeClientQuotas(KafkaCore core) implements Api.Handler<DescribeClientQuotasRequestData> {
    static final String USER = "user";
    static final ImmutableBiMap<String, QuotaKind> KEYS =
            ImmutableBiMap.of("producer_byte_rate", QuotaKind.BYTES_IN, "consumer_byte_rate", QuotaKind.BYTES_OUT);

    private static final Set<String> ENTITY_TYPES = Set.of(USER, "client-id", "ip");
    private static final byte MATCH_EXACT = 0;
    private static final byte MATCH_DEFAULT = 1;
    private static final byte MATCH_ANY = 2;

    @Override
    public CompletableFuture<DescribeClientQuotasResponseData> answer(
            DescribeClientQuotasRequestData request, Call call) {
        return KafkaCore.run(core.workers(), () -> describe(request, call));
    }

    private DescribeClientQuotasResponseData describe(DescribeClientQuotasRequestData request, Call call) {
        if (!call.caller().mayOrReport(Operation.DESCRIBE_CONFIGS, Resource.CLUSTER)) {
            return failed(
                    KafkaError.CLUSTER_AUTHORIZATION_FAILED,
                    "The user is not authorized to describe the cluster's configs.");
        }
        Set<String> types = new HashSet<>();
        for (ComponentData filter : request.components()) {
            if (!ENTITY_TYPES.contains(filter.entityType())) {
                return failed(KafkaError.UNSUPPORTED_VERSION, "The entity type must be user, client-id or ip.");
            }
            if (!types.add(filter.entityType()) || !isValid(filter)) {
                return failed(
                        KafkaError.INVALID_REQUEST, "The filter repeats an entity type, or has an invalid match.");
            }
        }
        Map<String, EntryData> entries = new TreeMap<>();
        core.image().quotas().limits().forEach((key, limit) -> {
            if (matches(request, key.entity())) {
                entries.computeIfAbsent(key.entity().name(), name -> entry(key.entity()))
                        .values()
                        .add(new ValueData()
                                .setKey(KEYS.inverse().get(key.kind()))
                                .setValue(limit.doubleValue()));
            }
        });
        return new DescribeClientQuotasResponseData().setEntries(List.copyOf(entries.values()));
    }

    private static boolean isValid(ComponentData filter) {
        return filter.match() == null
                ? filter.matchType() == MATCH_DEFAULT || filter.matchType() == MATCH_ANY
                : filter.matchType() == MATCH_EXACT;
    }

    private static boolean matches(DescribeClientQuotasRequestData request, QuotaEntity entity) {
        return entity.type() == QuotaEntity.Type.USER
                && !(request.strict() && request.components().isEmpty())
                && request.components().stream()
                        .allMatch(filter -> filter.entityType().equals(USER)
                                && (filter.matchType() == MATCH_ANY
                                        || Objects.equals(filter.match(), kafkaName(entity))));
    }

    private static EntryData entry(QuotaEntity user) {
        return new EntryData()
                .setEntity(List.of(new EntityData().setEntityType(USER).setEntityName(kafkaName(user))));
    }

    private static @Nullable String kafkaName(QuotaEntity user) {
        return user.isDefault() ? null : user.name();
    }

    private static DescribeClientQuotasResponseData failed(short error, String message) {
        return new DescribeClientQuotasResponseData()
                .setErrorCode(error)
                .setErrorMessage(message)
                .setEntries(null);
    }
}
