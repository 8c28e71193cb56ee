package io.millrace.record;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Names of the record headers that the broker interprets, whichever client writes them. The names never change. */
public final class ReservedHeaders {
    /** The maximum delay: 366 days. */
    private static final long LONGEST_DELAY_MILLIS = 366L * 24 * 3_600_000;

    /** The number of digits of {@link #LONGEST_DELAY_MILLIS}. */
    private static final int MAX_DIGITS = 11;

    /** The maximum priority; the minimum is 0. */
    public static final int HIGHEST_PRIORITY = 31;

    /**
     * The id that a producer gives to a message: any bytes. A topic that deduplicates by id stores only the first
     * message with an id.
     */
    public static final String MESSAGE_ID = "millrace-message-id";

    /**
     * The delay before a work queue may deliver the record: milliseconds, in decimal. It counts from the append, or from
     * a later timestamp of the record.
     */
    public static final String DELAY_MILLIS = "millrace-delay-millis";

    /**
     * The priority of the record: a decimal number from 0, the default, to {@link #HIGHEST_PRIORITY}. Work queues
     * deliver the ready records with the highest priority first.
     */
    public static final String PRIORITY = "millrace-priority";

    /**
     * The time to live, after which work queues no longer deliver the record: milliseconds, in decimal. It counts from
     * the append, or from a later timestamp of the record.
     */
    public static final String TTL_MILLIS = "millrace-ttl-millis";

    private ReservedHeaders() {}

    /**
     * Returns when work queues may deliver a record, by its {@link #DELAY_MILLIS}: milliseconds since the epoch, or 0
     * for at once. A header value that is not a number of up to 366 days is ignored.
     */
    public static long dueMillis(long timestampMillis, List<RecordHeader> headers) {
        long delay = number(headers, DELAY_MILLIS, LONGEST_DELAY_MILLIS);
        return delay < 0 ? 0 : timestampMillis + delay;
    }

    /**
     * Returns when a record expires in work queues, by its {@link #TTL_MILLIS}: milliseconds since the epoch, or
     * {@link Long#MAX_VALUE} for never. A header value that is not a number of up to 366 days is ignored.
     */
    public static long expiryMillis(long timestampMillis, List<RecordHeader> headers) {
        long ttl = number(headers, TTL_MILLIS, LONGEST_DELAY_MILLIS);
        return ttl < 0 ? Long.MAX_VALUE : timestampMillis + ttl;
    }

    /** Returns the {@link #PRIORITY} of a record; an invalid or missing one counts as 0. */
    public static int priority(List<RecordHeader> headers) {
        return priority(headers, HIGHEST_PRIORITY);
    }

    /** As {@link #priority(List)}, for a queue with another range of priorities. */
    public static int priority(List<RecordHeader> headers, int highest) {
        return (int) Math.max(0, number(headers, PRIORITY, highest));
    }

    /**
     * Returns why a header would have no effect, with the expected form. Returns null if the header is valid, or if the
     * broker does not interpret it.
     */
    public static @Nullable String problem(String name, byte @Nullable [] value) {
        boolean isTime = name.equals(DELAY_MILLIS) || name.equals(TTL_MILLIS);
        if (!isTime && !name.equals(PRIORITY)) {
            return null;
        }
        long most = isTime ? LONGEST_DELAY_MILLIS : HIGHEST_PRIORITY;
        long number = decimal(value);
        return number >= 0 && number <= most
                ? null
                : name + " must be a whole number" + (isTime ? " of milliseconds" : "") + " from 0 to " + most;
    }

    /**
     * Returns the number in the first header with this name. Returns -1 if there is no such header, or if its value is
     * not a number from 0 to {@code most}.
     */
    private static long number(List<RecordHeader> headers, String name, long most) {
        for (RecordHeader header : headers) {
            if (header.key().equals(name)) {
                long number = decimal(header.value());
                return number <= most ? number : -1;
            }
        }
        return -1;
    }

    private static long decimal(byte @Nullable [] digits) {
        if (digits == null || digits.length == 0 || digits.length > MAX_DIGITS) {
            return -1;
        }
        long number = 0;
        for (byte digit : digits) {
            if (digit < '0' || digit > '9') {
                return -1;
            }
            number = number * 10 + digit - '0';
        }
        return number;
    }

    /** Returns the first {@link #MESSAGE_ID} of a record, or null if it has none. */
    public static byte @Nullable [] messageId(List<RecordHeader> headers) {
        for (RecordHeader header : headers) {
            if (header.key().equals(MESSAGE_ID)) {
                return header.value();
            }
        }
        return null;
    }
}
