package io.millrace.kafka.api.security;

import com.google.common.math.DoubleMath;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.protocol.Faults;
import java.util.EnumMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;

/** Sets and removes the rates of users. Each entry succeeds or fails by itself. */
record AlterClientQuotas(KafkaCore core) implements Api.Handler<AlterClientQuotasRequestData> {
    @Override
    public CompletableFuture<AlterClientQuotasResponseData> answer(AlterClientQuotasRequestData request, Call call) {
        return KafkaCore.run(
                core.bulkCalls(),
                () -> new AlterClientQuotasResponseData()
                        .setEntries(request.entries().stream()
                                .map(entry -> alter(call, entry, request.validateOnly()))
                                .toList()));
    }

    private AlterClientQuotasResponseData.EntryData alter(Call call, EntryData entry, boolean validateOnly) {
        var result = new AlterClientQuotasResponseData.EntryData().setErrorMessage(null);
        entry.entity()
                .forEach(part -> result.entity()
                        .add(new AlterClientQuotasResponseData.EntityData()
                                .setEntityType(part.entityType())
                                .setEntityName(part.entityName())));
        try {
            core.core().quotas().alter(call.caller(), user(entry), limits(entry), validateOnly);
            return result;
        } catch (FaultException e) {
            short error = switch (e.fault().code()) {
                case NOT_AUTHORIZED -> KafkaError.CLUSTER_AUTHORIZATION_FAILED;
                case UNSUPPORTED_VERSION -> KafkaError.UNSUPPORTED_VERSION;
                default -> ErrorTable.code(e.fault().code(), ErrorTable.Family.ADMIN, false);
            };
            return result.setErrorCode(error).setErrorMessage(e.fault().message());
        }
    }

    private static QuotaEntity user(EntryData entry) {
        if (entry.entity().size() != 1 || !entry.entity().get(0).entityType().equals(DescribeClientQuotas.USER)) {
            throw Faults.invalid("", "Only users can have quotas. Client IDs and IP addresses are not supported.");
        }
        String name = entry.entity().get(0).entityName();
        if (QuotaEntity.DEFAULT.equals(name)) {
            throw Faults.invalid("", "No user can have the name '*'. Use the default entity (--entity-default).");
        }
        return new QuotaEntity(QuotaEntity.Type.USER, name == null ? QuotaEntity.DEFAULT : name);
    }

    private static Map<QuotaKind, OptionalLong> limits(EntryData entry) {
        Map<QuotaKind, OptionalLong> limits = new EnumMap<>(QuotaKind.class);
        for (OpData change : entry.ops()) {
            QuotaKind kind = DescribeClientQuotas.KEYS.get(change.key());
            if (kind == null || limits.containsKey(kind)) {
                throw Faults.invalid(
                        "", "Only producer_byte_rate and consumer_byte_rate are supported, each at most once.");
            }
            if (!change.remove()
                    && !(DoubleMath.isMathematicalInteger(change.value())
                            && change.value() <= (double) Long.MAX_VALUE)) {
                throw Faults.invalid("", change.key() + " must be a whole number of at most " + Long.MAX_VALUE + ".");
            }
            limits.put(kind, change.remove() ? OptionalLong.empty() : OptionalLong.of((long) change.value()));
        }
        return limits;
    }
}
