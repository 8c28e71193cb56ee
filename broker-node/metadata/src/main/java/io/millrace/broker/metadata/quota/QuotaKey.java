package io.millrace.broker.metadata.quota;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.Comparator;

/** Identifies one quota. */
public record QuotaKey(QuotaEntity entity, QuotaKind kind) {
    public static final Comparator<QuotaKey> ORDER = Comparator.comparing(
                    (QuotaKey key) -> key.entity().type())
            .thenComparing(key -> key.entity().name())
            .thenComparing(QuotaKey::kind);

    /** Returns the refusal of a request that would exceed this quota. */
    public Fault exceeded(long limit, long actual, String message) {
        return Fault.of(
                ErrorCode.QUOTA_EXCEEDED, entity.resource(), message, new Fault.LimitHit(kind.word(), limit, actual));
    }
}
