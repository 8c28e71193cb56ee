package io.millrace.tiered.backup;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.error.Fault;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.internal.v1.BackupRow;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.tiered.gc.CollectionRules;
import io.millrace.tiered.gc.OwnLocks;
import io.millrace.tiered.repository.Repositories;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes sure that the cluster has a repository, and is its only writer. Thread safe; calls block.
 *
 * <p>A fenced cluster locks what it has written, because the other writer would collect it. A cluster that leaves a
 * repository locks it too, so that an operator sees that it is still needed.
 */
record RepositoryOwnership(BackupServices services, MetadataTerm term) {
    private static final Logger LOG = LoggerFactory.getLogger(RepositoryOwnership.class);

    private Repositories repositories() {
        return services.repositories();
    }

    /** Throws why the cluster may not write; else returns its repository. */
    Repository writable() {
        var image = term.image();
        Fault obstacle = repositories().obstacle(image);
        if (obstacle != null) {
            throw obstacle.asException();
        }
        return current(image.backups());
    }

    Repository current(BackupState state) {
        return repositories().current(state);
    }

    /** Creates a repository, and continues in it. Returns false if the cluster has that one already. */
    boolean moveTo(UUID id) {
        Fault disagreement = repositories().disagreement(term.image());
        if (disagreement != null) {
            throw disagreement.asException();
        }
        BackupState before = term.image().backups();
        if (before.numberOf(id) != 0) {
            return false;
        }
        repositories().get(id).create(clusterId());
        new BrokerCalls(services, term).probe(id);
        boolean locks = before.current() != 0
                && current(before).exists()
                && locks().lockFormer(current(before), CollectionRules.copyLock(before, id), services.wallMillis());
        term.metadata()
                .changeBackups(BackupCommand.newBuilder()
                        .setPutRepository(BackupCommand.PutRepository.newBuilder()
                                .setId(IdBytes.of(id))
                                .setReplaced(before.current())));
        LOG.info(
                "Backups are written to repository {} in {}", id, repositories().url());
        if (locks && before.isFenced()) {
            current(before).delete(current(before).lockKey(CollectionRules.fenceLock(before)));
        }
        return true;
    }

    /**
     * Returns the restore points from a number on. Fences the cluster, and throws, if it has not written one of the
     * recent ones.
     */
    List<ManifestId> checkedManifests(Repository repository, long fromNumber) {
        List<ManifestId> points = repository
                .manifests(Math.min(fromNumber, term.image().backups().firstKnownNumber()))
                .toList();
        points.forEach(point -> check(repository, new BackupState.Begun(point.number(), point.token())));
        return points;
    }

    /**
     * Fences the cluster, and throws, if another one has written a manifest or a notice from a number on.
     *
     * @param isForeign judges those whose tokens the metadata has forgotten, because many backups have failed since
     */
    void checkWriters(long fromNumber, Predicate<ManifestId> isForeign) {
        BackupState state = term.image().backups();
        Repository repository = current(state);
        repository
                .manifestsAndNotices(Math.min(fromNumber, state.firstKnownNumber()))
                .forEach(found -> {
                    long judgedAs =
                            isForeign.test(found) ? term.image().backups().lastNumber() : found.number();
                    check(repository, new BackupState.Begun(judgedAs, found.token()));
                });
    }

    private void check(Repository repository, BackupState.Begun found) {
        BackupState state = term.image().backups();
        if (state.isForeign(found)) {
            // The metadata decides again, since this broker's copy may lack the backups of a later leader.
            term.metadata()
                    .changeBackups(BackupCommand.newBuilder()
                            .setFence(BackupCommand.Fence.newBuilder()
                                    .setRepository(state.numberOf(UUID.fromString(repository.id())))
                                    .setManifest(BackupRow.Begun.newBuilder()
                                            .setNumber(found.number())
                                            .setToken(found.token()))));
            lockIfFenced();
            var _ = writable();
        }
    }

    /** Writes the lock of a fenced cluster, unless it exists. */
    void lockIfFenced() {
        BackupState state = term.image().backups();
        ObjectId lock = CollectionRules.fenceLock(state);
        if (state.isFenced() && !current(state).lockIds().contains(lock)) {
            locks().lockFenced(current(state), lock, services.wallMillis());
        }
    }

    OwnLocks locks() {
        return new OwnLocks(repositories(), clusterId());
    }

    private String clusterId() {
        return Objects.requireNonNull(term.image().clusterId()).toString();
    }
}
