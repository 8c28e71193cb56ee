package io.millrace.replication.state.row;

import io.millrace.replay.GroupHorizon;
import io.millrace.replication.state.Position;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Rows of POSITIONS for the positions of groups, and for the lookup from group to partitions.
 *
 * <p>Version 1: {@code 'P' partition u32, group 16 B} → offset i64, owner epoch i64, has owner u8, owner 16 B, leader
 * epoch i32, changed at i64, origin u8, metadata (length u16, UTF-8), count of pending offsets u16 (0 before
 * formats 3). Each of those has producer id, transaction number, offset i64, leader epoch i32 and metadata. Version 2 (formats 5)
 * is used only in a compacted topic. After the origin, it adds the horizon: compacted to and erasures, i64 each.
 *
 * <p>Lookup: {@code 'G' group 16 B, partition u32} → only the version.
 */
public final class PositionRow {
    private static final byte BY_PARTITION = 'P';
    private static final byte BY_GROUP = 'G';
    private static final int FIXED = 8 + 8 + 1 + 16 + 4 + 8 + 1;
    private static final byte VERSION_WITH_HORIZON = 2;
    private static final int HORIZON_SIZE = 8 + 8;
    private static final int PENDING_FIXED = 8 + 8 + 8 + 4;
    private static final UUID NO_OWNER = new UUID(0, 0);

    private PositionRow() {}

    public static @Nullable Position get(Rows rows, int partition, UUID group) {
        byte[] value = rows.get(Family.POSITIONS, key(partition, group));
        return value == null ? null : decode(value);
    }

    /** Returns the positions of a group on some partitions, in their order; null where it has none. */
    public static List<@Nullable Position> getAll(Rows rows, List<Integer> partitions, UUID group) {
        return rows
                .getAll(
                        Family.POSITIONS,
                        partitions.stream()
                                .map(partition -> key(partition, group))
                                .toList())
                .stream()
                .<@Nullable Position>map(value -> value == null ? null : decode(value))
                .toList();
    }

    /** Writes the row. The lookup row of the group is written once, by {@link #create}. */
    public static void put(Rows rows, int partition, UUID group, Position position) {
        rows.put(Family.POSITIONS, key(partition, group), encode(position));
    }

    public static void create(Rows rows, int partition, UUID group, Position position) {
        put(rows, partition, group, position);
        rows.put(
                Family.POSITIONS, lookupKey(group, partition), RowBytes.value(0).array());
    }

    /** Deletes positions on a partition, at most {@code limit}; returns how many. */
    public static int deleteSome(Rows rows, int partition, int limit) {
        byte[] prefix =
                ByteBuffer.allocate(5).put(BY_PARTITION).putInt(partition).array();
        List<UUID> groups = new ArrayList<>();
        rows.scan(Family.POSITIONS, prefix, RowBytes.after(prefix), (key, value) -> {
            ByteBuffer in = ByteBuffer.wrap(key);
            return groups.size() < limit && groups.add(RowBytes.uuid(in.position(5)));
        });
        groups.forEach(group -> delete(rows, partition, group));
        return groups.size();
    }

    /** Returns the offsets of all groups on a partition, by group id. */
    public static Map<UUID, Long> offsets(Rows rows, int partition) {
        Map<UUID, Long> offsets = new LinkedHashMap<>();
        forEach(rows, partition, (group, position) -> offsets.put(group, position.offset()));
        return offsets;
    }

    /** Visits the positions of all groups on a partition, by group id. */
    public static void forEach(Rows rows, int partition, BiConsumer<UUID, Position> visitor) {
        byte[] prefix =
                ByteBuffer.allocate(5).put(BY_PARTITION).putInt(partition).array();
        rows.scan(Family.POSITIONS, prefix, RowBytes.after(prefix), (key, value) -> {
            visitor.accept(RowBytes.uuid(ByteBuffer.wrap(key).position(5)), decode(value));
            return true;
        });
    }

    /** Applies a function to the positions of all groups on a partition, and writes those that it changes. */
    public static void changeAll(Rows rows, int partition, UnaryOperator<Position> change) {
        Map<UUID, Position> changed = new LinkedHashMap<>();
        forEach(rows, partition, (group, known) -> {
            Position next = change.apply(known);
            if (!next.equals(known)) {
                changed.put(group, next);
            }
        });
        changed.forEach((group, position) -> put(rows, partition, group, position));
    }

    /** Returns the partitions, by handle, on which a group has a position. */
    public static List<Integer> partitionsOf(Rows rows, UUID group) {
        byte[] prefix =
                RowBytes.put(ByteBuffer.allocate(17).put(BY_GROUP), group).array();
        List<Integer> partitions = new ArrayList<>();
        rows.scan(
                Family.POSITIONS,
                prefix,
                RowBytes.after(prefix),
                (key, value) -> partitions.add(ByteBuffer.wrap(key).getInt(17)));
        return partitions;
    }

    /** Deletes the positions of a group, except on fenced partitions. Returns how many there were. */
    public static int deleteAllOf(Rows rows, UUID group) {
        List<Integer> partitions = partitionsOf(rows, group);
        partitions.removeIf(partition -> FencedRow.exists(rows, partition));
        partitions.forEach(partition -> delete(rows, partition, group));
        return partitions.size();
    }

    public static void delete(Rows rows, int partition, UUID group) {
        rows.delete(Family.POSITIONS, key(partition, group));
        rows.delete(Family.POSITIONS, lookupKey(group, partition));
    }

    /** Writes or deletes the lookup row for the key of a position. */
    static void updateLookup(Rows rows, byte[] key, boolean exists) {
        ByteBuffer in = ByteBuffer.wrap(key);
        byte[] lookup = lookupKey(RowBytes.uuid(in.position(5)), in.getInt(1));
        if (exists) {
            rows.put(Family.POSITIONS, lookup, RowBytes.value(0).array());
        } else {
            rows.delete(Family.POSITIONS, lookup);
        }
    }

    public static byte[] encode(Position position) {
        byte[] metadata = RowBytes.utf8(position.metadata());
        UUID owner = position.owner();
        int pendingBytes = 0;
        for (Position.Pending one : position.pending()) {
            pendingBytes += PENDING_FIXED + RowBytes.sizeOf(one.metadata());
        }
        GroupHorizon horizon = position.horizon();
        boolean hasHorizon = !horizon.isEmpty();
        ByteBuffer out = RowBytes.value(
                        hasHorizon ? VERSION_WITH_HORIZON : RowBytes.VERSION,
                        FIXED + (hasHorizon ? HORIZON_SIZE : 0) + 2 + metadata.length + 2 + pendingBytes)
                .putLong(position.offset())
                .putLong(position.ownerEpoch())
                .put((byte) (owner == null ? 0 : 1));
        RowBytes.put(out, owner == null ? NO_OWNER : owner);
        out.putInt(position.leaderEpoch()).putLong(position.changedAtMicros()).put((byte)
                position.origin().number());
        if (hasHorizon) {
            out.putLong(horizon.compactedTo()).putLong(horizon.erasures());
        }
        out.putShort((short) metadata.length).put(metadata).putShort((short)
                position.pending().size());
        for (Position.Pending one : position.pending()) {
            out.putLong(one.producerId())
                    .putLong(one.number())
                    .putLong(one.offset())
                    .putInt(one.leaderEpoch());
            RowBytes.putText(out, one.metadata());
        }
        return RowBytes.bytes(out);
    }

    public static Position decode(byte[] value) {
        ByteBuffer in = RowBytes.openUpTo(VERSION_WITH_HORIZON, "positions", value);
        boolean hasHorizon = value[0] == VERSION_WITH_HORIZON;
        if (in.remaining() < FIXED + (hasHorizon ? HORIZON_SIZE : 0)) {
            throw RowBytes.corrupt("positions");
        }
        long offset = in.getLong();
        long ownerEpoch = in.getLong();
        boolean owned = in.get() != 0;
        UUID owner = RowBytes.uuid(in);
        int leaderEpoch = in.getInt();
        long changedAtMicros = in.getLong();
        Position.Origin origin = origin(in.get());
        GroupHorizon horizon = hasHorizon ? new GroupHorizon(in.getLong(), in.getLong()) : GroupHorizon.NONE;
        String metadata = RowBytes.text(in, "positions");
        return new Position(
                offset,
                ownerEpoch,
                owned ? owner : null,
                leaderEpoch,
                metadata,
                changedAtMicros,
                origin,
                RowBytes.rest(in, "positions", PositionRow::pending),
                horizon);
    }

    private static List<Position.Pending> pending(ByteBuffer in) {
        List<Position.Pending> pending = new ArrayList<>();
        for (int left = Short.toUnsignedInt(in.getShort()); left > 0; left--) {
            pending.add(new Position.Pending(
                    in.getLong(), in.getLong(), in.getLong(), in.getInt(), RowBytes.text(in, "positions")));
        }
        return pending;
    }

    private static Position.Origin origin(int number) {
        for (Position.Origin origin : Position.Origin.values()) {
            if (origin.number() == number) {
                return origin;
            }
        }
        throw RowBytes.corrupt("positions");
    }

    /** Returns whether a key is that of a position, and not that of a lookup row. */
    public static boolean isPosition(byte[] key) {
        return key[0] == BY_PARTITION;
    }

    public static byte[] key(int partition, UUID group) {
        return RowBytes.put(ByteBuffer.allocate(21).put(BY_PARTITION).putInt(partition), group)
                .array();
    }

    private static byte[] lookupKey(UUID group, int partition) {
        return RowBytes.put(ByteBuffer.allocate(21).put(BY_GROUP), group)
                .putInt(partition)
                .array();
    }
}
