package io.millrace.broker.rpc.admin;

import com.google.common.base.Enums;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.quota.QuotaAdmin;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.protocol.Faults;
import io.millrace.v1.AlterQuotasRequest;
import io.millrace.v1.AlterQuotasResponse;
import io.millrace.v1.ListQuotasRequest;
import io.millrace.v1.ListQuotasResponse;
import io.millrace.v1.QuotaLimit;
import io.millrace.v1.QuotaServiceGrpc;
import io.millrace.v1.QuotaStatus;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.OptionalLong;

/** The gRPC service for quotas. It only translates between messages and the core. */
public final class QuotaService extends QuotaServiceGrpc.QuotaServiceImplBase {
    private final QuotaAdmin quotas;
    private final Errors errors;

    public QuotaService(QuotaAdmin quotas, Errors errors) {
        this.quotas = quotas;
        this.errors = errors;
    }

    @Override
    public void alterQuotas(AlterQuotasRequest request, StreamObserver<AlterQuotasResponse> responses) {
        Unary.answer(responses, errors, () -> {
            alter(quotas, Callers.current(), request);
            return AlterQuotasResponse.getDefaultInstance();
        });
    }

    public static void alter(QuotaAdmin quotas, Caller caller, AlterQuotasRequest request) {
        QuotaEntity entity = new QuotaEntity(
                known(QuotaEntity.Type.class, request.getEntity().getType(), "entity type"),
                request.getEntity().getName());
        Map<QuotaKind, OptionalLong> limits = new EnumMap<>(QuotaKind.class);
        request.getSetList().forEach(limit -> add(limits, limit.getKind(), OptionalLong.of(limit.getValue())));
        request.getUnsetList().forEach(kind -> add(limits, kind, OptionalLong.empty()));
        quotas.alter(caller, entity, limits, false);
    }

    private static void add(Map<QuotaKind, OptionalLong> limits, QuotaLimit.Kind sent, OptionalLong limit) {
        QuotaKind kind = known(QuotaKind.class, sent, "quota kind");
        if (limits.containsKey(kind)) {
            throw Faults.invalid("quota", "The request changes the " + kind.word() + " quota more than once.");
        }
        limits.put(kind, limit);
    }

    private static <E extends Enum<E>> E known(Class<E> type, Enum<?> sent, String field) {
        return Enums.getIfPresent(type, sent.name())
                .toJavaUtil()
                .orElseThrow(
                        () -> Faults.invalid("quota", "The " + field + " must be one of " + EnumSet.allOf(type) + "."));
    }

    @Override
    public void listQuotas(ListQuotasRequest request, StreamObserver<ListQuotasResponse> responses) {
        Unary.answer(
                responses,
                errors,
                () -> ListQuotasResponse.newBuilder()
                        .addAllQuotas(quotas.list(Callers.current()).stream()
                                .map(QuotaService::wire)
                                .toList())
                        .build());
    }

    private static QuotaStatus wire(QuotaAdmin.Status status) {
        QuotaEntity entity = status.key().entity();
        QuotaStatus.Builder wire =
                QuotaStatus.newBuilder().setInherited(status.isInherited()).setThrottled(status.throttled());
        wire.getEntityBuilder()
                .setType(io.millrace.v1.QuotaEntity.Type.valueOf(entity.type().name()))
                .setName(entity.name());
        wire.getLimitBuilder()
                .setKind(QuotaLimit.Kind.valueOf(status.key().kind().name()))
                .setValue(status.limit());
        status.used().ifPresent(wire::setUsed);
        return wire.build();
    }
}
