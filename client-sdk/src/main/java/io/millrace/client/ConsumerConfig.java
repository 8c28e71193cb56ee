package io.millrace.client;

import java.time.Duration;
import java.util.Map;

/**
 * The immutable configuration of a {@link Consumer}, created with the builder or from properties. In properties,
 * durations are in milliseconds.
 *
 * @param prefetchBytes {@code prefetch.bytes}: maximum size of prefetched records. Default: 32 MiB or an eighth of the
 *     heap, whichever is less
 * @param fetchBytes {@code fetch.bytes}: maximum size of a response; a larger batch is returned on its own
 * @param partitionFetchBytes {@code partition.fetch.bytes}: maximum bytes per partition in a response. While few
 *     partitions have a backlog, each gets its share of the prefetch instead, if that is larger
 * @param minBytes {@code min.bytes}: the broker responds once this much data is available, or after
 *     {@code max.wait.millis}
 * @param maxWait {@code max.wait.millis}: maximum time that the broker waits for records
 * @param requestTimeout {@code request.timeout.millis}: the connection is considered broken if a response takes longer
 *     than this plus {@code max.wait.millis}
 * @param maxPollRecords {@code max.poll.records}: maximum number of records returned by one {@link Consumer#poll}
 * @param outOfRange {@code out.of.range}: what to do when retention has deleted the records at the position. After
 *     a gap from compaction, every choice but {@code FAIL} logs it and continues at the position
 * @param troubleTimeout {@code trouble.timeout.millis}: {@link Consumer#poll} throws once a partition has been
 *     unreadable for this long; 0 disables this, and {@link Consumer#trouble} reports the cause
 * @param isolation {@code isolation}: whether records of open and aborted transactions are returned
 * @param rack {@code rack}: the consumer reads from a replica in this rack, if the brokers have
 *     {@code cluster.follower-reads}. Empty: it reads from the leaders
 */
public record ConsumerConfig(
        long prefetchBytes,
        int fetchBytes,
        int partitionFetchBytes,
        int minBytes,
        Duration maxWait,
        Duration requestTimeout,
        int maxPollRecords,
        OutOfRange outOfRange,
        Duration troubleTimeout,
        Isolation isolation,
        String rack) {

    public ConsumerConfig {
        Settings.within("prefetch.bytes", prefetchBytes, 64 << 10, 16L << 30);
        Settings.within("fetch.bytes", fetchBytes, 1 << 10, 64 << 20);
        Settings.within("partition.fetch.bytes", partitionFetchBytes, 1 << 10, 64 << 20);
        Settings.within("min.bytes", minBytes, 1, 64 << 20);
        Settings.within("max.wait.millis", maxWait, Duration.ZERO, Duration.ofMinutes(1));
        Settings.within("request.timeout.millis", requestTimeout, Duration.ofMillis(1), Duration.ofHours(1));
        Settings.within("trouble.timeout.millis", troubleTimeout, Duration.ZERO, Duration.ofDays(1));
        Settings.within("max.poll.records", maxPollRecords, 1, 1 << 20);
        Settings.within("the length of rack", rack.length(), 0, Short.MAX_VALUE);
    }

    public static Builder builder() {
        return new Builder();
    }

    /** Returns the default configuration. */
    public static ConsumerConfig defaults() {
        return builder().build();
    }

    /** Parses properties. Throws {@link IllegalArgumentException} for an unknown key or an invalid value. */
    public static ConsumerConfig fromProperties(Map<String, String> properties) {
        Settings settings = new Settings(properties);
        Builder builder = builder();
        builder.read(settings);
        settings.finish();
        return builder.build();
    }

    /** Returns a builder initialized with this configuration. */
    public Builder toBuilder() {
        Builder builder = new Builder();
        builder.prefetchBytes = prefetchBytes;
        builder.fetchBytes = fetchBytes;
        builder.partitionFetchBytes = partitionFetchBytes;
        builder.minBytes = minBytes;
        builder.maxWait = maxWait;
        builder.requestTimeout = requestTimeout;
        builder.maxPollRecords = maxPollRecords;
        builder.outOfRange = outOfRange;
        builder.troubleTimeout = troubleTimeout;
        builder.isolation = isolation;
        builder.rack = rack;
        return builder;
    }

    /** What the consumer does when its position is out of range. */
    public enum OutOfRange {
        /** {@link Consumer#poll} throws {@link OffsetOutOfRangeException} until the caller seeks. */
        FAIL,
        /** Resets to the log start and logs the skipped range. */
        START,
        /** Resets to the log end and logs the skipped range. */
        END
    }

    /** The transaction isolation level. */
    public enum Isolation {
        READ_UNCOMMITTED,
        READ_COMMITTED
    }

    private static long defaultPrefetchBytes() {
        return Math.max(1L << 20, Math.min(32L << 20, Runtime.getRuntime().maxMemory() / 8));
    }

    /** Builds a {@link ConsumerConfig}, starting from the defaults. Not thread safe. */
    public static final class Builder {
        private long prefetchBytes = defaultPrefetchBytes();
        private int fetchBytes = 4 << 20;
        private int partitionFetchBytes = 1 << 20;
        private int minBytes = 1;
        private Duration maxWait = Duration.ofMillis(500);
        private Duration requestTimeout = Duration.ofSeconds(10);
        private int maxPollRecords = 4096;
        private OutOfRange outOfRange = OutOfRange.FAIL;
        private Duration troubleTimeout = Duration.ZERO;
        private Isolation isolation = Isolation.READ_COMMITTED;
        private String rack = "";

        private Builder() {}

        public Builder prefetchBytes(long value) {
            this.prefetchBytes = value;
            return this;
        }

        public Builder fetchBytes(int value) {
            this.fetchBytes = value;
            return this;
        }

        public Builder partitionFetchBytes(int value) {
            this.partitionFetchBytes = value;
            return this;
        }

        public Builder minBytes(int value) {
            this.minBytes = value;
            return this;
        }

        public Builder maxWait(Duration value) {
            this.maxWait = value;
            return this;
        }

        public Builder requestTimeout(Duration value) {
            this.requestTimeout = value;
            return this;
        }

        public Builder maxPollRecords(int value) {
            this.maxPollRecords = value;
            return this;
        }

        public Builder troubleTimeout(Duration value) {
            this.troubleTimeout = value;
            return this;
        }

        public Builder outOfRange(OutOfRange value) {
            this.outOfRange = value;
            return this;
        }

        public Builder isolation(Isolation value) {
            this.isolation = value;
            return this;
        }

        public Builder rack(String value) {
            this.rack = value;
            return this;
        }

        void read(Settings settings) {
            settings.integer("prefetch.bytes", this::prefetchBytes);
            settings.int32("fetch.bytes", this::fetchBytes);
            settings.int32("partition.fetch.bytes", this::partitionFetchBytes);
            settings.int32("min.bytes", this::minBytes);
            settings.millis("max.wait.millis", this::maxWait);
            settings.millis("request.timeout.millis", this::requestTimeout);
            settings.int32("max.poll.records", this::maxPollRecords);
            settings.millis("trouble.timeout.millis", this::troubleTimeout);
            settings.choice("out.of.range", OutOfRange.class, this::outOfRange);
            settings.choice("isolation", Isolation.class, this::isolation);
            settings.text("rack", this::rack);
        }

        public ConsumerConfig build() {
            return new ConsumerConfig(
                    prefetchBytes,
                    fetchBytes,
                    partitionFetchBytes,
                    minBytes,
                    maxWait,
                    requestTimeout,
                    maxPollRecords,
                    outOfRange,
                    troubleTimeout,
                    isolation,
                    rack);
        }
    }
}
