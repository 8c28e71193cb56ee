package io.millrace.fields;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Decodes, encodes and edits the properties of a message: the flags and values of its content header. An edit keeps the
 * bytes of all other values. Every method throws {@link MalformedFieldException} for invalid input.
 */
public final class ContentProperties {
    private static final List<Property> ALL = List.of(Property.values());
    private static final int UNKNOWN_FLAGS = 3;

    private ContentProperties() {}

    /** Returns the properties of a stored message, by their {@link Property#key}. */
    public static Map<String, Object> decode(byte[] properties) {
        return decode(properties, TableReader.ofStored());
    }

    /** Decodes the properties of a new message, whose number of headers is limited. */
    public static Map<String, Object> decodePublished(byte[] properties) {
        return decode(properties, new TableReader(TableReader.MAX_HEADERS));
    }

    private static Map<String, Object> decode(byte[] properties, TableReader tables) {
        Map<String, Object> values = new LinkedHashMap<>();
        each(properties, (property, in) -> values.put(property.key(), property.read(in, tables)));
        return values;
    }

    /** Encodes properties by their {@link Property#key}. Other keys are ignored. */
    public static byte[] encode(Map<String, ?> values) {
        Map<Property, ByteBuf> parts = new EnumMap<>(Property.class);
        ALL.forEach(property -> put(parts, property, values.get(property.key())));
        return join(parts);
    }

    /** Replaces one property; null removes it. */
    public static byte[] with(byte[] properties, Property property, @Nullable Object value) {
        Map<Property, ByteBuf> parts = split(properties);
        put(parts, property, value);
        return join(parts);
    }

    /**
     * Changes headers.
     *
     * @param set new headers, and new values of those that exist
     */
    public static byte[] withHeaders(byte[] properties, Map<String, ?> set, Set<String> removed) {
        Map<Property, ByteBuf> parts = split(properties);
        if (set.isEmpty() && !parts.containsKey(Property.HEADERS)) {
            return properties;
        }
        ByteBuf in = headerFields(properties);
        ByteBuf out = Unpooled.buffer().writeInt(0);
        while (in.isReadable()) {
            int start = in.readerIndex();
            String name = Fields.shortString(in);
            TableReader.ofStored().value(in);
            if (!set.containsKey(name) && !removed.contains(name)) {
                out.writeBytes(in, start, in.readerIndex() - start);
            }
        }
        Fields.writeFields(out, set);
        parts.put(Property.HEADERS, out.setInt(0, out.writerIndex() - Integer.BYTES));
        return join(parts);
    }

    /** Returns the encoded table of the headers, without its length. */
    static ByteBuf headerFields(byte[] properties) {
        ByteBuf table = split(properties).get(Property.HEADERS);
        return table == null ? Unpooled.EMPTY_BUFFER : table.skipBytes(Integer.BYTES);
    }

    private static void each(byte[] properties, BiConsumer<Property, ByteBuf> reader) {
        ByteBuf in = Unpooled.wrappedBuffer(properties);
        int flags = Fields.shortInt(in);
        for (Property property : ALL) {
            if ((flags & property.flag()) != 0) {
                reader.accept(property, in);
            }
        }
        if ((flags & UNKNOWN_FLAGS) != 0 || in.isReadable()) {
            throw new MalformedFieldException("content header contains unknown properties");
        }
    }

    private static Map<Property, ByteBuf> split(byte[] properties) {
        Map<Property, ByteBuf> parts = new EnumMap<>(Property.class);
        each(properties, (property, in) -> parts.put(property, property.slice(in)));
        return parts;
    }

    private static void put(Map<Property, ByteBuf> parts, Property property, @Nullable Object value) {
        if (value == null) {
            parts.remove(property);
        } else {
            ByteBuf out = Unpooled.buffer();
            property.write(out, value);
            parts.put(property, out);
        }
    }

    private static byte[] join(Map<Property, ByteBuf> parts) {
        ByteBuf out = Unpooled.buffer()
                .writeShort(parts.keySet().stream().mapToInt(Property::flag).sum());
        parts.values().forEach(out::writeBytes);
        return ByteBufUtil.getBytes(out);
    }
}
