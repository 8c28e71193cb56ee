package io.millrace.broker.queue;

import io.millrace.broker.queue.source.ShardTime;
import io.millrace.broker.queue.state.Backlog;
import io.millrace.broker.queue.state.FeedMemory;
import io.millrace.broker.queue.state.Job;
import io.millrace.broker.queue.state.ShrinkingMap;
import io.millrace.broker.queue.worker.RecentDeliveries;
import io.millrace.broker.queue.worker.UnackedMessage;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueRecord.State;
import io.millrace.replication.state.queue.RecordFacts;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The unfinished records of a queue on one partition that are in memory. It keeps which records wait, which worker has
 * each of the others, and the reason of each record's last settlement. Used on the queues' thread.
 */
final class KnownRecords {
    private static final long RECENT_BYTES = 8 << 20;

    private final LiveQueue queue;
    private final ShardTime shardTime;
    private final Backlog backlog;
    private final Leases leases = new Leases();
    private final RecentDeliveries recent;

    /** Has an entry for each record with a row, and for no other. */
    private final ShrinkingMap<Row> rows = new ShrinkingMap<>();

    private long reasonChars;

    private long lastLeaseNanos;

    /**
     * @param reason why the record was returned
     * @param changedMicros shard time of the row's last known change
     */
    private record Row(String reason, long changedMicros) {}

    KnownRecords(LiveQueue queue, ShardTime shardTime) {
        this.queue = queue;
        this.shardTime = shardTime;
        this.backlog = new Backlog(shardTime::nanosAt);
        shardTime.onSkip(backlog::skip);
        this.recent = new RecentDeliveries(RECENT_BYTES, queue.cacheMemory());
    }

    Backlog backlog() {
        return backlog;
    }

    Leases leases() {
        return leases;
    }

    /** Returns the cache of waiting records' bytes. */
    RecentDeliveries recent() {
        return recent;
    }

    /** Sets when the last lease was granted, by any leader. */
    void lastLease(long nanos) {
        lastLeaseNanos = nanos;
    }

    /** Adds a record that has a row, in the state of that row. */
    void add(QueueRecord row) {
        RecordFacts facts = queue.settings().keyed() ? row.facts() : row.facts().withoutKey();
        putRow(row.offset(), new Row(row.reason(), row.changedMicros()));
        if (row.state() == State.LEASED) {
            Long key = facts.keyHash();
            boolean isFree = key == null || !backlog.isOut(key);
            addOut(row.offset(), isFree ? facts : facts.withoutKey(), row.attempt(), row.failures());
        } else if (row.isLater()) {
            backlog.addDue(row.offset(), facts, row.dueMicros());
        } else {
            long due = shardTime.nanosAt(row.dueMicros());
            backlog.add(row.offset(), facts, row.attempt(), row.failures(), due);
        }
    }

    /**
     * Adds a ready record that has no row.
     *
     * @param record null: it cannot be read
     */
    void addFirst(long offset, RecordFacts facts, @Nullable LogRecord record, long now) {
        JobLoader.measure(backlog.add(offset, facts, valueBytes(record), now), record);
    }

    /** Returns the size that counts against the byte limit of a strict queue. */
    static int valueBytes(@Nullable LogRecord record) {
        byte[] value = record == null ? null : record.value();
        return value == null ? 0 : value.length;
    }

    /** Adds those rows that wait and are not in memory yet. */
    void addMissing(List<QueueRecord> read) {
        read.stream()
                .filter(row -> row.state() == State.READY && !hasRow(row.offset()) && leases.get(row.offset()) == null)
                .forEach(this::add);
    }

    /** Adds a record that a worker may have. Its lease is assumed to have begun when the last lease was granted. */
    void addOut(long offset, RecordFacts facts, int attempt, int failures) {
        Job job = backlog.addOut(offset, facts, attempt, failures);
        leases.add(new Lease(job, null, attempt, lastLeaseNanos, lastLeaseNanos + queue.leaseNanos()));
    }

    /** Returns the leased records, in any order. */
    List<UnackedMessage> unacked() {
        long now = queue.nanos();
        return leases.stream().map(lease -> unacked(lease, now)).toList();
    }

    private UnackedMessage unacked(Lease lease, long now) {
        Job job = lease.job();
        Worker holder = lease.holder();
        return new UnackedMessage(
                job.offset(),
                lease.attempt(),
                job.failures(),
                reason(job.offset()),
                TimeUnit.NANOSECONDS.toMillis(Math.max(0, now - lease.startNanos())),
                holder == null ? null : holder.identity());
    }

    boolean hasRow(long offset) {
        return rows.get(offset) != null;
    }

    /** Whether the lease of a record may write a row. */
    boolean needsRow(Job job) {
        return job.facts().priority() > 0 || hasRow(job.offset());
    }

    /** Notes that a record now has a row, without a reason so far. */
    void gotRow(long offset) {
        putRow(offset, new Row("", 0));
    }

    /** Returns the reason of the last settlement; empty: none. */
    String reason(long offset) {
        Row row = rows.get(offset);
        return row == null ? "" : row.reason();
    }

    /** Whether a record has returned at a shard time or later. */
    boolean isReturnedSince(long offset, long micros) {
        Row row = rows.get(offset);
        return row != null && row.changedMicros() >= micros;
    }

    /** Whether all leases of earlier leaders had ended at a shard time. */
    boolean wereLeasesOverAt(long micros) {
        long sinceEndNanos = queue.nanos() - (lastLeaseNanos + queue.leaseNanos());
        return shardTime.micros() - TimeUnit.NANOSECONDS.toMicros(sinceEndNanos) < micros;
    }

    /** Removes a leased record that is done or dead. */
    void done(Job job) {
        forgotten(job.offset());
        backlog.done(job);
    }

    /** Returns a leased record to the waiting ones, in the state of its row. */
    void back(Job job, QueueRecord row) {
        putRow(row.offset(), new Row(row.reason(), row.changedMicros()));
        backlog.back(job, row.attempt(), row.failures(), shardTime.nanosAt(row.dueMicros()));
    }

    /** Removes a waiting record that is not to be delivered any more. The backlog has removed it before. */
    void forgotten(long offset) {
        recent.take(offset);
        uncount(rows.remove(offset));
    }

    private void putRow(long offset, Row row) {
        reasonChars += row.reason().length();
        uncount(rows.put(offset, row));
    }

    private void uncount(@Nullable Row row) {
        reasonChars -= row == null ? 0 : row.reason().length();
    }

    Stream<Long> rowOffsets() {
        return rows.keySet().stream();
    }

    /** Returns a copy of the offsets that have a row or a lease. */
    Set<Long> rowsAndLeases() {
        return Stream.concat(
                        rowOffsets(), leases.stream().map(lease -> lease.job().offset()))
                .collect(Collectors.toSet());
    }

    /** Returns the size in the unit of {@link FeedMemory}. */
    long entries() {
        return reasonChars * Character.BYTES / FeedMemory.ENTRY_BYTES
                + backlog.size()
                + backlog.keys()
                + backlog.out()
                + rows.size();
    }
}
