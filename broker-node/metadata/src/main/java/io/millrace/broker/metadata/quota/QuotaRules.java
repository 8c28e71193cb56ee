package io.millrace.broker.metadata.quota;

import io.millrace.broker.access.User;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Validates changes of quotas, and enforces that of partitions. Pure; the rules are part of the storage format. */
public final class QuotaRules {
    private static final int MAX_QUOTAS = 50_000;

    private QuotaRules() {}

    /** Returns why a change is refused; null: it is valid. */
    public static @Nullable Fault changeFault(
            QuotaSet quotas, Map<QuotaKey, OptionalLong> changes, Predicate<Namespace> exists) {
        for (Map.Entry<QuotaKey, OptionalLong> change : changes.entrySet()) {
            Fault fault = fault(exists, change.getKey(), change.getValue());
            if (fault != null) {
                return fault;
            }
        }
        return quotas.with(changes).limits().size() > MAX_QUOTAS
                ? invalid("A cluster can have at most " + MAX_QUOTAS
                        + " quotas. Replace identical quotas with a default quota ('*').")
                : null;
    }

    private static @Nullable Fault fault(Predicate<Namespace> exists, QuotaKey key, OptionalLong limit) {
        QuotaEntity entity = key.entity();
        long least = key.kind().isRate() ? 1 : 0;
        if (limit.orElse(least) < least) {
            return invalid("The " + key.kind().word() + " quota must be at least " + least
                    + ". To remove the limit, unset it.");
        }
        if (entity.type() == QuotaEntity.Type.NAMESPACE) {
            Namespace namespace = new Namespace(entity.name());
            return entity.isDefault() || exists.test(namespace)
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

    /** Returns why a namespace may not get more partitions; null: it may. */
    public static @Nullable Fault partitionsFault(QuotaSet quotas, Namespace namespace, long used, int more) {
        QuotaKey key = QuotaEntity.of(namespace).key(QuotaKind.PARTITIONS);
        Long limit = quotas.limit(key);
        return limit == null || used + more <= limit
                ? null
                : key.exceeded(
                        limit,
                        used + more,
                        "Cannot create " + more + " partition(s): namespace " + namespace + " has " + used
                                + ", and its partitions quota is " + limit
                                + ". Delete topics or queues, or have an administrator raise the quota.");
    }
}
