package io.millrace.kafka.wire;

import io.millrace.broker.admission.Admission;
import io.millrace.kafka.api.Api;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;

/**
 * Parses a request with Kafka's generated classes, limits its lists, and estimates the memory of the result.
 *
 * <p>The generated code reads the length of each list, compares it with {@link #remaining}, and then reads the
 * elements. It calls that method for nothing else, so that call is where a list is checked.
 */
final class RequestParser extends ByteBufferAccessor {
    /** The memory of one element of a list, with the state of its handler and its part of the response. */
    static final int ELEMENT_BYTES = 256;

    static final int MAX_LIST = 100_000;
    static final int MAX_ELEMENTS = 200_000;
    static final int MAX_KEYED_LIST = 10_000;
    static final int MAX_KEYED_ELEMENTS = 50_000;

    /**
     * The APIs whose requests have lists that Kafka parses into hash tables, in quadratic time if the keys collide:
     * Produce, JoinGroup, CreateTopics, OffsetForLeaderEpoch, AlterConfigs, AlterReplicaLogDirs, DescribeLogDirs,
     * CreatePartitions, ElectLeaders, IncrementalAlterConfigs, OffsetDelete, ShareFetch, ShareAcknowledge and AlterShareGroupOffsets.
     */
    private static final Set<Integer> KEYED = Set.of(0, 11, 19, 23, 33, 34, 35, 37, 43, 44, 47, 78, 79, 91);

    private final int maxList;
    private final int maxElements;
    private final long maxBytes;
    private int lastNumber;
    private int elements;
    private long bytes;

    /** @param bytes the estimated memory of the request, without record batches, which stay in the frame */
    record Parsed(String clientId, ApiMessage request, long bytes) {}

    /** Ends an attempt whose result would need more memory than it may use. */
    private static final class TooLargeException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        TooLargeException() {
            super(null, null, false, false);
        }
    }

    private RequestParser(ByteBuffer frame, boolean isKeyed, long maxBytes) {
        super(frame.duplicate());
        this.maxList = isKeyed ? MAX_KEYED_LIST : MAX_LIST;
        this.maxElements = isKeyed ? MAX_KEYED_ELEMENTS : MAX_ELEMENTS;
        this.maxBytes = maxBytes;
    }

    /**
     * Returns null if the result needs more than {@code maxBytes}.
     *
     * @throws BadFrameException if the frame is no valid request, or a list is too long
     */
    static @Nullable Parsed parse(Api api, short version, ByteBuffer frame, long maxBytes) throws BadFrameException {
        RequestParser parser = new RequestParser(frame, KEYED.contains((int) api.key()), maxBytes);
        try {
            RequestHeaderData header = new RequestHeaderData(parser, api.requestHeaderVersion(version));
            ApiMessage request = api.reader().apply(parser, version);
            return new Parsed(header.clientId() == null ? "" : header.clientId(), request, parser.bytes);
        } catch (TooLargeException e) {
            return null;
        } catch (RuntimeException e) {
            throw new BadFrameException("failed to parse a request with API key " + api.key() + ": "
                    + (e.getMessage() == null ? "the request is truncated" : e.getMessage()));
        }
    }

    /** Whether the beginning of a Produce request shows that its client expects a response. */
    static boolean expectsResponse(Api produce, ByteBuffer beginning) {
        RequestParser parser = new RequestParser(beginning, false, Admission.SMALL_BYTES);
        try {
            short version = beginning.getShort(beginning.position() + Short.BYTES);
            var _ = new RequestHeaderData(parser, produce.requestHeaderVersion(version));
            int transactionalIdLength =
                    version >= produce.firstFlexible() ? parser.readUnsignedVarint() - 1 : parser.readShort();
            parser.readArray(Math.max(0, transactionalIdLength));
            return parser.readShort() != 0; // acks
        } catch (RuntimeException e) {
            return false; // too little has arrived
        }
    }

    @Override
    public int readInt() {
        lastNumber = super.readInt();
        return lastNumber;
    }

    @Override
    public int readUnsignedVarint() {
        int number = super.readUnsignedVarint();
        lastNumber = number - 1; // the length of a compact list
        return number;
    }

    @Override
    public int remaining() {
        int length = Math.max(0, lastNumber);
        lastNumber = 0;
        if (length > maxList) {
            throw new IllegalArgumentException(
                    "a list has " + length + " elements, but the maximum is " + maxList + "; split the request");
        }
        count(length);
        return super.remaining();
    }

    /** Reads a string, a field of bytes, or an unknown tagged field. */
    @Override
    public byte[] readArray(int size) {
        if (size < 0 || size > buffer().remaining()) {
            throw new IllegalArgumentException("a field of " + size + " bytes extends beyond the end of the request");
        }
        charge(2L * size); // a string may take two bytes for each one
        byte[] array = new byte[size];
        buffer().get(array);
        return array;
    }

    @Override
    public List<RawTaggedField> readUnknownTaggedField(List<RawTaggedField> unknowns, int tag, int size) {
        count(1);
        return super.readUnknownTaggedField(unknowns, tag, size);
    }

    private void count(int more) {
        elements += more;
        if (elements > maxElements) {
            throw new IllegalArgumentException(
                    "the request's lists have more than " + maxElements + " elements in total; split the request");
        }
        charge((long) more * ELEMENT_BYTES);
    }

    private void charge(long more) {
        bytes += more;
        if (bytes > maxBytes) {
            throw new TooLargeException();
        }
    }
}
