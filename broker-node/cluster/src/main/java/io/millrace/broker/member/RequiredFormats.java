package io.millrace.broker.member;

import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.error.FaultException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the metadata to the formats that a member needs before it serves: those of the cluster's formation, and at least
 * {@link Formats#OLDEST}. On the first leader of a new cluster it also stores the cluster itself there. Used by one thread.
 *
 * <p>The formats are raised only through the log. Replicas flush at different entries, so they would diverge if each
 * changed its own rows.
 */
final class RequiredFormats {
    /** How long a raise waits for silent members, whose release may be unable to read the new formats. */
    static final Duration PATIENCE = Duration.ofSeconds(60);

    private static final Logger LOG = LoggerFactory.getLogger(RequiredFormats.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final MetadataShard metadata;
    private final Formation formation;
    private final int required;
    private final BooleanSupplier leadsHere;
    private final BooleanSupplier isCurrent;
    private final Supplier<List<Integer>> releaseCheck;
    private final LongSupplier nanos;

    private List<Integer> silent = List.of();
    private long nextCheckNanos;

    /** The version of the metadata whose members were last checked. */
    private long checkedVersion = -1;

    /** Set when only silent members delay the raise. */
    private @Nullable Long raiseNanos;

    /**
     * @param isCurrent whether this broker leads the metadata, or follows its leader
     * @param releaseCheck as {@link ReleaseCheck#run}
     */
    RequiredFormats(
            MetadataShard metadata,
            Formation formation,
            BooleanSupplier leadsHere,
            BooleanSupplier isCurrent,
            Supplier<List<Integer>> releaseCheck,
            LongSupplier nanos) {
        this.metadata = metadata;
        this.formation = formation;
        this.required = Math.max(Formats.OLDEST, formation.formats());
        this.leadsHere = leadsHere;
        this.isCurrent = isCurrent;
        this.releaseCheck = releaseCheck;
        this.nanos = nanos;
        this.nextCheckNanos = nanos.getAsLong();
    }

    /**
     * Makes one attempt, and blocks for its calls.
     *
     * @return what the broker waits for, or null if its view of the metadata has the formats
     * @throws FaultException if the broker cannot start in this cluster
     */
    @Nullable
    String step() {
        try {
            return attempt();
        } catch (FaultException e) {
            if (Registration.isFinal(e.fault().code())) {
                throw e;
            }
            return "waiting to store formats " + required + " in the metadata: " + e.getMessage();
        }
    }

    private @Nullable String attempt() {
        boolean hasLeader = isCurrent.getAsBoolean();
        ClusterImage image = metadata.image();
        if (image.clusterId() != null && image.formats() >= required) {
            return null;
        }
        if (nanos.getAsLong() - nextCheckNanos >= 0 || (hasLeader && image.version() != checkedVersion)) {
            silent = releaseCheck.get();
            checkedVersion = image.version();
            nextCheckNanos = nanos.getAsLong() + CHECK_INTERVAL.toNanos();
        }
        if (!hasLeader) {
            return "waiting for the leader of the metadata, which needs a majority of its replicas. Start the other"
                    + " brokers. If they have new addresses, list them in cluster.seeds, and restart this broker";
        }
        if (image.clusterId() == null) {
            if (!leadsHere.getAsBoolean()) {
                return "waiting for the leader of the metadata to store the new cluster";
            }
            metadata.brokers().form(formation.clusterId(), firstShards(formation));
            LOG.info(
                    "Formed cluster {} of {} brokers",
                    formation.clusterId(),
                    formation.voters().size());
        }
        if (formation.formats() >= required) {
            metadata.brokers().raiseFormats(required); // All seeds have reported that they know these formats.
            return null;
        }
        return upgrade(image.formats());
    }

    private @Nullable String upgrade(int stored) {
        if (raiseNanos == null) {
            raiseNanos = nanos.getAsLong() + PATIENCE.toNanos();
        }
        if (!silent.isEmpty() && nanos.getAsLong() - raiseNanos < 0) {
            return "waiting up to " + PATIENCE.toSeconds() + " s for brokers " + silent
                    + " to report their release, before the formats are raised from " + stored + " to " + required;
        }
        metadata.brokers().raiseFormats(required);
        if (silent.isEmpty()) {
            LOG.info("Raised the formats from {} to {}", stored, required);
        } else {
            LOG.warn(
                    "Raised the formats from {} to {} without brokers {}, which did not respond. Upgrade them before"
                            + " you start them.",
                    stored,
                    required,
                    silent);
        }
        return null;
    }

    /**
     * Returns the shards of a new cluster. Every seed has a replica of every shard; the preferred leaders are assigned
     * round-robin.
     */
    private static List<ShardEntry> firstShards(Formation formation) {
        List<Integer> brokers = formation.voters().stream().map(Peer::broker).toList();
        List<ShardEntry> shards = new ArrayList<>();
        for (int id = 0; id <= formation.dataShards(); id++) {
            List<Integer> replicas = new ArrayList<>(brokers);
            Collections.rotate(replicas, id == 0 ? 0 : -((id - 1) % brokers.size()));
            shards.add(new ShardEntry(
                    id, id == ShardEntry.METADATA_SHARD ? ShardEntry.Kind.METADATA : ShardEntry.Kind.DATA, replicas));
        }
        return shards;
    }
}
