package io.millrace.broker.reassign.model;

import io.millrace.replication.state.Group;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.row.FencedRow;
import io.millrace.replication.state.row.GroupRow;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.Slots;
import io.millrace.replication.write.SteppedShard;
import io.millrace.storage.Family;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRows;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Reads all rows of a shard, and sorts them by their partition or slot, without handles and locations. It does not use
 * the product's list of ranges, so it sees a row that the list lacks.
 */
final class Contents {
    /** The owner of rows whose partition or group does not exist. */
    private static final String ORPHANS = "orphans";

    private static final byte[] END = {-1};

    private final Map<Object, Set<List<Object>>> owners = new HashMap<>();
    private final Map<Integer, Object> partitions = new HashMap<>();
    private final SteppedShard shard;
    private final Rows rows;

    private Contents(SteppedShard shard, Rows rows) {
        this.shard = shard;
        this.rows = rows;
    }

    static Map<Object, Set<List<Object>>> of(SteppedShard shard) {
        try (PartitionIndex.View view = shard.index.view()) {
            return new Contents(shard, view).read();
        }
    }

    private Map<Object, Set<List<Object>>> read() {
        PartitionRow.all(rows).forEach(this::addPartition);
        FencedRow.first(rows, Integer.MAX_VALUE).forEach(fenced -> addPartition(fenced.partition()));
        for (Family family : EnumSet.complementOf(EnumSet.of(Family.META, Family.FILES, Family.FRAMES))) {
            rows.scan(family, new byte[0], END, (key, value) -> {
                addRow(family, key, value);
                return true;
            });
        }
        return owners;
    }

    /** Extents below the log start cannot be read, so they do not count. */
    private void addPartition(Partition stored) {
        partitions.put(stored.handle(), stored.id());
        Partition[] readable = {stored.withEpochBase(0)};
        ExtentRows.scan(rows, stored.handle(), 0, extent -> {
            if (extent.lastOffset() < stored.logStart()) {
                readable[0] = readable[0].without(stored.logStart(), extent.records(), extent.length());
            } else {
                add(
                        stored.id(),
                        extent.baseOffset(),
                        extent.lastOffset(),
                        extent.batches(),
                        extent.records(),
                        extent.maxTimestamp(),
                        extent.appendedMillis(),
                        shard.bytes(extent.extent()));
            }
            return true;
        });
        add(stored.id(), PartitionRow.decode(0, PartitionRow.encode(readable[0])));
    }

    private void addRow(Family family, byte[] key, byte[] value) {
        ByteBuffer in = ByteBuffer.wrap(key.clone());
        if (family == Family.COORDINATOR) {
            if (key[0] != 'W') {
                add(slot(key), family, (char) key[0], in, ByteBuffer.wrap(value));
            }
        } else if (family != Family.PARTITIONS || "PIFJ".indexOf(key[0]) < 0) {
            int at = switch (family) {
                case POSITIONS -> key[0] == 'G' ? 17 : 1;
                case PARTITIONS, IDS -> 1;
                default -> 0;
            };
            Object owner = partitions.getOrDefault(in.getInt(at), ORPHANS);
            if (family != Family.EXTENTS || owner.equals(ORPHANS)) {
                add(owner, family, in.putInt(at, 0), ByteBuffer.wrap(value));
            }
        }
    }

    private Object slot(byte[] key) {
        ByteBuffer in = ByteBuffer.wrap(key).position(1);
        if ("TUV".indexOf(key[0]) >= 0) {
            return (int) in.getShort();
        }
        Group group = key[0] == 'N'
                ? GroupRow.find(rows, StandardCharsets.UTF_8.decode(in).toString())
                : GroupRow.get(rows, new UUID(in.getLong(), in.getLong()));
        return group == null ? ORPHANS : Slots.of(group.name());
    }

    private void add(Object owner, Object... row) {
        owners.computeIfAbsent(owner, any -> new HashSet<>()).add(List.of(row));
    }
}
