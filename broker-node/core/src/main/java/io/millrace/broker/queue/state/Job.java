package io.millrace.broker.queue.state;

import io.millrace.replication.state.queue.RecordFacts;
import org.jspecify.annotations.Nullable;

/** An unfinished record in the memory of its partition's leader. Owned by its {@link Backlog}. */
public final class Job {
    static final int UNSIZED = -1;

    private final long offset;
    private final @Nullable Lane lane;
    private RecordFacts facts;
    private long expiresNanos;
    private int bytes;
    private long position;

    /** Orders the delayed records of one position, before the record at that offset. */
    private long enteredMicros = Long.MAX_VALUE;

    private int wireBytes;
    private int memoryBytes = -1;
    private int attempt;
    private int failures;
    private long dueNanos;
    private boolean isListed;
    private boolean isForgotten;

    /**
     * @param expiresNanos {@link Backlog#NEVER}: the record does not expire
     * @param bytes the size of the value, or {@link #UNSIZED}
     */
    Job(
            long offset,
            RecordFacts facts,
            @Nullable Lane lane,
            long expiresNanos,
            int bytes,
            int attempt,
            int failures,
            long dueNanos) {
        this.offset = offset;
        this.position = offset;
        this.facts = facts;
        this.lane = lane;
        this.expiresNanos = expiresNanos;
        this.bytes = bytes;
        this.attempt = attempt;
        this.failures = failures;
        this.dueNanos = dueNanos;
    }

    public long offset() {
        return offset;
    }

    /** Returns the offset at which the record entered the queue: its own, unless a strict queue delayed it. */
    public long position() {
        return position;
    }

    void entered(long atOffset, long atMicros) {
        position = atOffset;
        enteredMicros = atMicros;
    }

    /** Orders records by when they entered the queue. */
    int compareAge(Job other) {
        if (position != other.position) {
            return Long.compare(position, other.position);
        }
        return enteredMicros != other.enteredMicros
                ? Long.compare(enteredMicros, other.enteredMicros)
                : Long.compare(offset, other.offset);
    }

    public RecordFacts facts() {
        return facts;
    }

    /** Whether the size of the record is known. It is not for a record of which only the row was read. */
    public boolean isMeasured() {
        return memoryBytes >= 0;
    }

    /**
     * @param wire the size that counts against a worker's credit
     * @param memory the size of the loaded record
     */
    public void measured(int wire, int memory) {
        wireBytes = wire;
        memoryBytes = memory;
    }

    public int wireBytes() {
        return wireBytes;
    }

    public int memoryBytes() {
        return memoryBytes;
    }

    int priority() {
        return facts.priority();
    }

    @Nullable
    Lane lane() {
        return lane;
    }

    /** Returns how often the record was delivered. */
    public int attempt() {
        return attempt;
    }

    public int failures() {
        return failures;
    }

    long dueNanos() {
        return dueNanos;
    }

    long expiresNanos() {
        return expiresNanos;
    }

    void expires(RecordFacts newFacts, long nanos) {
        facts = newFacts;
        expiresNanos = nanos;
    }

    boolean isSized() {
        return bytes != UNSIZED;
    }

    void sized(int valueBytes) {
        bytes = valueBytes;
    }

    /** Returns the size of the value, or 0 if it is not known. */
    int bytes() {
        return Math.max(0, bytes);
    }

    /** Whether the record was removed from the backlog; some list may still contain it. */
    boolean isForgotten() {
        return isForgotten;
    }

    void forgotten() {
        isForgotten = true;
    }

    void returned(int newAttempt, int newFailures, long newDueNanos) {
        attempt = newAttempt;
        failures = newFailures;
        dueNanos = newDueNanos;
    }

    /** Whether the record is in the list of ready, delayed or withheld records. */
    boolean isListed() {
        return isListed;
    }

    void listed(boolean now) {
        isListed = now;
    }
}
