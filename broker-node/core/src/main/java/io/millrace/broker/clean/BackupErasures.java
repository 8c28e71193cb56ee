package io.millrace.broker.clean;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.backup.ErasedTopics;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.v1.ErasedBackups;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Extends erasures to the object store, whose packs are never changed, only replaced. Thread safe; calls block. */
public final class BackupErasures {
    private final MetadataShard metadata;
    private volatile Supplier<ErasedBackups> copies = () -> ErasedBackups.newBuilder()
            .addKeptBy("the object store, for which this broker has no object-store.url")
            .build();
    private volatile BooleanSupplier hasLeftStore = () -> false;

    public BackupErasures(MetadataShard metadata) {
        this.metadata = metadata;
    }

    /** Sets what describes the copies of a record that is erased now. */
    public void describeWith(Supplier<ErasedBackups> description) {
        copies = description;
    }

    /** Sets what shows that the cluster has left its object store, whose objects are then the operator's to delete. */
    public void omitWhile(BooleanSupplier hasLeft) {
        hasLeftStore = hasLeft;
    }

    /**
     * Records a running erasure, unless it is recorded for the last backup that began. To be called around each
     * step, so that restores and cleanups also know of an erasure that is interrupted.
     */
    void erasing(Topic topic) {
        BackupState state = metadata.image().backups();
        ErasedTopics.Erasure recorded = state.erasures().of(topic.id());
        if (state.lastNumber() > 0 && (recorded == null || recorded.backup() < state.lastNumber())) {
            record(topic);
        }
    }

    private void record(Topic topic) {
        metadata.changeBackups(BackupCommand.newBuilder().setErasedTopic(IdBytes.of(topic.id())));
    }

    /**
     * Records that the packs written so far may contain erased records of a topic. The next backups replace these packs.
     * To be called when no shard has the records any more.
     *
     * @return null if the cluster has never had a backup, or has left its object store
     */
    @Nullable
    ErasedBackups erased(Topic topic) {
        if (metadata.scale().confirmedImage().backups().repositories().isEmpty()) {
            return null;
        }
        record(topic);
        return hasLeftStore.getAsBoolean() ? null : copies.get();
    }
}
