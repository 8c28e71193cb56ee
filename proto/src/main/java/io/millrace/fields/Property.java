package io.millrace.fields;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;

/** The properties of a message, in the order of their encoding. */
public enum Property {
    CONTENT_TYPE(15),
    CONTENT_ENCODING(14),
    HEADERS(13),
    DELIVERY_MODE(12),
    PRIORITY(11),
    CORRELATION_ID(10),
    REPLY_TO(9),
    EXPIRATION(8),
    MESSAGE_ID(7),
    TIMESTAMP(6),
    TYPE(5),
    USER_ID(4),
    APP_ID(3),
    CLUSTER_ID(2);

    private static final int MAX_OCTET = 255;

    private final int flag;
    private final String key = name().toLowerCase(Locale.ROOT);

    Property(int bit) {
        this.flag = 1 << bit;
    }

    /** Returns the name that RabbitMQ's tools use, such as {@code content_type}. */
    public String key() {
        return key;
    }

    int flag() {
        return flag;
    }

    Object read(ByteBuf in, TableReader tables) {
        return switch (this) {
            case HEADERS -> tables.table(in);
            case DELIVERY_MODE, PRIORITY -> Fields.octet(in);
            case TIMESTAMP -> Fields.longLong(in);
            default -> Fields.shortString(in);
        };
    }

    /** Reads the value without decoding it. */
    ByteBuf slice(ByteBuf in) {
        int start = in.readerIndex();
        long rest = switch (this) {
            case HEADERS -> Fields.longInt(in);
            case DELIVERY_MODE, PRIORITY -> Byte.BYTES;
            case TIMESTAMP -> Long.BYTES;
            default -> Fields.octet(in);
        };
        Fields.require(in, rest);
        return in.skipBytes((int) rest).slice(start, in.readerIndex() - start);
    }

    void write(ByteBuf out, Object value) {
        switch (this) {
            case HEADERS -> {
                if (!(value instanceof Map<?, ?> table)) {
                    throw invalid("a table");
                }
                Fields.writeTable(out, Fields.named(table));
            }
            case DELIVERY_MODE, PRIORITY -> out.writeByte((int) integer(value, MAX_OCTET));
            case TIMESTAMP -> out.writeLong(integer(value, Long.MAX_VALUE));
            default -> {
                if (!(value instanceof String text) || text.getBytes(StandardCharsets.UTF_8).length > MAX_OCTET) {
                    throw invalid("a string of at most " + MAX_OCTET + " bytes");
                }
                Fields.writeShortString(out, text);
            }
        }
    }

    private long integer(Object value, long max) {
        if (value instanceof Number number
                && number.doubleValue() % 1 == 0
                && number.longValue() >= 0
                && number.longValue() <= max) {
            return number.longValue();
        }
        throw invalid("an integer from 0 to " + max);
    }

    private MalformedFieldException invalid(String expected) {
        return new MalformedFieldException("the property " + key + " must be " + expected);
    }
}
