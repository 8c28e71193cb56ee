package io.millrace.amqp.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a message that the broker acts on. All others are stored and delivered as they arrived.
 *
 * @param priority -1: none
 * @param expiration the time to live in milliseconds, as text
 * @param userId the user that the publisher claims to be
 */
public record Properties(
        int priority, @Nullable String expiration, @Nullable String userId, Map<String, @Nullable Object> headers) {
    private static final int FIRST = 15;
    private static final int HEADERS = 13;
    private static final int DELIVERY_MODE = 12;
    private static final int PRIORITY = 11;
    private static final int EXPIRATION = 8;
    private static final int TIMESTAMP = 6;
    private static final int USER_ID = 4;
    private static final int CLUSTER_ID = 2;

    /**
     * Reads and checks the properties that a publisher has sent.
     *
     * @throws AmqpException if they are damaged, or have too many headers
     */
    public static Properties readPublished(byte[] bytes) {
        return read(bytes, new TableReader(TableReader.MAX_HEADERS));
    }

    /**
     * Reads and checks the properties of a stored message.
     *
     * @throws AmqpException if they are damaged
     */
    public static Properties read(byte[] bytes) {
        return read(bytes, TableReader.ofStored());
    }

    private static Properties read(byte[] bytes, TableReader tables) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        int flags = Fields.shortInt(in);
        int priority = -1;
        String expiration = null;
        String userId = null;
        Map<String, @Nullable Object> headers = Map.of();
        for (int bit = FIRST; bit >= CLUSTER_ID; bit--) {
            if (!has(flags, bit)) {
                continue;
            }
            switch (bit) {
                case HEADERS -> headers = tables.table(in);
                case PRIORITY -> priority = Fields.octet(in);
                case EXPIRATION -> expiration = Fields.shortString(in);
                case USER_ID -> userId = Fields.shortString(in);
                default -> skip(bit, in);
            }
        }
        if ((flags & 3) != 0 || in.isReadable()) {
            throw Fields.damaged("content header contains unknown properties");
        }
        return new Properties(priority, expiration, userId, headers);
    }

    /** Returns the properties without the parsed headers, which are large and are only needed for routing. */
    public Properties withoutHeaders() {
        return headers.isEmpty() ? this : new Properties(priority, expiration, userId, Map.of());
    }

    private static boolean has(int flags, int bit) {
        return (flags >> bit & 1) != 0;
    }

    private static void skip(int bit, ByteBuf in) {
        switch (bit) {
            case DELIVERY_MODE, PRIORITY -> Fields.octet(in);
            case TIMESTAMP -> Fields.longLong(in);
            default -> Fields.shortString(in);
        }
    }

    /** Returns the properties of a message without any. */
    public static byte[] none() {
        return new byte[2];
    }

    /** Returns properties that consist of headers, for a message that came through another protocol. */
    public static byte[] ofHeaders(Map<String, ?> headers) {
        return headers.isEmpty() ? none() : edited(none(), headers, Set.of(), true);
    }

    /**
     * Returns properties with other headers. What stays keeps its bytes.
     *
     * @param set new headers, and new values of those that exist
     * @param removed names of headers
     * @param isExpirationKept false: the message does not expire any more
     */
    public static byte[] edited(byte[] properties, Map<String, ?> set, Set<String> removed, boolean isExpirationKept) {
        ByteBuf in = Unpooled.wrappedBuffer(properties);
        int before = Fields.shortInt(in);
        int after = before | (set.isEmpty() ? 0 : 1 << HEADERS);
        after = isExpirationKept ? after : after & ~(1 << EXPIRATION);
        ByteBuf out = Unpooled.buffer(properties.length + 256).writeShort(after);
        for (int bit = FIRST; bit >= CLUSTER_ID; bit--) {
            if (bit == HEADERS && has(after, bit)) {
                ByteBuf table = has(before, bit) ? in.readSlice((int) Fields.longInt(in)) : Unpooled.EMPTY_BUFFER;
                editHeaders(table, out, set, removed);
            } else if (has(before, bit)) {
                int start = in.readerIndex();
                skip(bit, in);
                if (has(after, bit)) {
                    out.writeBytes(in, start, in.readerIndex() - start);
                }
            }
        }
        return ByteBufUtil.getBytes(out);
    }

    private static void editHeaders(ByteBuf in, ByteBuf out, Map<String, ?> set, Set<String> removed) {
        int length = out.writerIndex();
        out.writeInt(0);
        while (in.isReadable()) {
            int start = in.readerIndex();
            String name = Fields.shortString(in);
            TableReader.ofStored().value(in);
            if (!set.containsKey(name) && !removed.contains(name)) {
                out.writeBytes(in, start, in.readerIndex() - start);
            }
        }
        Fields.writeFields(out, set);
        out.setInt(length, out.writerIndex() - length - Integer.BYTES);
    }
}
