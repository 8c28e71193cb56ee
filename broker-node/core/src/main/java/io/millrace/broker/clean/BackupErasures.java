package io.millrace.broker.clean;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.backup.ErasedTopics;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.v1.ErasedBackups;
import io.millrace.v1.ErasureReceipt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Extends erasures to the object store, whose packs are never changed, only replaced. Thread safe; calls block. */
public final class BackupErasures {
    static final long NO_BACKUPS = -1;

    private final MetadataShard metadata;
    private volatile @Nullable Store store;

    /** What an erasure needs from the object store. Calls block. */
    public interface Store {
        /** Describes the copies of a record that is erased now. */
        ErasedBackups describe();

        /** Returns when there is a restore point with a higher number. Faults: those of a backup. */
        void backUpAfter(long number);
    }

    public BackupErasures(MetadataShard metadata) {
        this.metadata = metadata;
    }

    /** Is called at the start of a broker that has an object store. */
    public void use(Store objects) {
        store = objects;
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
     * @return the number of the last backup that began; {@link #NO_BACKUPS} if the cluster has never had a repository
     */
    long erased(Topic topic) {
        if (metadata.scale().confirmedImage().backups().repositories().isEmpty()) {
            return NO_BACKUPS;
        }
        record(topic);
        return metadata.image().backups().lastNumber();
    }

    /**
     * Takes a restore point, so that the erasure outlasts the loss of the cluster, and adds the copies to the receipt.
     *
     * @param lastBackup the result of {@link #erased}
     */
    void finish(long lastBackup, ErasureReceipt.Builder receipt) {
        Store objects = store;
        if (objects == null) {
            for (UUID repository : metadata.image().backups().repositories()) {
                receipt.getBackupsBuilder()
                        .addKeptBy("repository " + repository + ", unless it has been deleted. This broker has no"
                                + " object-store.url, so it cannot check that");
            }
            return;
        }
        try {
            objects.backUpAfter(lastBackup);
        } catch (FaultException e) {
            receipt.addProblems("A restore after the loss of the cluster would bring the records back, because no"
                    + " restore point was taken. Repeat the erasure when backups work. Cause: "
                    + e.fault().message());
        }
        receipt.setBackups(objects.describe());
    }
}
