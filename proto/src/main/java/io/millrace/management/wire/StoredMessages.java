package io.millrace.management.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.millrace.fields.AmqpHeaders;
import io.millrace.fields.ContentProperties;
import io.millrace.fields.MalformedFieldException;
import io.millrace.fields.Property;
import io.millrace.record.DeadLetterHeaders;
import io.millrace.record.LogRecord;
import io.millrace.record.RecordHeader;
import io.millrace.v1.AmqpMessage;
import io.millrace.v1.MessageDeath;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Decodes what the broker stores in the headers of a record. Any client can write these, so all input is accepted. Pure. */
public final class StoredMessages {
    /** Decoded properties count this many times against memory limits, since they can take forty times their size on the heap. */
    public static final int PROPERTY_WEIGHT = 8;

    /** The largest frame, and what dead-lettering adds to it. */
    private static final int MAX_PROPERTIES_BYTES = 256 << 10;

    private static final int MAX_DEATHS = 100;

    private StoredMessages() {}

    /**
     * Returns the route and the properties of an AMQP message; null: the record is of another protocol.
     *
     * @param queue the routing key of a message that was published to the name of its queue
     */
    public static @Nullable AmqpMessage amqp(List<RecordHeader> headers, String queue) {
        if (value(headers, AmqpHeaders.PROPERTIES) == null) {
            return null;
        }
        byte[] stored = value(headers, AmqpHeaders.ROUTE);
        AmqpHeaders.Route route = stored == null ? null : AmqpHeaders.route(stored);
        return AmqpMessage.newBuilder()
                .setExchange(route == null ? "" : route.exchange())
                .setRoutingKey(route == null ? queue : route.routingKey())
                .addAllProperties(TableWire.encode(properties(headers)))
                .build();
    }

    /** Returns where and why a record was dead-lettered, the latest first. */
    public static List<MessageDeath> deaths(LogRecord record) {
        List<MessageDeath> deaths = new ArrayList<>();
        String queue = text(record.headers(), DeadLetterHeaders.QUEUE);
        if (!queue.isEmpty()) {
            deaths.add(MessageDeath.newBuilder()
                    .setQueue(queue)
                    .setReason(text(record.headers(), DeadLetterHeaders.REASON))
                    .setCount(1)
                    .setTimeMillis(record.timestamp())
                    .build());
        }
        if (properties(record.headers()).get(Property.HEADERS.key()) instanceof Map<?, ?> headers
                && headers.get("x-death") instanceof List<?> entries) {
            for (Object each : Iterables.limit(entries, MAX_DEATHS)) {
                if (each instanceof Map<?, ?> entry && entry.get("queue") instanceof String) {
                    deaths.add(death(entry));
                }
            }
        }
        return deaths;
    }

    private static MessageDeath death(Map<?, ?> entry) {
        MessageDeath.Builder death = MessageDeath.newBuilder()
                .setQueue(string(entry.get("queue")))
                .setReason(string(entry.get("reason")))
                .setExchange(string(entry.get("exchange")))
                .setCount(entry.get("count") instanceof Number count ? count.longValue() : 1);
        if (entry.get("time") instanceof Instant time) {
            death.setTimeMillis(TimeUnit.SECONDS.toMillis(time.getEpochSecond()));
        }
        if (entry.get("routing-keys") instanceof List<?> keys) {
            keys.forEach(key -> death.addRoutingKeys(string(key)));
        }
        return death.build();
    }

    private static String string(@Nullable Object field) {
        return field instanceof String text ? text : "";
    }

    private static Map<String, Object> properties(List<RecordHeader> headers) {
        byte[] stored = value(headers, AmqpHeaders.PROPERTIES);
        try {
            return stored == null || stored.length > MAX_PROPERTIES_BYTES ? Map.of() : ContentProperties.decode(stored);
        } catch (MalformedFieldException e) {
            return Map.of();
        }
    }

    /** Returns the value of the last header with a name; empty: there is none. */
    public static String text(List<RecordHeader> headers, String name) {
        byte[] value = value(headers, name);
        return value == null ? "" : new String(value, UTF_8);
    }

    private static byte @Nullable [] value(List<RecordHeader> headers, String name) {
        for (RecordHeader header : Lists.reverse(headers)) {
            if (header.key().equals(name)) {
                return header.value();
            }
        }
        return null;
    }
}
