package io.millrace.broker.member;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.peer.Discovery;
import io.millrace.broker.peer.MetadataStream;
import io.millrace.common.Threads;
import io.millrace.error.FaultException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the metadata by a stream from its leader. It does so even where this broker has a replica: the leader waits
 * until each broker shows a change, and a replica may lag. Its own thread repeats the {@link #step}; the other
 * methods are for any thread.
 */
final class MetadataFollower implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataFollower.class);

    /** Maximum time until the end of a stream is detected. */
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final LeaderTable leaders;
    private final Discovery peers;
    private final MetadataView view;
    private final int self;
    private final BooleanSupplier leadsHere;
    private final Supplier<ClusterImage> replicaImage;
    private final Thread thread;
    private volatile @Nullable MetadataStream stream;

    /** The leader that the stream is from. */
    private volatile LeaderTable.@Nullable Leader followed;

    /** @param replicaImage {@link ClusterImage#EMPTY} if this broker has no replica */
    MetadataFollower(
            LeaderTable leaders,
            Discovery peers,
            MetadataView view,
            int self,
            BooleanSupplier leadsHere,
            Supplier<ClusterImage> replicaImage) {

        this.leaders = leaders;
        this.peers = peers;
        this.view = view;
        this.self = self;
        this.leadsHere = leadsHere;
        this.replicaImage = replicaImage;
        this.thread = Threads.daemon("metadata-follower", this::run);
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

    private void run() {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                long seen = leaders.version();
                step();
                leaders.awaitChange(seen, CHECK_NANOS);
            }
        } catch (InterruptedException e) {
            // Closed.
        } finally {
            leave();
        }
    }

    /** Opens, replaces or closes the stream, according to the leader that is known now. Does not block. */
    void step() {
        LeaderTable.Leader leader = leaders.leader(ShardEntry.METADATA_SHARD);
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
                stream = peers.watch(leader.broker(), new MetadataStream(view::offer, replicaImage));
            } catch (FaultException e) {
                LOG.debug(
                        "Failed to open the metadata stream from broker {}; will retry: {}",
                        leader.broker(),
                        e.getMessage());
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
        Threads.join(thread, 2_000);
    }
}
