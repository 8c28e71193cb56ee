package io.millrace.broker.member;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.peer.MetadataStream;
import io.millrace.broker.peer.PeerClient;
import io.millrace.error.FaultException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the metadata by a stream from its leader. It does so even where this broker has a replica: the leader waits
 * until each broker shows a change, and a replica may lag. It has its own thread; the other methods are for any thread.
 */
final class MetadataFollower implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataFollower.class);

    /** Maximum time until the end of a stream is detected. */
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Delays the check whether the replica lags, by a third of the time for which a change waits for a broker. */
    private static final Executor AFTER_GRACE =
            CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

    private final LeaderTable leaders;
    private final PeerClient peers;
    private final MetadataView view;
    private final int self;
    private final BooleanSupplier leadsHere;
    private final LongSupplier replicaVersion;
    private final Thread thread;
    private volatile @Nullable MetadataStream stream;

    /** The leader that the stream is from. */
    private volatile LeaderTable.@Nullable Leader followed;

    /** @param replicaVersion -1: this broker has no replica */
    MetadataFollower(
            LeaderTable leaders,
            PeerClient peers,
            MetadataView view,
            int self,
            BooleanSupplier leadsHere,
            LongSupplier replicaVersion) {

        this.leaders = leaders;
        this.peers = peers;
        this.view = view;
        this.self = self;
        this.leadsHere = leadsHere;
        this.replicaVersion = replicaVersion;
        this.thread = new Thread(this::run, "metadata-follower");
        this.thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Whether the view equals the leader's metadata, now or a moment ago. */
    boolean isCurrent() {
        MetadataStream open = stream;
        return leadsHere.getAsBoolean()
                || (open != null
                        && open.isCurrent()
                        && Objects.equals(followed, leaders.leader(ShardEntry.METADATA_SHARD)));
    }

    /** Notifies the leader that this broker shows a newer version. Does not block. */
    void advanced() {
        MetadataStream open = stream;
        if (open != null) {
            open.advanced();
        }
    }

    private void run() {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                long seen = leaders.version();
                follow(leaders.leader(ShardEntry.METADATA_SHARD));
                leaders.awaitChange(seen, LOOK_NANOS);
            }
        } catch (InterruptedException e) {
            // Closed.
        } finally {
            leave();
        }
    }

    private void follow(LeaderTable.@Nullable Leader leader) {
        if (leader == null || leader.broker() == LeaderTable.UNKNOWN || leader.broker() == self) {
            leave();
            return;
        }
        MetadataStream open = stream;
        if (open != null && (open.isEnded() || !leader.equals(followed))) {
            leave();
            open = null;
        }
        if (open == null) {
            try {
                followed = leader;
                stream = peers.watch(leader.broker(), new MetadataStream.Listener() {
                    @Override
                    public void image(ClusterImage image) {
                        view.offer(image);
                    }

                    @Override
                    public ClusterImage shown() {
                        return view.image();
                    }

                    @Override
                    public long replicaVersion() {
                        return replicaVersion.getAsLong();
                    }

                    @Override
                    public void afterGrace(Runnable check) {
                        AFTER_GRACE.execute(check);
                    }
                });
                advanced(); // the first image may have arrived before the field was set
            } catch (FaultException e) {
                LOG.debug("The metadata cannot be followed from broker {} yet: {}", leader.broker(), e.getMessage());
            }
        }
    }

    private void leave() {
        MetadataStream open = stream;
        stream = null;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join(2_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
