package io.millrace.it.faults.check;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.fixture.Failures;
import io.millrace.client.admin.Backups;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.replication.state.snapshot.SnapshotMerge;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Garbage collection deletes every object that interrupted or expired backups have left in the store. */
public record NoOrphans() implements Check {
    @Override
    public String verify(Round round) {
        Backups backups = round.testbed().client().admin().backups();
        Backups.Status status = Waits.retry("a restore point", backups::create);
        long last = requireNonNull(status.newest()).number();
        Repository repository =
                new Repository(new DirectoryStore(round.testbed().store()), status.repository());
        // A manifest can be deleted while it is read.
        Waits.eventually("a store without orphans")
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptionsMatching(Failures.retriableOr(ObjectStoreException.class))
                .untilAsserted(() -> {
                    backups.prune();
                    assertThat(orphans(repository, last)).isEmpty();
                });
        return last + " backups";
    }

    /** Returns the objects up to a backup that the oldest restore point, which must be a later one, does not name. */
    private static List<String> orphans(Repository repository, long backup) {
        Manifest oldest =
                repository.manifest(repository.manifests(0).findFirst().orElseThrow());
        assertThat(oldest.id().number()).isGreaterThan(backup);
        Set<ObjectId> named = new HashSet<>();
        oldest.parts().forEach(part -> named.add(part.id()));
        for (Manifest.ShardSnapshot shard : oldest.shards()) {
            SnapshotMerge.merge(
                    repository.readSnapshot(shard.full(), SnapshotEntry.parser()),
                    repository.readSnapshot(shard.differential(), SnapshotEntry.parser()),
                    entry -> named.add(new ObjectId(
                            entry.getBlock().getPackNumber(), entry.getBlock().getPackRandom())));
        }
        return Stream.concat(repository.packs(), repository.snapshotParts())
                .filter(object -> object.id().number() <= backup && !named.contains(object.id()))
                .map(Repository.Listed::key)
                .toList();
    }
}
