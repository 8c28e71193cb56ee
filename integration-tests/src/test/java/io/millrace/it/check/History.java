package io.millrace.it.check;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What clients saw: every send with its fate, every record that those who read along got, every position of a group, and at last every record that a reader of the whole got. Written by client
 * threads, read when they have ended; guarded by itself.
 */
public final class History {
    private static final List<Fate> FATES = List.of(Fate.values());

    private final PackedRows<Send> sends = new PackedRows<>(
            send -> new long[] {
                send.producer(),
                send.sequence(),
                send.key(),
                send.partition(),
                FATES.indexOf(send.fate()),
                send.offset()
            },
            row -> new Send((int) row[0], row[1], (int) row[2], (int) row[3], FATES.get((int) row[4]), row[5]));
    private final Map<Fate, Long> fates = new EnumMap<>(Fate.class);
    private final PackedRows<Seen> seen = new PackedRows<>(History::numbers, History::record);

    /** By reader. */
    private final Map<String, PackedRows<Seen>> live = new LinkedHashMap<>();

    private final List<Position> positions = new ArrayList<>();

    /** The key of a record without one. */
    public static final int NO_KEY = -1;

    /** A record that was handed to a producer. {@code producer} and {@code sequence} stand in its value. */
    public record Send(int producer, long sequence, int key, int partition, Fate fate, long offset) {
        public Send(int producer, long sequence, int partition, Fate fate, long offset) {
            this(producer, sequence, NO_KEY, partition, fate, offset);
        }
    }

    /** What the producer was told. */
    public enum Fate {
        /** Durable, at the offset noted. */
        ACKNOWLEDGED,
        /** Surely not written. */
        REFUSED,
        /** May have been written. */
        UNKNOWN
    }

    /** A record that a reader got, in the order of reading. */
    public record Seen(int partition, long offset, int producer, long sequence, int key) {
        public Seen(int partition, long offset, int producer, long sequence) {
            this(partition, offset, producer, sequence, NO_KEY);
        }
    }

    /** A record that somebody got who read along while faults struck. A reader that begins anew is another one. */
    public record Live(String reader, Seen record) {}

    /** What a group's member was told of a position, in the order in which it was told, each partition by one member at a time. */
    public record Position(int partition, long position, Kind kind) {}

    /** How a position came up. */
    public enum Kind {
        /** A commit was acknowledged. */
        COMMITTED,
        /** A claim, or a look, found it. */
        FOUND
    }

    public synchronized void sent(Send send) {
        sends.add(send);
        fates.merge(send.fate(), 1L, Long::sum);
    }

    public synchronized void read(Seen record) {
        seen.add(record);
    }

    public synchronized void readAlong(Live record) {
        live.computeIfAbsent(record.reader(), any -> new PackedRows<>(History::numbers, History::record))
                .add(record.record());
    }

    public synchronized void position(Position position) {
        positions.add(position);
    }

    /** Forgets what was read, so that the next reader starts afresh. */
    public synchronized void readAgain() {
        seen.clear();
    }

    public synchronized List<Send> sends() {
        return sends.snapshot();
    }

    public synchronized List<Seen> seen() {
        return seen.snapshot();
    }

    /** Returns what each reader got, in its order. */
    public synchronized Map<String, List<Seen>> live() {
        Map<String, List<Seen>> byReader = new LinkedHashMap<>();
        live.forEach((reader, records) -> byReader.put(reader, records.snapshot()));
        return byReader;
    }

    public synchronized List<Position> positions() {
        return List.copyOf(positions);
    }

    public long acknowledged() {
        return count(Fate.ACKNOWLEDGED);
    }

    public synchronized long count(Fate fate) {
        return fates.getOrDefault(fate, 0L);
    }

    /** In one line. */
    public synchronized String summary() {
        return count(Fate.ACKNOWLEDGED) + " acknowledged, " + count(Fate.UNKNOWN) + " unknown, " + count(Fate.REFUSED)
                + " refused; " + seen.size() + " read in the end, "
                + live.values().stream().mapToLong(PackedRows::size).sum() + " along, " + positions.size()
                + " positions";
    }

    private static long[] numbers(Seen record) {
        return new long[] {record.partition(), record.offset(), record.producer(), record.sequence(), record.key()};
    }

    private static Seen record(long[] row) {
        return new Seen((int) row[0], row[1], (int) row[2], row[3], (int) row[4]);
    }
}
