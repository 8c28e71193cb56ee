package io.millrace.broker.queue.worker;

import io.millrace.record.LogRecord;
import io.millrace.record.RecordHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * A message that is being delivered to a worker.
 *
 * @param attempt number of deliveries, including this one
 * @param lastReason the reason of the last settlement; empty: none
 * @param memory to be closed when the socket has taken the message, or when it is dropped
 */
public record Delivery(
        int partition, LogRecord record, int attempt, int failures, String lastReason, Reservation memory) {
    /** The estimated memory of the objects of a record, and of each of its headers. */
    public static final int OBJECT_BYTES = 100;

    /** Creates a delivery that holds no memory. */
    public Delivery(int partition, LogRecord record, int attempt, int failures, String lastReason) {
        this(partition, record, attempt, failures, lastReason, Reservation.NONE);
    }

    /** Splits deliveries into runs that have consecutive offsets and the same value of a property. */
    public static List<List<Delivery>> runs(List<Delivery> all, ToLongFunction<Delivery> property) {
        List<List<Delivery>> runs = new ArrayList<>();
        int from = 0;
        for (int to = 1; to <= all.size(); to++) {
            Delivery last = all.get(to - 1);
            if (to == all.size()
                    || all.get(to).record().offset() != last.record().offset() + 1
                    || property.applyAsLong(all.get(to)) != property.applyAsLong(last)) {
                runs.add(all.subList(from, to));
                from = to;
            }
        }
        return runs;
    }

    /** Returns the approximate size of a record in memory. */
    public static int memoryOf(LogRecord record) {
        long objects = 1L + record.headers().size();
        return (int) Math.min(Integer.MAX_VALUE, sizeOf(record) + objects * OBJECT_BYTES);
    }

    /** Returns the approximate size of a record on the wire. */
    public static int sizeOf(LogRecord record) {
        byte[] key = record.key();
        byte[] value = record.value();
        int headers = 0;
        for (RecordHeader header : record.headers()) {
            headers += header.key().length() + length(header.value());
        }
        return length(key) + length(value) + headers;
    }

    private static int length(byte @org.jspecify.annotations.Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }
}
