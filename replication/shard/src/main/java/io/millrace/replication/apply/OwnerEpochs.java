package io.millrace.replication.apply;

import io.millrace.replication.apply.ObservedTransaction.Write;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.storage.Family;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The owner epochs of the positions that were claimed or committed last, in memory, exactly as the index has them. Any
 * thread may read.
 */
public final class OwnerEpochs implements ObservedTransaction.Copy {
    /** A position takes about 200 bytes, so this is less than 1 MiB. */
    private static final int MAX_POSITIONS = 4096;

    /** By the key of the row. */
    private final NewestValues<ByteBuffer, Long> epochs = new NewestValues<>(MAX_POSITIONS, epoch -> 1);

    private final AtomicLong changes = new AtomicLong();

    /** Whether the current transaction may change an owner epoch. */
    private boolean isChanging;

    OwnerEpochs() {}

    /** Returns a counter that rises after any owner epoch has changed, and sometimes without a change. */
    public long changes() {
        return changes.get();
    }

    /** Returns true if a group has this owner epoch on a partition. False: it has another one, or it is not in memory. */
    public boolean confirms(int handle, UUID group, long ownerEpoch) {
        Long known = epochs.get(ByteBuffer.wrap(PositionRow.key(handle, group)));
        return known != null && known == ownerEpoch;
    }

    @Override
    public boolean observes(Family family) {
        return family == Family.POSITIONS;
    }

    @Override
    public void beforeCommit(List<Write> writes) {
        for (Write write : writes) {
            ByteBuffer key = ByteBuffer.wrap(write.key());
            Long known = epochs.get(key);
            byte[] value = write.value();
            isChanging |= PositionRow.isPosition(write.key())
                    && (known == null
                            || value == null
                            || known != PositionRow.decode(value).ownerEpoch());
            epochs.remove(key);
        }
    }

    @Override
    public void afterCommit(List<Write> writes) {
        if (isChanging) {
            isChanging = false;
            changes.incrementAndGet();
        }
        for (Write write : writes) {
            byte[] value = write.value();
            if (value == null) {
                epochs.remove(ByteBuffer.wrap(write.key())); // the same transaction may have written it before
            } else if (PositionRow.isPosition(write.key())) {
                epochs.put(
                        ByteBuffer.wrap(write.key()), PositionRow.decode(value).ownerEpoch());
            }
        }
    }

    @Override
    public void clear() {
        isChanging = true;
        epochs.clear();
    }
}
