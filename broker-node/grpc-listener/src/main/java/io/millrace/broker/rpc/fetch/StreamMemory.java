package io.millrace.broker.rpc.fetch;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;

/**
 * The memory that a stream keeps for as long as it is open: its request, and the state of its partitions. Used by one thread
 * at a time; any thread may close it.
 */
final class StreamMemory implements AutoCloseable {
    private static final int STREAM_BYTES = 8 << 10;

    /** A partition's position and bounds, and its part in a waiting fetch with the watch, without names. */
    private static final int PARTITION_BYTES = 1 << 10;

    private final Topic topic;
    private final long requestBytes;
    private final long partitionBytes;
    private final Grant grant;
    private int partitions;

    /**
     * Faults: OVERLOADED.
     *
     * @param requestBytes the size of the parsed request
     */
    StreamMemory(Admission admission, Caller caller, Topic topic, String group, long requestBytes, int partitions) {
        this.topic = topic;
        this.requestBytes = requestBytes;
        this.partitionBytes = (long) PARTITION_BYTES + topic.name().length() + group.length();
        this.partitions = partitions;
        Grant admitted = admission.tryAdmit(caller, Lane.STREAM, bytes(partitions));
        if (admitted == null) {
            throw refusal(partitions);
        }
        this.grant = admitted;
    }

    /** Covers another number of partitions. Faults: OVERLOADED. */
    void resize(int count) {
        if (count != partitions && !grant.tryResize(bytes(count))) {
            throw refusal(count);
        }
        partitions = count;
    }

    private long bytes(int count) {
        return STREAM_BYTES + requestBytes + count * partitionBytes;
    }

    private RuntimeException refusal(int count) {
        boolean isFilter = requestBytes > Math.max(STREAM_BYTES, count * partitionBytes);
        String need = isFilter
                ? "the filters and bookmarks of its request need " + (requestBytes >> 10)
                        + " KiB. Use fewer filter values"
                : "its " + count + " partitions need " + (bytes(count) >> 10) + " KiB. Read fewer partitions";
        return Faults.failed(
                ErrorCode.OVERLOADED,
                topic.resource(),
                "The broker's memory for open streams is used up (limits.bytes-in-flight), and cannot hold this one: "
                        + need + ", close other streams, or try another broker.");
    }

    @Override
    public void close() {
        grant.close();
    }
}
