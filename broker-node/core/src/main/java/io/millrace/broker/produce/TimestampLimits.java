package io.millrace.broker.produce;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.record.BatchValidator.Timestamps;

/** How far the timestamp that a producer gives to a record may be before and after the broker's time. */
public record TimestampLimits(long beforeMillis, long afterMillis) {
    public static final TimestampLimits NONE = new TimestampLimits(Long.MAX_VALUE, Long.MAX_VALUE);

    public static final String BEFORE = "message.timestamp.before.max.ms";
    public static final String AFTER = "message.timestamp.after.max.ms";

    /** Returns whether a fault is one that these limits cause. */
    public static boolean isCauseOf(Fault fault) {
        return fault.detail() instanceof Fault.LimitHit hit
                && (hit.name().equals(BEFORE) || hit.name().equals(AFTER));
    }

    /** @throws io.millrace.error.FaultException INVALID_BATCH */
    void check(Timestamps timestamps, long nowMillis, String resource) {
        if (beforeMillis != Long.MAX_VALUE && timestamps.min() < nowMillis - beforeMillis) {
            throw exceeded(BEFORE, beforeMillis, timestamps.min(), nowMillis, resource)
                    .asException();
        }
        if (timestamps.max() - nowMillis > afterMillis) {
            throw exceeded(AFTER, afterMillis, timestamps.max(), nowMillis, resource)
                    .asException();
        }
    }

    private static Fault exceeded(String name, long limitMillis, long timestamp, long nowMillis, String resource) {
        return Fault.of(
                ErrorCode.INVALID_BATCH,
                resource,
                "A record has the timestamp " + timestamp + ", and the broker's time is " + nowMillis
                        + "; the topic allows a difference of " + limitMillis + " ms (" + name
                        + "). Correct the producer's clock, or raise the topic's limit.",
                new Fault.LimitHit(name, limitMillis, Math.abs(timestamp - nowMillis)));
    }
}
