package io.millrace.broker.queue;

import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueuePolicy;
import io.millrace.broker.queue.source.FeedLog;
import io.millrace.broker.queue.source.MessageTerms;
import io.millrace.broker.queue.source.ReadMemory;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.broker.queue.state.Job;
import io.millrace.record.LogRecord;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Applies a queue's new time to live to the records in memory, by reading them again. So the result does not depend on
 * how far the feed had read. A record with a row keeps the expiry in that row. Used on the queues' thread.
 */
final class ExpiryUpdate {
    private static final int MAX_AT_ONCE = 10_000;

    private final LiveQueue queue;
    private final FeedLog log;
    private final RecordSource source;
    private final KnownRecords known;
    private final Runnable onRead;
    private final NavigableMap<Long, Job> outdated = new TreeMap<>();
    private long ttlMillis;
    private boolean isReading;

    /** @param end the requested offsets from here on were left for another read */
    private record Read(List<LogRecord> records, List<MessageTerms> terms, long end) {}

    ExpiryUpdate(LiveQueue queue, FeedLog log, RecordSource source, KnownRecords known, Runnable onRead) {
        this.queue = queue;
        this.log = log;
        this.source = source;
        this.known = known;
        this.onRead = onRead;
        this.ttlMillis = queue.policy().maxAgeMillis();
    }

    /** Whether records wait for their new expiry. None may be assigned meanwhile. */
    boolean isRunning() {
        return !outdated.isEmpty();
    }

    /** Begins the next read, if one is needed. */
    void readOn() {
        QueuePolicy policy = queue.policy();
        if (policy.maxAgeMillis() != ttlMillis) {
            ttlMillis = policy.maxAgeMillis();
            known.backlog()
                    .waiting()
                    .filter(job -> !known.hasRow(job.offset()))
                    .forEach(job -> outdated.put(job.offset(), job));
        }
        if (isReading || outdated.isEmpty()) {
            return;
        }
        isReading = true;
        NavigableSet<Long> offsets =
                outdated.keySet().stream().limit(MAX_AT_ONCE).collect(Collectors.toCollection(TreeSet::new));
        log.load(memory -> read(offsets, policy.settings(), memory), read -> {
            isReading = false;
            if (policy.maxAgeMillis() == ttlMillis) {
                apply(read);
                offsets.headSet(read.end()).forEach(outdated::remove);
            }
            onRead.run();
        });
    }

    private Read read(NavigableSet<Long> offsets, QueueEntry.Settings settings, ReadMemory memory) {
        RecordSource.Selected found = source.getFound(offsets, memory);
        List<LogRecord> records = List.copyOf(new TreeMap<>(found.records()).values());
        return new Read(records, source.terms(records, settings), found.end());
    }

    private void apply(Read read) {
        for (int i = 0; i < read.records().size(); i++) {
            Job job = Objects.requireNonNull(outdated.get(read.records().get(i).offset()));
            known.backlog().setExpiry(job, read.terms().get(i).facts().expiresMicros());
        }
    }
}
