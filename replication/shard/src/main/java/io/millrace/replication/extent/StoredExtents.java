package io.millrace.replication.extent;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.extent.ExtentReader.DamageException;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.row.EpochRow;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.storage.ExtentSource;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.ShardLog;
import io.millrace.storage.StorageException;
import io.millrace.storage.clean.Refill;
import io.millrace.storage.clean.RowChanges;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Verifies the stored extents of a replica, and keeps track of damaged ones. Thread safe. Methods throw a
 * {@link io.millrace.error.FaultException}: SHARD_UNAVAILABLE, and the faults that they name.
 */
public final class StoredExtents {
    /** Makes a call if the shard serves; otherwise throws the reason. */
    public interface Serving {
        <T> T call(Supplier<T> read);
    }

    private final String resource;
    private final PartitionIndex index;
    private final ShardLog shardLog;
    private final Serving serving;
    private final DamagedExtents damaged;
    private final Refill refill;
    private final ReplicaVerification verification;
    private volatile Repairer repairer = Repairer.NONE;

    public StoredExtents(int shard, PartitionIndex index, ShardLog shardLog, RowChanges changes, Serving serving) {
        this.resource = "shard/" + shard;
        this.index = index;
        this.shardLog = shardLog;
        this.serving = serving;
        this.refill = new Refill(shardLog, index, changes);
        this.damaged = new DamagedExtents(shard, () -> repairer.found());
        this.verification = new ReplicaVerification(this, index, damaged);
        if (shardLog.damaged() && hasTruncatedFile()) {
            damaged.foundUnlisted();
        }
    }

    /** Returns the bytes of the extents. */
    public ExtentSource source() {
        return shardLog;
    }

    /** Repairs damaged extents. */
    public interface Repairer {
        Repairer NONE = new Repairer() {
            @Override
            public void found() {}

            @Override
            public Repair repair(DamagedExtent extent) {
                return Repair.NOWHERE;
            }
        };

        /** A damaged extent was found. Called on the thread that found it; must not block. */
        void found();

        /** Repairs an extent that a read waits for. Blocks for a short time. */
        Repair repair(DamagedExtent extent);
    }

    /** The outcome of a repair that a read waited for. */
    public enum Repair {
        /** The bytes are repaired, and the read is repeated. */
        DONE,
        /** A replica that could have the bytes does not answer now: the client may retry the read later. */
        LATER,
        /** No replica has the bytes. */
        NOWHERE
    }

    /** Sets the repairer. */
    public void repairWith(Repairer one) {
        repairer = one;
    }

    /** Repairs the extent in which a read found damage. */
    public Repair repair(PartitionId partition, long offset) {
        DamagedExtent extent = damaged.at(partition, offset);
        if (extent == null) {
            return Repair.DONE;
        }
        Repair repair = repairer.repair(extent);
        // Another thread may have repaired it in the meantime.
        return damaged.at(partition, offset) == null ? Repair.DONE : repair;
    }

    public DamagedExtents known() {
        return damaged;
    }

    public ReplicaVerification verification() {
        return verification;
    }

    /** Records damage if a segment file is too short for its extents. It reads the index, but no segment file. */
    void checkFileSizes() {
        if (serving.call(this::hasTruncatedFile)) {
            damaged.foundUnlisted();
        }
    }

    private boolean hasTruncatedFile() {
        try (PartitionIndex.View view = index.view()) {
            return ExtentRows.anyCutOff(view, shardLog.segments());
        }
    }

    void verifyIndex() {
        onIndex(index::verify);
    }

    void flushIndex() {
        onIndex(index::flush);
    }

    private void onIndex(Runnable operation) {
        var _ = serving.call(() -> {
            operation.run();
            return true;
        });
    }

    /** Returns the extents that are known to be damaged, in the order in which they were found. */
    public List<DamagedExtent> damaged() {
        return damaged.all();
    }

    /**
     * As {@link #damaged}, without extents whose rows have changed since: those were dropped or moved, and are
     * discarded here.
     */
    public List<DamagedExtent> damagedStill() {
        List<DamagedExtent> known = damaged.all();
        return serving.call(() -> {
            List<DamagedExtent> still = new ArrayList<>();
            try (PartitionIndex.View view = index.view()) {
                for (DamagedExtent each : known) {
                    ExtentRow row = each.row();
                    if (row.equals(ExtentRows.locate(view, row.partition(), row.baseOffset()))) {
                        still.add(each);
                    } else {
                        damaged.gone(row);
                    }
                }
            }
            return still;
        });
    }

    /** Returns whether the bytes are the whole extent, with every check that a read makes. */
    public boolean fits(DamagedExtent extent, ByteBuffer bytes) {
        ExtentRow row = extent.row();
        if (bytes.remaining() != row.length() || row.factsLength() != 0) {
            return false;
        }
        return serving.call(() -> {
            try (PartitionIndex.View view = index.view()) {
                ExtentReader reader =
                        new ExtentReader(ExtentReader.Bytes.of(bytes), row, EpochRow.all(view, row.partition()));
                whole(reader, row);
                return true;
            } catch (DamageException e) {
                return false;
            }
        });
    }

    /**
     * Replaces damaged bytes by sound ones.
     *
     * @param fetched bytes that {@link #fits} accepts
     * @return how many extents were repaired; the others have changed in the meantime
     */
    public int refill(Map<DamagedExtent, ByteBuffer> fetched) {
        return serving.call(() -> {
            List<Refill.Part> parts = new ArrayList<>();
            fetched.forEach((extent, bytes) -> parts.add(new Refill.Part(extent.row(), bytes)));
            List<ExtentRow> moved = refill.write(parts);
            verification.repaired();
            moved.forEach(damaged::repaired);
            return moved.size();
        });
    }

    /** Returns the extents that were repaired last, the newest at the end. */
    public List<DamagedExtent> repairedLast() {
        return damaged.repairedLast();
    }

    public int damagedCount() {
        return damaged.count();
    }

    public long damagedSinceStart() {
        return damaged.foundSinceStart();
    }

    public long repairedSinceStart() {
        return damaged.repairedSinceStart();
    }

    /** Returns all partitions as stored in their rows. */
    public List<Partition> partitions() {
        return serving.call(() -> {
            try (PartitionIndex.View view = index.view()) {
                return PartitionRow.all(view);
            }
        });
    }

    /** Returns whether the log start of a partition is unchanged. */
    public boolean isWhole(Partition since) {
        return serving.call(() -> {
            try (PartitionIndex.View view = index.view()) {
                Partition now = PartitionRow.get(view, since.handle());
                return now != null && now.logStart() == since.logStart();
            }
        });
    }

    /**
     * Reads the stored extents of a partition, from its log start to the log end that it has in {@code upTo}. Damage
     * that it finds is recorded.
     */
    public Scanned scan(Partition upTo, ScanVisitor visitor) {
        return serving.call(() -> new PartitionScan(index, shardLog, damaged, upTo, visitor).run());
    }

    /** Reads a local extent and records its damage for a repair, unless the extent was moved or deleted. */
    public void check(ExtentRow row) {
        onIndex(() -> {
            try (PartitionIndex.View view = index.view()) {
                Partition partition = PartitionRow.get(view, row.partition());
                if (partition != null && ExtentRows.isUnchanged(view, row)) {
                    check(view, row, partition.id());
                }
            }
        });
    }

    private void check(PartitionIndex.View view, ExtentRow row, PartitionId id) {
        try {
            whole(new ExtentReader(shardLog, row, EpochRow.all(view, row.partition())), row);
        } catch (DamageException e) {
            damaged.found(DamagedExtent.of(id, row, e.damage()));
        }
    }

    /** Reads a damaged extent from the disk again, and forgets the damage if the error was transient. */
    public boolean recheck(DamagedExtent extent) {
        ExtentRow row = extent.row();
        return serving.call(() -> {
            try (PartitionIndex.View view = index.view()) {
                ExtentReader.Bytes stored = (offset, target) -> shardLog.readStored(row.extent(), offset, target);
                whole(new ExtentReader(stored, row, EpochRow.all(view, row.partition())), row);
                damaged.gone(row);
                return true;
            } catch (DamageException e) {
                return false;
            } catch (StorageException e) {
                if (e.kind() != StorageException.Kind.GONE) {
                    throw e;
                }
                return false;
            }
        });
    }

    /** As {@link #scan}, from an offset on. Returns the scan, which knows where it has ended. */
    PartitionScan scanFrom(Partition upTo, long offset, ScanVisitor visitor) {
        PartitionScan scan = new PartitionScan(index, shardLog, damaged, upTo, visitor);
        var _ = serving.call(() -> scan.runFrom(offset));
        return scan;
    }

    /**
     * Returns the bytes of an extent for another replica, which identifies the extent by its own row. Faults:
     * UNKNOWN_PARTITION if this replica has no such extent; CORRUPT.
     *
     * @param partition handle
     */
    public ByteBuffer bytes(int partition, long baseOffset, long lastOffset, int length) {
        return serving.call(() -> {
            try (PartitionIndex.View view = index.view()) {
                ExtentRow row = ExtentRows.locate(view, partition, baseOffset);
                Partition known = PartitionRow.get(view, partition);
                if (known == null
                        || row == null
                        || row.isOffloaded()
                        || row.baseOffset() != baseOffset
                        || row.lastOffset() != lastOffset
                        || row.length() != length) {
                    throw Fault.of(
                                    ErrorCode.UNKNOWN_PARTITION,
                                    resource,
                                    "partition " + partition + " has no extent with offsets " + baseOffset + " to "
                                            + lastOffset + " and a size of " + length + " bytes")
                            .asException();
                }
                return read(view, row, known.id());
            }
        });
    }

    private ByteBuffer read(PartitionIndex.View view, ExtentRow row, PartitionId id) {
        try {
            return whole(new ExtentReader(shardLog, row, EpochRow.all(view, row.partition())), row);
        } catch (DamageException e) {
            damaged.found(DamagedExtent.of(id, row, e.damage()));
            throw ExtentReader.fault(e.damage(), "partition/" + id).asException();
        }
    }

    private static ByteBuffer whole(ExtentReader reader, ExtentRow row) throws DamageException {
        ByteBuffer target = ByteBuffer.allocate(row.length());
        reader.readAll(target);
        return target.flip();
    }
}
