package io.millrace.fields;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.record.RecordHeader;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The headers of a record that stores an AMQP message. Their names are part of the storage format and never change. */
public final class AmqpHeaders {
    /** All properties, including the message's own headers with their types: see {@link ContentProperties}. */
    public static final String PROPERTIES = "millrace-amqp-properties";

    /** The {@link Route}. Absent if the message was published to the queue's name through the default exchange. */
    public static final String ROUTE = "millrace-amqp-route";

    /** Marks a message whose {@code x-death} was sent by its publisher, and not added by the broker. Empty. */
    public static final String REPUBLISHED = "millrace-amqp-republished";

    /** Record headers with this prefix control the broker, so no message header is copied to one. */
    private static final String RESERVED_PREFIX = "millrace-";

    private static final int MAX_COPIES = 1_000;
    private static final int MAX_COPIED_BYTES = 64 << 10;
    private static final int MAX_NAME_BYTES = 255;

    private AmqpHeaders() {}

    /** Where a message was published. Each part is stored as a length byte and UTF-8. */
    public record Route(String exchange, String routingKey) {
        public byte[] encode() {
            byte[] first = Fields.shortBytes(exchange);
            byte[] second = Fields.shortBytes(routingKey);
            return ByteBuffer.allocate(2 + first.length + second.length)
                    .put((byte) first.length)
                    .put(first)
                    .put((byte) second.length)
                    .put(second)
                    .array();
        }
    }

    /** Decodes the value of {@link #ROUTE}; null: it is damaged. */
    public static @Nullable Route route(byte[] value) {
        int first = value.length == 0 ? 0 : value[0] & 0xFF;
        if (value.length < 2 + first || value.length != 2 + first + (value[1 + first] & 0xFF)) {
            return null;
        }
        String exchange = new String(value, 1, first, UTF_8);
        String routingKey = new String(value, 2 + first, value.length - 2 - first, UTF_8);
        return length(exchange) <= MAX_NAME_BYTES && length(routingKey) <= MAX_NAME_BYTES
                ? new Route(exchange, routingKey)
                : null;
    }

    /**
     * Copies the headers of a message to record headers, for readers that use other protocols. Strings and byte arrays
     * keep their bytes; other values become {@link FieldText}. Headers that would exceed the limits are left out.
     *
     * @throws MalformedFieldException if the properties are damaged
     */
    public static List<RecordHeader> copies(byte[] properties) {
        List<RecordHeader> copies = new ArrayList<>();
        int room = MAX_COPIED_BYTES;
        ByteBuf in = ContentProperties.headerFields(properties);
        while (in.isReadable() && copies.size() < MAX_COPIES) {
            String name = Fields.shortString(in);
            byte[] value = value(in);
            int bytes = length(name) + (value == null ? 0 : value.length);
            if (bytes <= room && !name.startsWith(RESERVED_PREFIX)) {
                room -= bytes;
                copies.add(new RecordHeader(name, value));
            }
        }
        return copies;
    }

    private static byte @Nullable [] value(ByteBuf in) {
        int type = Fields.octet(in.markReaderIndex());
        if (type == 'S' || type == 'x') {
            return Fields.longString(in);
        }
        Object value = TableReader.ofStored().value(in.resetReaderIndex());
        return value == null ? null : FieldText.of(value).getBytes(UTF_8);
    }

    private static int length(String text) {
        return text.getBytes(UTF_8).length;
    }
}
