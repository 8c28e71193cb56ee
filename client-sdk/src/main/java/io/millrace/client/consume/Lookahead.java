package io.millrace.client.consume;

import io.millrace.member.PartitionId;
import io.millrace.record.BatchReader;
import java.util.ArrayList;
import java.util.List;

/**
 * The next records of one partition in a {@link TimeMerge}. They are copies, so the chunk that they came from can be discarded.
 * Lookaheads are ordered by the timestamp of their first undelivered record, and then by partition.
 *
 * <p>Only the polling thread changes it. Other threads read its end with the session's lock held.
 */
final class Lookahead implements RecordSink, Comparable<Lookahead> {
    /** About the size of the objects of a copy, without the bytes in its arrays. */
    static final int RECORD_OVERHEAD_BYTES = 100;

    private final PartitionFetch partition;
    private final int number;
    private List<CopiedRecord> records = new ArrayList<>();
    private int delivered;
    private long firstMillis;
    private long bytes;
    private long end;
    private int endEpoch;

    Lookahead(PartitionFetch partition) {
        this.partition = partition;
        this.number = partition.id().partition();
    }

    @Override
    public void record(PartitionId id, BatchReader record, int leaderEpoch) {
        records.add(new CopiedRecord(
                id,
                record.offset(),
                record.timestamp(),
                record.key(),
                record.value(),
                record.headers(),
                leaderEpoch,
                record.recordBytes()));
        bytes += record.recordBytes() + RECORD_OVERHEAD_BYTES;
    }

    /** Called after the last record was added, with the offset at which decoding continues. */
    void close(long nextOffset, int epoch) {
        end = nextOffset;
        endEpoch = epoch;
        firstMillis = first().timestamp();
    }

    PartitionFetch partition() {
        return partition;
    }

    long bytes() {
        return bytes;
    }

    long end() {
        return end;
    }

    int endEpoch() {
        return endEpoch;
    }

    boolean hasRecord() {
        return delivered < records.size();
    }

    CopiedRecord first() {
        return records.get(delivered);
    }

    void removeFirst() {
        if (++delivered < records.size()) {
            firstMillis = first().timestamp();
        }
    }

    /** Frees the records, which must be fetched again, and keeps only the place of the first one in the order. */
    void forget() {
        end = first().offset();
        endEpoch = first().leaderEpoch();
        records = List.of();
        delivered = 0;
        bytes = 0;
    }

    /** Moves the position of the partition to the first undelivered record, unless a seek has replaced this lookahead. */
    void advancePosition() {
        if (equals(partition.lookahead())) {
            if (hasRecord()) {
                partition.advance(first().offset(), first().leaderEpoch());
            } else {
                partition.advance(end, endEpoch);
            }
        }
    }

    @Override
    public int compareTo(Lookahead other) {
        return firstMillis != other.firstMillis
                ? Long.compare(firstMillis, other.firstMillis)
                : Integer.compare(number, other.number);
    }
}
