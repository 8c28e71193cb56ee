package io.millrace.broker.queue.admin;

import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.record.DeadLetterHeaders;
import io.millrace.record.LogRecord;
import io.millrace.record.RecordHeader;
import io.millrace.record.ReservedHeaders;
import io.millrace.replication.state.queue.QueueRecord;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds the record that is published to a dead-letter topic for a dead message. Pure. */
final class DeadLetter {
    /** Maximum number of times that a message may become a dead letter: beyond that it is not copied again. */
    private static final int MAX_HOPS = 16;

    private DeadLetter() {}

    /** Returns the record with the message's key, value and headers, and why it is dead; null: too many hops. */
    static @Nullable Plain of(Named known, int partition, QueueRecord state, LogRecord record, int target) {
        int hops = 1;
        List<RecordHeader> headers = new ArrayList<>();
        for (RecordHeader header : record.headers()) {
            if (header.key().equals(DeadLetterHeaders.HOPS)) {
                hops = hops(header) + 1;
            } else if (!isOfTheFirstLife(header)) {
                headers.add(header);
            }
        }
        if (hops > MAX_HOPS) {
            return null;
        }
        String origin = known.topic().name() + "/" + partition + "/" + state.offset();
        headers.add(header(DeadLetterHeaders.QUEUE, known.queue().sourceName()));
        headers.add(header(DeadLetterHeaders.ORIGIN, origin));
        headers.add(header(DeadLetterHeaders.REASON, state.reason()));
        headers.add(header(DeadLetterHeaders.ATTEMPTS, Integer.toString(state.attempt())));
        headers.add(header(DeadLetterHeaders.FAILURES, Integer.toString(state.failures())));
        headers.add(header(DeadLetterHeaders.HOPS, Integer.toString(hops)));
        // The id is the same for each copy of one death. It differs if the message dies again after a rewind.
        headers.add(header(
                ReservedHeaders.MESSAGE_ID,
                known.queue().id() + "/" + partition + "/" + state.offset() + "/" + state.attempt()));
        return new Plain(record.key(), record.value(), headers, null, target);
    }

    /** Returns the record that takes a dead letter back to the topic of its source. */
    static Plain returned(LogRecord letter, int partition) {
        List<RecordHeader> headers = letter.headers().stream()
                .filter(header -> !isOfTheFirstLife(header))
                .toList();
        return new Plain(letter.key(), letter.value(), headers, null, partition);
    }

    private static boolean isOfTheFirstLife(RecordHeader header) {
        String name = header.key();
        return ReservedHeaders.problem(name, header.value()) != null
                || name.startsWith(DeadLetterHeaders.PREFIX)
                || name.equals(ReservedHeaders.DELAY_MILLIS)
                || name.equals(ReservedHeaders.TTL_MILLIS)
                || name.equals(ReservedHeaders.MESSAGE_ID);
    }

    private static int hops(RecordHeader header) {
        byte[] value = header.value();
        try {
            return value == null ? 0 : Integer.parseInt(new String(value, StandardCharsets.US_ASCII));
        } catch (NumberFormatException e) {
            return 0; // not written by Millrace
        }
    }

    private static RecordHeader header(String name, String value) {
        return new RecordHeader(name, value.getBytes(StandardCharsets.UTF_8));
    }
}
