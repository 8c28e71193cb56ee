package io.millrace.client;

import com.google.protobuf.ByteString;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.error.FaultException;
import io.millrace.v1.FieldFilter;
import io.millrace.v1.HeaderFilter;
import io.millrace.v1.SearchRequest;
import io.millrace.v1.SubscribedRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A search that the broker runs. A record must match all conditions. Records of aborted and open transactions are
 * omitted. The conditions also apply to the JSON of keys and values with a schema, which {@link MillraceClient#decode}
 * returns. Not thread safe.
 */
public final class SearchBuilder {
    private final SearchRequest.Builder request = SearchRequest.newBuilder();
    private final Target target;

    /** Runs searches in a topic or in a queue. */
    interface Target {
        SearchProgress search(
                SearchRequest request, Consumer<ConsumerRecord> matches, Consumer<SearchProgress> listener);
    }

    SearchBuilder(Target target) {
        this.target = target;
    }

    SearchBuilder(UnaryCalls brokers, String topic) {
        this((search, matches, listener) -> new SearchRun(
                        brokers,
                        search.toBuilder().setTopic(topic).build(),
                        one -> matches.accept(record(topic, one)),
                        listener)
                .run());
    }

    /** Requires this key. The key's partition is scanned first. */
    public SearchBuilder key(byte[] key) {
        request.setKey(ByteString.copyFrom(key));
        return this;
    }

    /** Scans only the key's partition. This misses records that were placed differently, or before partitions were added. */
    public SearchBuilder keyPartitionOnly() {
        request.setKeyPartitionOnly(true);
        return this;
    }

    /** Requires a literal text in the key, the value or a header value. */
    public SearchBuilder text(String text, boolean ignoreCase) {
        request.setText(text).setIgnoreCase(ignoreCase);
        return this;
    }

    /** Requires a header, with any value if {@code value} is null. */
    public SearchBuilder header(String name, byte @Nullable [] value) {
        HeaderFilter.Builder filter = request.addHeadersBuilder().setKey(name);
        if (value != null) {
            filter.addValues(ByteString.copyFrom(value));
        }
        return this;
    }

    /** Requires a JSON field, such as {@code items.0.sku} or {@code /items/0/sku}, with any value if that is null. */
    public SearchBuilder field(String path, @Nullable String value) {
        FieldFilter.Builder filter = request.addFieldsBuilder().setPath(path);
        if (value != null) {
            filter.setValue(value);
        }
        return this;
    }

    /** Requires a timestamp at or after this time. */
    public SearchBuilder since(Instant time) {
        request.setFromMillis(time.toEpochMilli());
        return this;
    }

    /** Requires a timestamp before this time. */
    public SearchBuilder until(Instant time) {
        request.setToMillis(time.toEpochMilli());
        return this;
    }

    /** Sets the offsets to scan, at most one range for each partition. Empty: the whole topic. */
    public SearchBuilder ranges(List<OffsetRange> ranges) {
        request.clearRanges();
        ranges.forEach(range -> request.addRanges(range.toWire()));
        return this;
    }

    /** Waits for new records until a limit is reached. Starts at the log end, unless ranges or a start time are set. */
    public SearchBuilder follow() {
        request.setFollow(true);
        return this;
    }

    /** Scans each partition backwards, and merges the matches by their timestamps. */
    public SearchBuilder newestFirst() {
        request.setNewestFirst(true);
        return this;
    }

    /** Sets the maximum number of matches. Default: 100. */
    public SearchBuilder limit(long matches) {
        request.setLimit(matches);
        return this;
    }

    /** Sets the number of stored bytes after which the scan ends. Default: 4 GiB. */
    public SearchBuilder maxBytes(long bytes) {
        request.setMaxBytes(bytes);
        return this;
    }

    /** Sets the time after which the scan ends. Default: 20 s; at most 10 minutes. */
    public SearchBuilder maxTime(Duration time) {
        request.setMaxMillis(time.toMillis());
        return this;
    }

    /** Runs the search without reports of its progress. */
    public SearchProgress run(Consumer<ConsumerRecord> matches) {
        return run(matches, progress -> {});
    }

    /**
     * Runs the search, and returns how it ended. An interrupt, or an exception from a callback, cancels it. If
     * a leader changes or the broker stops, it continues without a gap or a duplicate.
     *
     * @param matches called on this thread, in offset order within each partition, or in reverse with {@link #newestFirst}
     * @param listener called on this thread, after the matches that precede the progress
     * @throws MillraceException on failure; the search can resume from the last progress
     */
    public SearchProgress run(Consumer<ConsumerRecord> matches, Consumer<SearchProgress> listener) {
        try {
            return target.search(request.build(), matches, listener);
        } catch (FaultException e) {
            throw Failures.of(e);
        }
    }

    private static ConsumerRecord record(String topic, SubscribedRecord wire) {
        return new ConsumerRecord(
                topic,
                wire.getPartition(),
                wire.getOffset(),
                wire.getTimestampMillis(),
                wire.hasKey() ? wire.getKey().toByteArray() : null,
                wire.hasValue() ? wire.getValue().toByteArray() : null,
                wire.getHeadersList().stream().map(QueueWorker::header).toList(),
                -1);
    }
}
