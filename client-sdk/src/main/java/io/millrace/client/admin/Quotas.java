package io.millrace.client.admin;

import static io.millrace.v1.QuotaServiceGrpc.getAlterQuotasMethod;
import static io.millrace.v1.QuotaServiceGrpc.getListQuotasMethod;

import io.millrace.client.MillraceException;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.v1.AlterQuotasRequest;
import io.millrace.v1.ListQuotasRequest;
import io.millrace.v1.QuotaEntity;
import io.millrace.v1.QuotaLimit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Limits what namespaces and users consume, in the whole cluster and over all protocols. Thread safe. All calls are
 * idempotent, and throw a {@link MillraceException} on failure. Changes require an administrator.
 */
public final class Quotas {
    /** The name whose limits apply separately to each namespace or user without its own. */
    public static final String DEFAULT = "*";

    private final UnaryCalls brokers;

    Quotas(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    /** What a quota applies to. */
    public enum Entity {
        NAMESPACE,
        USER;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** What a quota limits. */
    public enum Kind {
        /** Bytes per second that clients write. */
        BYTES_IN,
        /** Bytes per second that clients read. */
        BYTES_OUT,
        /** The size of one replica of all topics of a namespace. */
        STORED_BYTES,
        /** The partitions of all topics of a namespace. */
        PARTITIONS;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * A limit with its current use.
     *
     * @param inherited whether the limit is that of {@link #DEFAULT}
     * @param used empty for {@link #DEFAULT}, and for stored bytes that are not measured yet
     * @param throttled the fraction of the last seconds, 0 to 1, in which clients had to wait
     */
    public record Status(
            Entity entity,
            String name,
            Kind kind,
            long limit,
            boolean inherited,
            OptionalLong used,
            double throttled) {}

    /** Sets limits atomically, and keeps the others. */
    public void set(Entity entity, String name, Map<Kind, Long> limits) {
        AlterQuotasRequest.Builder request = request(entity, name);
        limits.forEach((kind, limit) -> request.addSetBuilder()
                .setKind(QuotaLimit.Kind.valueOf(kind.name()))
                .setValue(limit));
        brokers.call(Unary.of(getAlterQuotasMethod()), request.build());
    }

    /** Removes limits, so that the defaults apply. */
    public void unset(Entity entity, String name, Set<Kind> kinds) {
        AlterQuotasRequest.Builder request = request(entity, name);
        kinds.forEach(kind -> request.addUnset(QuotaLimit.Kind.valueOf(kind.name())));
        brokers.call(Unary.of(getAlterQuotasMethod()), request.build());
    }

    private static AlterQuotasRequest.Builder request(Entity entity, String name) {
        return AlterQuotasRequest.newBuilder()
                .setEntity(QuotaEntity.newBuilder()
                        .setType(QuotaEntity.Type.valueOf(entity.name()))
                        .setName(name));
    }

    /**
     * Returns the quotas of the caller's user and namespaces, or all with the {@code monitor} permission. Those that only a
     * newer version knows are omitted.
     */
    public List<Status> list() {
        return brokers
                .call(Unary.of(getListQuotasMethod()), ListQuotasRequest.getDefaultInstance())
                .getQuotasList()
                .stream()
                .filter(one -> one.getEntity().getType() != QuotaEntity.Type.UNRECOGNIZED
                        && one.getLimit().getKind() != QuotaLimit.Kind.UNRECOGNIZED)
                .map(one -> new Status(
                        Entity.valueOf(one.getEntity().getType().name()),
                        one.getEntity().getName(),
                        Kind.valueOf(one.getLimit().getKind().name()),
                        one.getLimit().getValue(),
                        one.getInherited(),
                        one.hasUsed() ? OptionalLong.of(one.getUsed()) : OptionalLong.empty(),
                        one.getThrottled()))
                .toList();
    }
}
