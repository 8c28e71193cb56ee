package io.millrace.tiered.backup;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.tiered.repository.StoreFaults;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A term in which this broker leads the metadata. Its changes are never forwarded, so a former leader cannot disturb the
 * backups of its successor. Thread safe.
 */
final class MetadataTerm {
    private final MetadataReplica replica;
    private final long term;
    private final CountDownLatch ended = new CountDownLatch(1);

    MetadataTerm(MetadataReplica replica) {
        this.replica = replica;
        this.term = replica.leadership().term();
    }

    boolean isCurrent() {
        var leadership = replica.leadership();
        return ended.getCount() > 0 && leadership.leading() && leadership.term() == term;
    }

    /** Ends the work of this term early. */
    void end() {
        ended.countDown();
    }

    /** Throws NOT_LEADER if the term has ended. */
    void check() {
        if (!isCurrent()) {
            throw Faults.failed(ErrorCode.NOT_LEADER, "shard/0", "This broker no longer leads the metadata.");
        }
    }

    /** Waits for a time, unless the term is ended. */
    void pause(long nanos) {
        try {
            var unused = ended.await(nanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw StoreFaults.stopping();
        }
        check();
    }

    /** Waits for work of another thread, unless the term ends. That thread may have stopped without running it. */
    <T> T await(CompletableFuture<T> work) {
        while (true) {
            check();
            try {
                return work.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                // check the term again
            } catch (ExecutionException e) {
                throw StoreFaults.of(e).asException();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw StoreFaults.stopping();
            }
        }
    }

    ClusterImage image() {
        return replica.image();
    }

    BackupState state() {
        return image().backups();
    }

    String clusterId() {
        return Objects.requireNonNull(image().clusterId()).toString();
    }

    /** Returns the shard time of the metadata. */
    long nowMillis() {
        return TimeUnit.MICROSECONDS.toMillis(replica.nowMicros());
    }

    /** Blocks until the change is applied. */
    void change(BackupCommand.Builder command) {
        check();
        var unused = replica.change(MetadataEntry.newBuilder().setBackup(command));
    }

    /** See {@link MetadataReplica#scheduleSnapshot}. */
    Supplier<ClusterImage> scheduleSnapshot(long backup, BooleanSupplier isDue) {
        check();
        return replica.scheduleSnapshot(backup, isDue);
    }
}
