package io.millrace.broker.config;

/**
 * The memory limits of a broker's features, which follow from its heap and from {@code limits.bytes-in-flight}. Pure.
 *
 * <p>Each feature may reach its limit while the others are idle, so the limits add up to more than the heap. There is no
 * common ceiling, because it would refuse loads that fit. Instead, some limits are lowered while the heap is nearly full.
 */
public record MemoryBudget(long heapBytes, long bytesInFlight) {
    private static final long MIB = 1 << 20;

    /**
     * The limits of the lanes of requests, responses and deliveries, and of what AMQP clients hold beside them.
     *
     * @param queueBytes for the records that queues load and for their deliveries together
     */
    public record Lanes(long bytesInFlight, long queueBytes) {
        /** Each partition of a fetch session has a watch in its shard, so this also limits the number of watches. */
        private static final long MAX_SESSION_BYTES = 48 * MIB;

        /** Returns the limit of each lane of requests or responses. */
        public long fullBytes() {
            return bytesInFlight / 2;
        }

        /** Returns the limit of parsed requests, and likewise of incomplete requests that may be forwarded. */
        public long halfBytes() {
            return bytesInFlight / 4;
        }

        /** Returns the limit of each of the two lanes of queues. */
        public long queueLaneBytes() {
            return queueBytes / 2;
        }

        public long fetchSessionBytes() {
            return Math.min(bytesInFlight / 4, MAX_SESSION_BYTES);
        }

        /** Returns the limit of the state of gRPC streams. Streams of one size class can use at most five eighths of it. */
        public long streamBytes() {
            return bytesInFlight * 3 / 2;
        }

        public long amqpSessionBytes() {
            return bytesInFlight / 2;
        }

        public long amqpUnackedBytes() {
            return bytesInFlight / 2;
        }

        public long amqpTransactionBytes() {
            return bytesInFlight / 4;
        }

        public long amqpReplyBytes() {
            return bytesInFlight / 8;
        }
    }

    /** Returns the budget in which {@code limits.bytes-in-flight} has its default. */
    public static MemoryBudget ofHeap(long heapBytes) {
        return new MemoryBudget(heapBytes, Math.max(16 * MIB, Math.min(heapBytes / 5, spareThird(heapBytes))));
    }

    /** Returns a third of the heap that is left beside the broker's own objects and a few messages of the maximum size. */
    static long spareThird(long heapBytes) {
        return (heapBytes - 160 * MIB) / 3;
    }

    /** By default, each lane of queues has an eighth of the heap. */
    public Lanes lanes() {
        return new Lanes(bytesInFlight, bytesInFlight * 5 / 4);
    }

    /** Returns the limit of the feeds, of which each serves one queue on one partition. */
    public long feedBytes() {
        return heapBytes / 4;
    }

    /** Returns the limit of the records and leases that the feeds keep track of. */
    public long feedEntryBytes() {
        return heapBytes / 6;
    }

    public long groupMemberBytes() {
        return Math.max(16 * MIB, bytesInFlight / 2);
    }

    /** Returns the limit of the cached schema registries. Parsed schemas get half as much in addition. */
    public long schemaBytes() {
        return heapBytes / 8;
    }

    /** Returns the limit of the Raft entries that all shards retain for replicas that are behind. */
    public long retainedEntryBytes() {
        return heapBytes / 8;
    }

    public long offloadedBlockBytes() {
        return heapBytes / 16;
    }

    /** Returns the limit of the unused arrays that the gRPC listener keeps for large requests. */
    public long pooledArrayBytes() {
        return heapBytes / 16;
    }

    /** Returns the limit of each kind of buffer that the connections of a port fill before they have a grant. */
    public long connectionBufferBytes() {
        return heapBytes / 16;
    }

    /** Returns the limit of the responses in flight while a shard is copied. A broker copies one shard at a time. */
    public long shardCopyBytes() {
        return heapBytes / 32;
    }

    /** Returns the maximum size of a single block or response that exists in several copies while it is converted. */
    public long largestBlockBytes() {
        return heapBytes / 8;
    }

    /** Returns the sum of the limits on what clients keep for as long as they like. */
    public long stateBytes() {
        Lanes lanes = lanes();
        long amqp = lanes.amqpSessionBytes()
                + lanes.amqpUnackedBytes()
                + lanes.amqpTransactionBytes()
                + lanes.amqpReplyBytes();
        return feedBytes() + feedEntryBytes() + groupMemberBytes() + lanes.streamBytes() + amqp;
    }

    /** Returns the sum of the lanes on the heap: requests, forwarded and parsed ones, loaded records and fetch sessions. */
    public long requestBytes() {
        Lanes lanes = lanes();
        return 2 * lanes.fullBytes() + lanes.halfBytes() + lanes.queueLaneBytes() + lanes.fetchSessionBytes();
    }

    public long cacheBytes() {
        return schemaBytes() + schemaBytes() / 2 + retainedEntryBytes() + offloadedBlockBytes() + pooledArrayBytes();
    }
}
