package io.millrace.amqp.queue;

import com.google.common.base.Utf8;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.Properties;
import io.millrace.record.LogRecord;
import io.millrace.record.RecordHeader;
import io.millrace.record.ReservedHeaders;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A message of AMQP, and its form as a record. The names of the record headers are part of the storage format and never
 * change.
 *
 * @param properties flags and values of the content header, as the publisher sent them
 */
public record Message(String exchange, String routingKey, byte[] properties, byte[] body) {
    private static final String PROPERTIES = "millrace-amqp-properties";

    /** Exchange and routing key, each as a length byte and UTF-8. */
    private static final String ROUTE = "millrace-amqp-route";

    private static final String DELIVERY_COUNT = "x-delivery-count";

    private static final int MAX_SHORT_STRING_BYTES = 255;
    private static final int FLAG_BYTES = 2;

    /** What a table needs for a text field, beside its name and its value. */
    private static final int FIELD_BYTES = 6;

    /** The largest frame, and what dead-lettering adds to it. */
    private static final int MAX_PROPERTIES_BYTES = 256 << 10;

    /** Half of the usual frame size. */
    private static final int MAX_FOREIGN_HEADER_BYTES = 64 << 10;

    /** Returns the headers of the record in a queue's topic. */
    public List<RecordHeader> headers(AmqpQueue queue, Properties read) {
        List<RecordHeader> headers = new ArrayList<>(4);
        headers.add(new RecordHeader(PROPERTIES, properties));
        if (!exchange.isEmpty() || !routingKey.equals(queue.name())) {
            headers.add(new RecordHeader(ROUTE, route()));
        }
        int priority = queue.declared().priority(read.priority());
        if (priority > 0) {
            headers.add(new RecordHeader(ReservedHeaders.PRIORITY, text(Integer.toString(priority))));
        }
        String expiration = read.expiration();
        if (expiration != null) {
            headers.add(new RecordHeader(
                    ReservedHeaders.TTL_MILLIS, text(Long.toString(Declaration.ttlMillis(expiration)))));
        }
        return headers;
    }

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private byte[] route() {
        byte[] first = text(exchange);
        byte[] second = text(routingKey);
        byte[] route = new byte[2 + first.length + second.length];
        route[0] = (byte) first.length;
        System.arraycopy(first, 0, route, 1, first.length);
        route[1 + first.length] = (byte) second.length;
        System.arraycopy(second, 0, route, 2 + first.length, second.length);
        return route;
    }

    /** Returns the message as a consumer gets it that can learn how often it has returned to its queue. */
    public Message returned(int times) {
        try {
            var unused = Properties.read(properties); // only valid properties can be edited
            return new Message(
                    exchange,
                    routingKey,
                    Properties.edited(properties, Map.of(DELIVERY_COUNT, (long) times), Set.of(), true),
                    body);
        } catch (AmqpException e) {
            return this; // another protocol has written damaged properties
        }
    }

    /**
     * Returns the message of a record. One from another protocol has its headers, as far as they are text and fit into a
     * frame. Any record is accepted.
     */
    public static Message of(LogRecord record, String queue) {
        byte[] properties = null;
        List<String> route = List.of("", queue);
        Map<String, String> others = new LinkedHashMap<>();
        int room = MAX_FOREIGN_HEADER_BYTES;
        for (RecordHeader header : record.headers()) {
            byte[] value = Objects.requireNonNullElse(header.value(), new byte[0]);
            if (header.key().equals(PROPERTIES)) {
                properties = value.length >= FLAG_BYTES && value.length <= MAX_PROPERTIES_BYTES ? value : null;
            } else if (header.key().equals(ROUTE)) {
                route = Objects.requireNonNullElse(route(value), route);
            } else if (value.length <= room && isShort(header.key())) {
                String text = new String(value, StandardCharsets.UTF_8);
                int bytes = FIELD_BYTES + Utf8.encodedLength(header.key()) + Utf8.encodedLength(text);
                if (bytes <= room) {
                    room -= bytes;
                    others.put(header.key(), text);
                }
            }
        }
        return new Message(
                route.get(0),
                route.get(1),
                properties == null ? Properties.ofHeaders(others) : properties,
                Objects.requireNonNullElse(record.value(), new byte[0]));
    }

    /** Returns the exchange and the routing key; null: the header is damaged. */
    private static @Nullable List<String> route(byte[] value) {
        int first = value.length == 0 ? 0 : value[0] & 0xFF;
        if (value.length < 2 + first || value.length != 2 + first + (value[1 + first] & 0xFF)) {
            return null;
        }
        String exchange = new String(value, 1, first, StandardCharsets.UTF_8);
        String routingKey = new String(value, 2 + first, value.length - 2 - first, StandardCharsets.UTF_8);
        return isShort(exchange) && isShort(routingKey) ? List.of(exchange, routingKey) : null;
    }

    private static boolean isShort(String text) {
        return Utf8.encodedLength(text) <= MAX_SHORT_STRING_BYTES;
    }
}
