package io.millrace.tiered.upload;

import com.google.common.base.Suppliers;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicConfig;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.internal.v1.StartBackupRequest;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.storage.PackId;
import io.millrace.tiered.repository.Repositories;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One backup on one broker: what the uploads of its shards share. Thread safe. */
final class Run {
    /** A block expires as a whole, so its appends span at most this part of the retention time. */
    private static final int SPANS_PER_RETENTION = 16;

    private final StartBackupRequest request;
    private final Repositories repositories;
    private final TopicConfigs configs;
    private final RandomGenerator random;
    private final LongSupplier nanos;
    private final long deadlineNanos;
    private final Set<PackId> vacated;
    private final Supplier<Repository> repository;

    private volatile boolean isCancelled;

    Run(
            StartBackupRequest request,
            Repositories repositories,
            TopicConfigs configs,
            RandomGenerator random,
            LongSupplier nanos) {
        this.request = request;
        this.repositories = repositories;
        this.configs = configs;
        this.random = random;
        this.nanos = nanos;
        this.deadlineNanos = nanos.getAsLong() + Uploads.MAX_DURATION.toNanos();
        this.vacated = request.getVacatedList().stream()
                .map(pack -> new PackId(pack.getRepository(), pack.getNumber(), pack.getRandom()))
                .collect(Collectors.toUnmodifiableSet());
        Repository target = repositories.get(IdBytes.requested(request.getRepositoryId()));
        this.repository = Suppliers.memoize(() -> {
            target.requireDescription(); // a directory that is not mounted would accept the writes
            return target;
        });
    }

    long number() {
        return request.getNumber();
    }

    int repositoryNumber() {
        return request.getRepository();
    }

    /** Returns the repository to write to. The first call checks that it exists. */
    Repository repository() {
        return repository.get();
    }

    /** Returns the numbers of the cluster's other repositories that do not exist in the object store. */
    Set<Integer> absentRepositories() {
        return IntStream.rangeClosed(1, image().backups().repositories().size())
                .filter(number -> number != repositoryNumber() && isAbsent(number))
                .boxed()
                .collect(Collectors.toSet());
    }

    /** A repository that cannot be checked must not stop the backups. */
    private boolean isAbsent(int number) {
        var _ = repository();
        try {
            return !repositories.get(number).exists();
        } catch (ObjectStoreException e) {
            return false;
        }
    }

    boolean wantsFullSnapshots() {
        return request.getFull();
    }

    /** Returns the packs whose blocks are to be uploaded again. */
    Set<PackId> vacated() {
        return vacated;
    }

    ObjectId newObjectId() {
        return new ObjectId(number(), random.nextLong());
    }

    /** Whether the partition is in use, and is not being restored, deleted or reassigned. */
    boolean isSettled(PartitionId partition) {
        Topic topic = topic(partition);
        return topic != null
                && topic.state() == Topic.State.LIVE
                && !image().layout().isReassigning(partition);
    }

    private ClusterImage image() {
        return repositories.image().get();
    }

    private @Nullable Topic topic(PartitionId partition) {
        return image().topic(partition.topic());
    }

    /** A topic that was deleted since the snapshot is still part of the restore point. */
    boolean isBackedUp(PartitionId partition) {
        Topic topic = topic(partition);
        TopicConfig config = topic == null ? configs.defaults() : configs.of(topic);
        return config.tiering().isBackedUp();
    }

    String topicName(PartitionId partition) {
        Topic topic = topic(partition);
        return topic == null ? "" : topic.qualifiedName().key();
    }

    /** Returns the maximum time between the appends of a block. */
    long maxSpanMillis(PartitionId partition) {
        return configs.retention(topic(partition)).millis() / SPANS_PER_RETENTION;
    }

    /** Returns the time that ends one shard's share of a time for all shards, if it begins now. */
    long endOfShare(long totalNanos) {
        return nanos.getAsLong() + totalNanos / request.getShardsCount();
    }

    boolean hasPassed(long timeNanos) {
        return nanos.getAsLong() - timeNanos >= 0;
    }

    void cancel() {
        isCancelled = true;
    }

    boolean isOver() {
        return isCancelled || hasPassed(deadlineNanos);
    }

    /** Throws if the uploads must end. */
    void check() {
        if (isOver()) {
            throw Faults.unavailable(
                    Repositories.RESOURCE,
                    isCancelled
                            ? "The upload was cancelled, because a later backup began or the broker is stopping."
                            : "The upload did not finish within " + Uploads.MAX_DURATION.toMinutes()
                                    + " minutes. The next backup continues it.");
        }
    }
}
