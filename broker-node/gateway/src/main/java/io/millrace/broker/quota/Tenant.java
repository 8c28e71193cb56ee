package io.millrace.broker.quota;

import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKey;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.metadata.quota.QuotaSet;
import io.millrace.broker.name.Namespace;
import io.millrace.error.Fault;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The user and the namespace whose quotas apply to a client. Changed quotas apply at once. Thread safe. */
public record Tenant(QuotaManager quotas, QuotaEntity user, QuotaEntity namespace) {
    /** For the broker's own work, and for requests that another broker has charged. */
    public static final Tenant EXEMPT =
            new Tenant(QuotaManager.NONE, QuotaEntity.ofUser(""), QuotaEntity.of(Namespace.DEFAULT));

    public Tenant withUser(String name) {
        return new Tenant(quotas, QuotaEntity.ofUser(name), namespace);
    }

    public Throttle newWriteThrottle() {
        return newThrottle(QuotaKind.BYTES_IN);
    }

    /** Returns a throttle for the copies that the broker makes in the namespace, which belong to no user. */
    public Throttle newCopyThrottle() {
        return new Throttle(quotas.rates, List.of(namespace.key(QuotaKind.BYTES_IN)));
    }

    public Throttle newReadThrottle() {
        return newThrottle(QuotaKind.BYTES_OUT);
    }

    /** The user comes first, so that a client that waits for it takes nothing from the other users of its namespace. */
    private Throttle newThrottle(QuotaKind kind) {
        return new Throttle(quotas.rates, List.of(user.key(kind), namespace.key(kind)));
    }

    /** Whether the namespace has reached its quota of stored bytes. */
    public boolean isFull() {
        return storageFault() != null;
    }

    /**
     * Whether a message may move from one queue to another. Its first copy is freed only after the second is stored, so a
     * full namespace may use its quota twice for that. Otherwise no consumer could ever free it.
     */
    public boolean hasRoomToMove() {
        Long limit = quotas.rates.quotas().limit(namespace.key(QuotaKind.STORED_BYTES));
        return limit == null || quotas.stored.of(namespace.name()).orElse(0) / 2 < limit;
    }

    /** @throws io.millrace.error.FaultException QUOTA_EXCEEDED if the namespace is full */
    public void requireStorage() {
        Fault fault = storageFault();
        if (fault != null) {
            quotas.stored.countRefusal(namespace.name());
            throw fault.asException();
        }
    }

    private @Nullable Fault storageFault() {
        QuotaSet all = quotas.rates.quotas();
        if (all.isEmpty()) {
            return null;
        }
        QuotaKey key = namespace.key(QuotaKind.STORED_BYTES);
        Long limit = all.limit(key);
        long used = quotas.stored.of(namespace.name()).orElse(0);
        return limit == null || used < limit
                ? null
                : key.exceeded(
                        limit,
                        used,
                        "Namespace " + namespace.name() + " is full: it stores " + used
                                + " bytes, and its stored-bytes quota is " + limit
                                + ". Trim or delete topics, or have an administrator raise the quota.");
    }
}
