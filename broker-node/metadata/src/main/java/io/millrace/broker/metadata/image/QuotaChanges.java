package io.millrace.broker.metadata.image;

import io.millrace.broker.access.User;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKey;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.metadata.quota.QuotaSet;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Changes the quotas of a {@link ClusterImage}, and enforces that of partitions. Pure; the rules are part of the storage format. */
public final class QuotaChanges {
    private static final int MAX_QUOTAS = 50_000;

    private QuotaChanges() {}

    /** Sets and removes limits, all or none. Idempotent. */
    public static Outcome change(ClusterImage image, Map<QuotaKey, OptionalLong> changes) {
        Formats.require(Formats.THIRD, image, "A quota");
        for (Map.Entry<QuotaKey, OptionalLong> change : changes.entrySet()) {
            Fault fault = fault(image, change.getKey(), change.getValue());
            if (fault != null) {
                return new Outcome.Refused(fault);
            }
        }
        QuotaSet next = image.quotas().with(changes);
        if (next.limits().size() > MAX_QUOTAS) {
            return new Outcome.Refused(invalid(
                    "A cluster can have at most " + MAX_QUOTAS + " quotas. Use the default, '*', for equal ones."));
        }
        return next.equals(image.quotas())
                ? new Outcome.Unchanged()
                : Outcome.changed(image.next().quotas(next).build());
    }

    private static @Nullable Fault fault(ClusterImage image, QuotaKey key, OptionalLong limit) {
        QuotaEntity entity = key.entity();
        long least = key.kind().isRate() ? 1 : 0;
        if (limit.orElse(least) < least) {
            return invalid("The " + key.kind().word() + " quota must be at least " + least
                    + ". To remove the limit, unset it.");
        }
        if (entity.type() == QuotaEntity.Type.NAMESPACE) {
            Namespace namespace = new Namespace(entity.name());
            return entity.isDefault() || image.namespaces().contains(namespace)
                    ? null
                    : Objects.requireNonNullElseGet(namespace.nameFault(), namespace::unknown);
        }
        if (limit.isPresent() && !key.kind().isRate()) {
            return invalid("A user cannot have a " + key.kind().word()
                    + " quota, because topics have no owner. Set it for a namespace.");
        }
        // The user need not exist: those of an identity provider have no row.
        return entity.isDefault() || User.isExternalName(entity.name())
                ? null
                : invalid("The user name is empty, too long, reserved, or contains an illegal character.");
    }

    private static Fault invalid(String message) {
        return Fault.of(ErrorCode.INVALID_REQUEST, "quota", message);
    }

    /** Returns the same version without the quotas of a namespace or user that is being deleted. */
    static ClusterImage without(ClusterImage image, QuotaEntity entity) {
        return image.next()
                .version(image.version())
                .quotas(image.quotas().without(entity::equals))
                .build();
    }

    /** Returns why a namespace may not get more partitions; null: it may. */
    static @Nullable Fault partitionsFault(ClusterImage image, Namespace namespace, int more) {
        QuotaKey key = QuotaEntity.of(namespace).key(QuotaKind.PARTITIONS);
        Long limit = image.quotas().limit(key);
        long used = image.topics().partitionsOf(namespace);
        return limit == null || used + more <= limit
                ? null
                : key.exceeded(
                        limit,
                        used + more,
                        "Cannot create " + more + " partition(s): namespace " + namespace + " has " + used
                                + ", and its partitions quota is " + limit
                                + ". Delete topics or queues, or ask an administrator to raise the quota.");
    }
}
