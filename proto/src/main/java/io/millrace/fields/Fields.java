package io.millrace.fields;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the elementary fields of methods, and tables. The types of values are those of RabbitMQ and its
 * clients, which differ from the specification. Every length is checked against the bytes that are there before memory
 * is allocated. Invalid input causes a {@link MalformedFieldException}.
 */
public final class Fields {
    private static final int LONGEST_SHORT_STRING = 255;

    private Fields() {}

    public static void require(ByteBuf in, long bytes) {
        if (bytes > in.readableBytes()) {
            throw new MalformedFieldException(
                    "AMQP field length " + bytes + " exceeds the remaining " + in.readableBytes() + " bytes");
        }
    }

    public static int octet(ByteBuf in) {
        require(in, 1);
        return in.readUnsignedByte();
    }

    public static int shortInt(ByteBuf in) {
        require(in, 2);
        return in.readUnsignedShort();
    }

    public static long longInt(ByteBuf in) {
        require(in, 4);
        return in.readUnsignedInt();
    }

    public static long longLong(ByteBuf in) {
        require(in, 8);
        return in.readLong();
    }

    public static String shortString(ByteBuf in) {
        return string(in, octet(in));
    }

    public static byte[] longString(ByteBuf in) {
        return bytes(in, longInt(in));
    }

    private static byte[] bytes(ByteBuf in, long length) {
        require(in, length);
        byte[] bytes = new byte[(int) length];
        in.readBytes(bytes);
        return bytes;
    }

    static String string(ByteBuf in, long length) {
        return length == 0 ? "" : new String(bytes(in, length), StandardCharsets.UTF_8);
    }

    /** Reads the table of a method, in the order of its fields. */
    public static Map<String, @Nullable Object> table(ByteBuf in) {
        return new TableReader(TableReader.MAX_ARGUMENTS).table(in);
    }

    /** Reads a table of a method that has no length, such as an AMQPLAIN login. */
    public static Map<String, @Nullable Object> unframedTable(byte[] bytes) {
        return new TableReader(TableReader.MAX_ARGUMENTS).fields(Unpooled.wrappedBuffer(bytes));
    }

    /** Returns a typed copy of a table that is the value of a field. */
    public static Map<String, @Nullable Object> named(Map<?, ?> table) {
        Map<String, @Nullable Object> named = new LinkedHashMap<>();
        table.forEach((name, value) -> named.put(String.valueOf(name), value));
        return named;
    }

    // ---- writing

    /** Writes a string of up to 255 bytes. A longer one is cut, which only happens to texts for people. */
    public static void writeShortString(ByteBuf out, String text) {
        byte[] bytes = shortBytes(text);
        out.writeByte(bytes.length).writeBytes(bytes);
    }

    /** Returns as much of a text in UTF-8 as fits into a short string. */
    public static byte[] shortBytes(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        int length = Math.min(LONGEST_SHORT_STRING, bytes.length);
        while (length < bytes.length && (bytes[length] & 0xC0) == 0x80) {
            length--; // not within a character
        }
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }

    public static void writeLongString(ByteBuf out, byte[] bytes) {
        out.writeInt(bytes.length).writeBytes(bytes);
    }

    /** Writes a table whose values have the types that {@link #table} returns. */
    public static void writeTable(ByteBuf out, Map<String, ?> table) {
        int start = out.writerIndex();
        out.writeInt(0);
        writeFields(out, table);
        out.setInt(start, out.writerIndex() - start - Integer.BYTES);
    }

    /** Writes the fields of a table, without its length. */
    static void writeFields(ByteBuf out, Map<String, ?> table) {
        table.forEach((name, value) -> {
            writeShortString(out, name);
            writeValue(out, value);
        });
    }

    /** Returns a table in the one form that tables of equal content have: sorted, and without its length. */
    public static byte[] sorted(Map<String, ?> table) {
        ByteBuf out = Unpooled.buffer();
        writeFields(out, new TreeMap<>(table));
        return ByteBufUtil.getBytes(out);
    }

    /** Returns the table that {@link #sorted} wrote. */
    public static Map<String, @Nullable Object> ofSorted(byte[] bytes) {
        return TableReader.ofStored().fields(Unpooled.wrappedBuffer(bytes));
    }

    private static void writeValue(ByteBuf out, @Nullable Object value) {
        switch (value) {
            case null -> out.writeByte('V');
            case String text -> {
                out.writeByte('S');
                writeLongString(out, text.getBytes(StandardCharsets.UTF_8));
            }
            case Boolean flag -> out.writeByte('t').writeBoolean(flag);
            case Integer number -> out.writeByte('I').writeInt(number);
            case Long number -> out.writeByte('l').writeLong(number);
            case byte[] bytes -> {
                out.writeByte('x');
                writeLongString(out, bytes);
            }
            case Byte number -> out.writeByte('b').writeByte(number);
            case Short number -> out.writeByte('s').writeShort(number);
            case Float number -> out.writeByte('f').writeFloat(number);
            case Double number -> out.writeByte('d').writeDouble(number);
            case BigDecimal number -> {
                out.writeByte('D').writeByte(number.scale());
                out.writeInt(number.unscaledValue().intValue());
            }
            case Instant time -> out.writeByte('T').writeLong(time.getEpochSecond());
            case List<?> values -> {
                out.writeByte('A');
                int start = out.writerIndex();
                out.writeInt(0);
                values.forEach(each -> writeValue(out, each));
                out.setInt(start, out.writerIndex() - start - Integer.BYTES);
            }
            case Map<?, ?> table -> {
                out.writeByte('F');
                writeTable(out, named(table));
            }
            default -> throw new MalformedFieldException("unsupported type of table value: " + value.getClass());
        }
    }
}
