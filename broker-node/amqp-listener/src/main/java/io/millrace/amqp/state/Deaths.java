package io.millrace.amqp.state;

import io.millrace.fields.Fields;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The history of a dead-lettered message in its headers, as programs for RabbitMQ read it. {@code x-death} has an entry
 * for each queue and reason, the newest first.
 */
public final class Deaths {
    public static final String HEADER = "x-death";

    private static final String QUEUE = "queue";
    private static final String REASON = "reason";
    private static final String COUNT = "count";

    private Deaths() {}

    /** Why a message was dead-lettered. */
    public enum Reason {
        REJECTED,
        EXPIRED,
        MAXLEN,
        DELIVERY_LIMIT;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * @param exchange the exchange that the message was published to, with these routing keys
     * @param expiration the message's own time to live, which it loses; null: it had none
     */
    public record Death(
            String queue,
            Reason reason,
            Instant time,
            String exchange,
            List<String> routingKeys,
            @Nullable String expiration) {}

    /** Returns the headers that change, in a message with these headers. */
    public static Map<String, Object> after(Map<String, @Nullable Object> headers, Death death) {
        Map<String, Object> changed = new LinkedHashMap<>();
        List<Map<String, @Nullable Object>> others = new ArrayList<>(entries(headers));
        if (others.isEmpty()) {
            changed.put("x-first-death-reason", death.reason().text());
            changed.put("x-first-death-queue", death.queue());
            changed.put("x-first-death-exchange", death.exchange());
        }
        Map<String, @Nullable Object> entry = entry(death);
        for (Map<String, @Nullable Object> each : others) {
            if (death.queue().equals(each.get(QUEUE)) && death.reason().text().equals(each.get(REASON))) {
                entry = new LinkedHashMap<>(each);
                entry.put(COUNT, each.get(COUNT) instanceof Number count ? count.longValue() + 1 : 1L);
                others.remove(each);
                break;
            }
        }
        others.add(0, entry);
        changed.put(HEADER, others);
        changed.put("x-last-death-reason", death.reason().text());
        changed.put("x-last-death-queue", death.queue());
        changed.put("x-last-death-exchange", death.exchange());
        return changed;
    }

    private static Map<String, @Nullable Object> entry(Death death) {
        Map<String, @Nullable Object> entry = new LinkedHashMap<>();
        entry.put(COUNT, 1L);
        entry.put(REASON, death.reason().text());
        entry.put(QUEUE, death.queue());
        entry.put("time", death.time());
        entry.put("exchange", death.exchange());
        entry.put("routing-keys", death.routingKeys());
        if (death.expiration() != null) {
            entry.put("original-expiration", death.expiration());
        }
        return entry;
    }

    /** Returns the entries that RabbitMQ or this broker wrote. A client may send anything in this header. */
    private static List<Map<String, @Nullable Object>> entries(Map<String, @Nullable Object> headers) {
        List<Map<String, @Nullable Object>> entries = new ArrayList<>();
        if (headers.get(HEADER) instanceof List<?> all) {
            for (Object each : all) {
                if (each instanceof Map<?, ?> entry) {
                    entries.add(Fields.named(entry));
                }
            }
        }
        return entries;
    }

    /**
     * Whether a dead-lettered message came back to a queue without a client having rejected it on the way. It would go
     * round for ever, so it is dropped.
     *
     * @param headers after the last death
     */
    public static boolean isCycle(Map<String, ?> headers, String queue) {
        Map<String, @Nullable Object> known = new LinkedHashMap<>(headers);
        for (Map<String, @Nullable Object> each : entries(known)) {
            if (Reason.REJECTED.text().equals(each.get(REASON))) {
                return false;
            }
            if (queue.equals(each.get(QUEUE))) {
                return true;
            }
        }
        return false;
    }
}
