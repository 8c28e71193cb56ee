package io.millrace.tiered.repository;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStore;
import io.millrace.protocol.Faults;
import io.millrace.storage.PackId;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** This broker's object store, and the repositories that the metadata has numbered. Thread safe; sends no request. */
public record Repositories(ObjectStore store, String url, Supplier<ClusterImage> image) {
    /** The resource in the faults of backups. */
    public static final String RESOURCE = "backup";

    /** Returns the id that a pack has in its repository. */
    public static ObjectId objectId(PackId pack) {
        return new ObjectId(pack.backup(), pack.random());
    }

    public Repository get(UUID id) {
        return new Repository(store, id.toString());
    }

    /** Returns the repository with a number. Faults: SHARD_UNAVAILABLE if this broker's metadata lacks it so far. */
    public Repository get(int number) {
        UUID id = image.get().backups().repository(number);
        if (id == null) {
            throw Faults.unavailable(
                    RESOURCE, "This broker's metadata has no repository " + number + " yet. Try again.");
        }
        return get(id);
    }

    /** Returns the repository to which the cluster writes. Faults: those of {@link #get(int)}. */
    public Repository current() {
        return get(image.get().backups().current());
    }

    /** Returns the repository to which the cluster writes according to a state, which must have one. */
    public Repository current(BackupState state) {
        return get(state.repositories().get(state.current() - 1));
    }

    /** Returns the repository to which the cluster writes; empty: it has none yet. */
    public Optional<Repository> findCurrent() {
        return image.get().backups().current() == 0 ? Optional.empty() : Optional.of(current());
    }

    public boolean isCurrent(Repository repository) {
        return findCurrent().equals(Optional.of(repository));
    }

    /** Whether the cluster may upload, evict and delete. Reads are always allowed. */
    public boolean isUsable() {
        return obstacle(image.get()) == null;
    }

    /** Throws why the cluster cannot restore. It needs no repository of its own, because the store may be read-only. */
    public void requireRestorable() {
        ClusterImage metadata = image.get();
        Fault fault = metadata.backups().current() == 0 ? disagreement(metadata) : obstacle(metadata);
        if (fault != null) {
            throw fault.asException();
        }
    }

    /** Returns why a cluster with this metadata may not upload, evict or delete; null: it may. */
    public @Nullable Fault obstacle(ClusterImage metadata) {
        Fault disagreement = disagreement(metadata);
        BackupState state = metadata.backups();
        if (disagreement != null) {
            return disagreement;
        }
        if (state.current() == 0) {
            return Fault.of(
                    ErrorCode.SHARD_UNAVAILABLE,
                    RESOURCE,
                    "The cluster has no repository in " + url + " yet. See: millrace backup status");
        }
        return state.isFenced()
                ? Fault.of(
                        ErrorCode.FENCED,
                        RESOURCE,
                        "Backups have stopped, because repository " + state.repository(state.current())
                                + " may have restore points that this cluster did not write. A copy of its data"
                                + " directories runs elsewhere, or they were rolled back or recovered. To continue in a new"
                                + " repository, run: millrace backup init")
                : null;
    }

    /** Returns why not all brokers can use this store; null: they can. */
    public @Nullable Fault disagreement(ClusterImage metadata) {
        for (BrokerEntry broker : metadata.brokers().values()) {
            String other = metadata.backups().urls().get(broker.id());
            if (broker.state() != BrokerEntry.State.REMOVED && !url.equals(other)) {
                return Fault.of(
                        ErrorCode.INVALID_CONFIG,
                        RESOURCE,
                        "Backups are paused, because broker " + broker.id() + " has registered "
                                + (other == null ? "no object-store.url" : "the object-store.url " + other)
                                + ". Start all brokers with the same value, such as " + url + ".");
            }
        }
        return null;
    }
}
