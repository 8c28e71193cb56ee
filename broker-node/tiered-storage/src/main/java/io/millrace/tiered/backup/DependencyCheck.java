package io.millrace.tiered.backup;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.tiered.gc.Dependencies;
import io.millrace.v1.RepositoryDependency;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Keeps the list of the cluster's {@link Dependencies} current, in one term of the metadata's leader. Thread safe. */
final class DependencyCheck {
    private final BackupServices services;
    private final MetadataTerm term;
    private volatile Found found = new Found(List.of(), List.of());
    private volatile @Nullable Attempt last;

    /** @param repositories all that the cluster had used at the time */
    private record Found(List<UUID> repositories, List<RepositoryDependency> dependencies) {}

    private record Attempt(int repository, RestoreRow restore, long restorePoint, long nanos, boolean succeeded) {}

    DependencyCheck(BackupServices services, MetadataTerm term) {
        this.services = services;
        this.term = term;
    }

    List<RepositoryDependency> found() {
        BackupState state = term.image().backups();
        Found known = found;
        return known.repositories().equals(state.repositories()) ? known.dependencies() : Dependencies.unchecked(state);
    }

    /** Whether the list may have changed by something other than a cleanup. */
    boolean isDue(long newestPoint) {
        BackupState state = term.image().backups();
        Attempt attempt = last;
        if (attempt == null
                || attempt.repository() != state.current()
                || !attempt.restore().getId().equals(state.restore().getId())
                || attempt.restore().getState() != state.restore().getState()) {
            return true;
        }
        boolean isCopying = found().stream().anyMatch(one -> one.getRemainingBytes() != 0);
        return attempt.succeeded()
                ? isCopying && attempt.restorePoint() != newestPoint
                : attempt.restorePoint() != newestPoint
                        || services.now() - attempt.nanos() >= CloneNotice.CHECK_INTERVAL.toNanos();
    }

    /** Blocks. A cluster that has known only its own repository sends no request. */
    synchronized void run(long newestPoint) {
        BackupState state = term.image().backups();
        last = new Attempt(state.current(), state.restore(), newestPoint, services.now(), false);
        if (state.repositories().size() > (state.current() == 0 ? 0 : 1)) {
            RepositoryOwnership ownership = new RepositoryOwnership(services, term);
            List<Manifest> kept = state.current() == 0 ? List.of() : kept(ownership.current(state), state);
            found = new Found(
                    state.repositories(),
                    new Dependencies(ownership.locks(), state, kept, term::check).find(services.wallMillis()));
        }
        last = new Attempt(state.current(), state.restore(), newestPoint, services.now(), true);
    }

    private static List<Manifest> kept(Repository repository, BackupState state) {
        List<ManifestId> points = repository.manifests(state.oldestKept()).toList();
        return points.isEmpty()
                ? List.of()
                : List.of(repository.manifest(points.get(0)), repository.manifest(points.get(points.size() - 1)));
    }
}
