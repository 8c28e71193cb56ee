package io.millrace.amqp.queue;

import com.google.common.base.Utf8;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.Properties;
import io.millrace.fields.AmqpHeaders;
import io.millrace.fields.AmqpHeaders.Route;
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

/**
 * A message of AMQP, and its form as a record: see {@link AmqpHeaders}.
 *
 * @param properties flags and values of the content header, as the publisher sent them
 */
public record Message(String exchange, String routingKey, byte[] properties, byte[] body) {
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
        headers.add(new RecordHeader(AmqpHeaders.PROPERTIES, properties));
        if (!exchange.isEmpty() || !routingKey.equals(queue.name())) {
            headers.add(new RecordHeader(AmqpHeaders.ROUTE, new Route(exchange, routingKey).encode()));
        }
        int priority = queue.policy().priority(read.priority());
        if (priority > 0) {
            headers.add(new RecordHeader(ReservedHeaders.PRIORITY, text(Integer.toString(priority))));
        }
        long ttlMillis = queue.policy().messageTtlMillis(read.expiration());
        if (ttlMillis >= 0) {
            headers.add(new RecordHeader(ReservedHeaders.TTL_MILLIS, text(Long.toString(ttlMillis))));
        }
        return headers;
    }

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the message as a consumer gets it that can learn how often it has returned to its queue. */
    public Message returned(int times) {
        try {
            var _ = Properties.read(properties); // only valid properties can be edited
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
        Route route = new Route("", queue);
        Map<String, String> others = new LinkedHashMap<>();
        int room = MAX_FOREIGN_HEADER_BYTES;
        for (RecordHeader header : record.headers()) {
            byte[] value = Objects.requireNonNullElse(header.value(), new byte[0]);
            if (header.key().equals(AmqpHeaders.PROPERTIES)) {
                properties = value.length >= FLAG_BYTES && value.length <= MAX_PROPERTIES_BYTES ? value : null;
            } else if (header.key().equals(AmqpHeaders.ROUTE)) {
                route = Objects.requireNonNullElse(AmqpHeaders.route(value), route);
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
                route.exchange(),
                route.routingKey(),
                properties == null ? Properties.ofHeaders(others) : properties,
                Objects.requireNonNullElse(record.value(), new byte[0]));
    }

    private static boolean isShort(String text) {
        return Utf8.encodedLength(text) <= MAX_SHORT_STRING_BYTES;
    }
}
