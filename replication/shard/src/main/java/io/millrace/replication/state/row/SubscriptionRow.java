package io.millrace.replication.state.row;

import io.millrace.replication.state.Subscription;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Rows of COORDINATOR for subscriptions, version 1. {@code 'S' group 16 B, topic name} → had a topic u8, topic 16 B,
 * partitions u32, start u8, value i64.
 */
public final class SubscriptionRow {
    private static final byte PREFIX = 'S';
    private static final int SIZE = 1 + 16 + 4 + 1 + 8;
    private static final UUID NONE = new UUID(0, 0);

    private SubscriptionRow() {}

    public static @Nullable Subscription get(Rows rows, UUID group, String topic) {
        byte[] value = rows.get(Family.COORDINATOR, key(group, topic));
        return value == null ? null : decode(topic, value);
    }

    /** Returns all subscriptions of a group, by topic. */
    public static List<Subscription> all(Rows rows, UUID group) {
        byte[] prefix = key(group, "");
        List<Subscription> all = new ArrayList<>();
        rows.scan(
                Family.COORDINATOR,
                prefix,
                RowBytes.after(prefix),
                (key, value) -> all.add(decode(
                        new String(
                                key,
                                prefix.length,
                                key.length - prefix.length,
                                java.nio.charset.StandardCharsets.UTF_8),
                        value)));
        return all;
    }

    public static void put(Rows rows, UUID group, Subscription subscription) {
        rows.put(Family.COORDINATOR, key(group, subscription.topic()), encode(subscription));
    }

    public static void delete(Rows rows, UUID group, String topic) {
        rows.delete(Family.COORDINATOR, key(group, topic));
    }

    public static void deleteAll(Rows rows, UUID group) {
        all(rows, group).forEach(one -> delete(rows, group, one.topic()));
    }

    public static byte[] encode(Subscription subscription) {
        UUID topic = subscription.topicId();
        ByteBuffer out = RowBytes.value(SIZE).put((byte) (topic == null ? 0 : 1));
        return RowBytes.bytes(RowBytes.put(out, topic == null ? NONE : topic)
                .putInt(subscription.partitions())
                .put((byte) subscription.start().number())
                .putLong(subscription.value()));
    }

    public static Subscription decode(String topic, byte[] value) {
        ByteBuffer in = RowBytes.open("subscriptions", value, SIZE);
        boolean had = in.get() != 0;
        UUID id = RowBytes.uuid(in);
        int partitions = in.getInt();
        Subscription.Start start = Subscription.Start.of(in.get());
        if (start == null) {
            throw RowBytes.corrupt("subscriptions");
        }
        return new Subscription(topic, had ? id : null, partitions, start, in.getLong());
    }

    public static byte[] key(UUID group, String topic) {
        byte[] name = RowBytes.utf8(topic);
        return RowBytes.put(ByteBuffer.allocate(17 + name.length).put(PREFIX), group)
                .put(name)
                .array();
    }
}
