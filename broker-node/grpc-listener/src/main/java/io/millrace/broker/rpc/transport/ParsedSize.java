package io.millrace.broker.rpc.transport;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that the objects of one request will take, before the request is parsed. An element of two bytes
 * on the wire becomes objects of hundreds of bytes, so the wire size says little. The estimate includes what a service
 * builds for each element, such as its result. It excludes the contents of strings and byte fields.
 *
 * <p>Each method throws INVALID_REQUEST as soon as a limit is exceeded. Used by one thread.
 */
public final class ParsedSize {
    /** Maximum number of elements of one repeated field. */
    public static final int MAX_ELEMENTS = 1_000_000;

    private static final int MAX_DEPTH = 32;

    /** A message in a list of the request itself, which has a result, or an unknown field. */
    private static final int ITEM_BYTES = 256;

    private static final int MESSAGE_BYTES = 96;

    /** A string, a byte string or a boxed number in a list. */
    private static final int VALUE_BYTES = 48;

    private final long limitBytes;
    private long bytes;

    public ParsedSize(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Returns the limit for one request: {@code limits.bytes-in-flight}, and at least 32 MiB. */
    public static long limitBytes(Admission admission) {
        return Math.max(32 << 20, 2 * admission.limitBytes(Lane.APPEND));
    }

    public long bytes() {
        return bytes;
    }

    /**
     * Counts one value of a field.
     *
     * @param field null: it is unknown
     * @param ordinal the value's place in its list, from 1
     * @param depth 0 for a field of the request itself
     */
    public void add(@Nullable FieldDescriptor field, int ordinal, int depth) {
        if (ordinal > MAX_ELEMENTS) {
            throw refusal(
                    "The field " + (field == null ? "of unknown type" : field.getName()) + " has more than "
                            + MAX_ELEMENTS + " elements. Send several smaller requests.",
                    new Fault.LimitHit("elements", MAX_ELEMENTS, ordinal));
        }
        if (depth > MAX_DEPTH) {
            throw refusal(
                    "The request is nested more than " + MAX_DEPTH + " levels deep.",
                    new Fault.LimitHit("depth", MAX_DEPTH, depth));
        }
        if (field == null) {
            addBytes(ITEM_BYTES);
        } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            addBytes(field.isRepeated() && depth == 0 ? ITEM_BYTES : MESSAGE_BYTES);
        } else if (field.isRepeated()) {
            addBytes(VALUE_BYTES);
        }
    }

    /** Counts other objects that a parser builds. */
    public void addBytes(long more) {
        bytes += more;
        if (bytes > limitBytes) {
            throw refusal(
                    "The request has too many elements: parsing it would need more than " + (limitBytes >> 20)
                            + " MiB of memory. Send several smaller requests.",
                    new Fault.LimitHit("limits.bytes-in-flight", limitBytes, bytes));
        }
    }

    private static FaultException refusal(String message, Fault.LimitHit limit) {
        return Faults.failed(ErrorCode.INVALID_REQUEST, "", message, limit);
    }

    /**
     * Counts a message in protobuf's binary format, up to the end or limit of the input. It builds no objects.
     *
     * @throws IOException the message is malformed
     */
    void addMessage(Descriptor type, CodedInputStream input) throws IOException {
        addFields(type, input, 0);
    }

    private void addFields(Descriptor type, CodedInputStream input, int depth) throws IOException {
        int[] counts = null;
        for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
            int wireType = WireFormat.getTagWireType(tag);
            if (wireType == WireFormat.WIRETYPE_START_GROUP || wireType == WireFormat.WIRETYPE_END_GROUP) {
                throw new InvalidProtocolBufferException(
                        "the message contains a protobuf group field, which the API does not use");
            }
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            boolean isDelimited = wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            boolean isPacked = field != null && isDelimited && field.isPackable();
            if (field == null || (!isPacked && wireType != wireType(field))) {
                add(null, 1, depth); // protobuf keeps a value of the wrong type as an unknown field
                input.skipField(tag);
            } else if (!field.isRepeated()) {
                addValue(field, 1, input, depth);
            } else {
                counts = counts == null ? new int[type.getFields().size()] : counts;
                int index = field.getIndex();
                if (isPacked) {
                    int outer = input.pushLimit(input.readRawVarint32());
                    while (!input.isAtEnd()) {
                        addValue(field, ++counts[index], input, depth);
                    }
                    input.popLimit(outer);
                } else {
                    addValue(field, ++counts[index], input, depth);
                }
            }
        }
    }

    private void addValue(FieldDescriptor field, int ordinal, CodedInputStream input, int depth) throws IOException {
        add(field, ordinal, depth);
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            int outer = input.pushLimit(input.readRawVarint32());
            addFields(field.getMessageType(), input, depth + 1);
            input.popLimit(outer);
        } else {
            input.skipField(field.getNumber() << 3 | wireType(field));
        }
    }

    private static int wireType(FieldDescriptor field) {
        return field.getLiteType().getWireType();
    }
}
