package io.millrace.storage.index;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.Family;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** A transaction that keeps its changes in an {@link Overlay} until the commit. Owned by the apply thread. */
final class OverlayTransaction implements PartitionIndex.Transaction {
    private final Overlay rows;
    private final Owner owner;
    private boolean done;

    /** The index to which the transaction belongs. */
    interface Owner {
        /** @throws StorageException CLOSED */
        void checkOpen();

        /** Commits the changes and the mark atomically. */
        void write(Overlay changes, AppliedMark mark);

        /** Called once, when the transaction ends, committed or not. */
        void ended();
    }

    OverlayTransaction(RowSource committed, Owner owner) {
        this.rows = new Overlay(committed);
        this.owner = owner;
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key) {
        return rows().get(family, key);
    }

    @Override
    public void put(Family family, byte[] key, byte[] value) {
        MetaRows.checkWritable(family, key);
        rows().put(family, key, value);
    }

    @Override
    public void delete(Family family, byte[] key) {
        MetaRows.checkWritable(family, key);
        rows().delete(family, key);
    }

    @Override
    public void deleteRange(Family family, byte[] from, byte[] to) {
        if (family == Family.META) {
            throw new IllegalArgumentException("range deletion is not supported in column family " + family);
        }
        rows().deleteRange(family, from, to);
    }

    @Override
    public @Nullable Row floor(Family family, byte[] lowest, byte[] key) {
        return rows().floor(family, lowest, key);
    }

    @Override
    public void scan(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
        rows().scan(family, from, to, visitor);
    }

    @Override
    public void commit(AppliedMark mark) {
        owner.write(rows(), mark);
        close();
    }

    @Override
    public void close() {
        if (!done) {
            done = true;
            owner.ended();
        }
    }

    private Overlay rows() {
        owner.checkOpen();
        if (done) {
            throw new StorageException(Kind.CLOSED, "The index transaction is closed");
        }
        return rows;
    }
}
