package io.millrace.broker.config;

/**
 * The resources of a broker, and the sizes that follow from them. In a container they are its limits. Pure.
 *
 * <p>Sizes grow with the cores, as far as the heap and the memory beside it allow. So a small heap keeps a broker small
 * on any machine.
 *
 * <pre>
 * memory  | heap | the JVM itself | indexes | direct memory                  | page cache |
 *                                           | tails: 2/5 | buffers: the rest |
 * </pre>
 *
 * @param directLimitBytes the JVM's limit for direct buffers, which by default equals the heap
 */
public record Machine(int cores, long memoryBytes, long heapBytes, long directLimitBytes) {
    private static final long MIB = 1 << 20;

    /** An estimate for classes, compiled code and stacks. The collector's tables grow with the heap. */
    private static final long JVM_BYTES = 160 * MIB;

    private static final long MIN_TAIL_BYTES = 16 * MIB;

    /** Each shard per broker adds three replicas to a broker, and each should have a tail of 32 MiB. */
    private static final long SHARD_BYTES = 3 * 32 * MIB;

    /** A pool gets one thread for this much memory, because each thread may hold buffers of several MiB. */
    private static final long THREAD_BYTES = 60 * MIB;

    public Machine {
        if (cores < 1 || memoryBytes < 1 || heapBytes < 1 || directLimitBytes < 1) {
            throw new IllegalArgumentException("the cores and memory sizes of a machine must be positive");
        }
    }

    /** Returns a machine with ample memory beside this heap, for a broker that must not depend on the real one. */
    public static Machine of(int cores, long heapBytes) {
        return new Machine(cores, 4 * heapBytes + 1024 * MIB, heapBytes, heapBytes);
    }

    /** Returns the data shards per broker that this machine proposes for a new cluster. Two need only the smallest tails. */
    public int shards() {
        boolean fitsTwo = 2 * 3 * MIN_TAIL_BYTES < directBytes();
        return (int) within(1, cores / 4, within(fitsTwo ? 2 : 1, allTailsBytes() / SHARD_BYTES, 8));
    }

    public int readerThreads() {
        return threads(4, 2 * cores, 64);
    }

    /** Returns the threads of each pool that validates compressed batches concurrently. */
    public int validationThreads() {
        return threads(1, cores / 2, 16);
    }

    /** Returns the network threads of the Kafka listener, and likewise those of the AMQP listener. */
    public int listenerThreads() {
        return Math.max(1, cores / 4);
    }

    /** Returns the network threads for Raft calls. */
    public int raftThreads() {
        return threads(1, cores / 4, 4);
    }

    /** Returns the network threads for large payloads between brokers. */
    public int payloadThreads() {
        return threads(2, cores / 2, 8);
    }

    /** Returns the threads that flush and compact the indexes. */
    public int indexThreads() {
        return threads(2, cores / 4, 8);
    }

    /** Returns the arenas of a buffer pool in which each holds this much, so that they take an eighth of the direct memory. */
    public int arenas(long arenaBytes) {
        return (int) within(1, directBytes() / 8 / arenaBytes, listenerThreads());
    }

    /** Returns the maximum direct memory for the records of responses. */
    public long responseBufferBytes() {
        return directBytes() / 8;
    }

    /** Returns the maximum direct memory for replicated payloads that wait for their Raft entries. */
    public long payloadBytes() {
        return directBytes() / 4;
    }

    /** Returns the native memory of all indexes together. */
    public long indexBytes() {
        long wanted = within(64 * MIB, heapBytes / 4, cacheBytesByCores());
        return within(16 * MIB, spareBytes() / 8, wanted);
    }

    /**
     * Returns the memory for the newest records of each replica.
     *
     * @param replicas of data shards on this broker
     * @param bytesInFlight the value of {@code limits.bytes-in-flight}
     */
    public int tailBytes(int replicas, long bytesInFlight) {
        long wanted = Math.min(cacheBytesByCores(), bytesInFlight / 2);
        return (int) within(MIN_TAIL_BYTES, Math.min(wanted, allTailsBytes() / Math.max(1, replicas)), 512 * MIB);
    }

    /** Returns the direct memory that both the JVM's limit and the machine allow. */
    public long directBytes() {
        return within(0, spareBytes() - indexBytes(), directLimitBytes);
    }

    /** Returns whether the smallest tails of this many replicas leave at least half of the direct memory for buffers. */
    public boolean hasRoomFor(int replicas) {
        return Math.max(1, replicas) * MIN_TAIL_BYTES <= directBytes() / 2;
    }

    private long allTailsBytes() {
        return directBytes() / 5 * 2;
    }

    /** The traffic that a cache must cover grows with the cores. */
    private long cacheBytesByCores() {
        return 32 * MIB * Math.max(2, cores);
    }

    private long spareBytes() {
        return memoryBytes - heapBytes - heapBytes / 16 - JVM_BYTES;
    }

    private int threads(int min, int wanted, int max) {
        return (int) within(min, Math.min(wanted, Math.min(heapBytes, directBytes()) / THREAD_BYTES), max);
    }

    private static long within(long min, long value, long max) {
        return Math.max(min, Math.min(max, value));
    }
}
