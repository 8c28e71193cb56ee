package io.millrace.broker.metadata.replica;

import io.millrace.broker.leader.CallClock;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.quota.QuotaCodec;
import io.millrace.broker.metadata.quota.QuotaKey;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.internal.v1.ChangeMetadataRequest;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.MirrorCommand;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.RaiseFormats;
import io.millrace.internal.v1.TakeProducerIds;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.helpers.NOPLogger;

/**
 * Reads and changes the cluster's metadata, from any broker. Changes go to the leader of the metadata shard, on
 * whichever broker it is. A change blocks until it is applied and visible on this broker, or until the timeout. Any
 * thread may call.
 *
 * <p>Failures are {@link FaultException}s: the refusal of the change, NOT_LEADER, SHARD_UNAVAILABLE or UNKNOWN_OUTCOME.
 * Every change can be retried.
 */
public final class MetadataShard {
    /** Maximum time to search for a leader for a client's request. After it the client tries another broker. */
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final MetadataView view;
    private final Changes changes;
    private final PlacementChanges placementChanges;
    private final Duration timeout;
    private final CallClock clock;
    private final boolean isCopy;

    /** Sends a change to the leader. */
    private interface Changes {
        MetadataChange make(MetadataEntry.Builder entry, long deadlineNanos);
    }

    /** Sends a change to {@link MetadataReplica#changePlacement} on the leader. */
    interface PlacementChanges {
        MetadataChange make(MetadataEntry.Builder entry, long fingerprint, long deadlineNanos);
    }

    private MetadataShard(
            MetadataView view, Changes changes, PlacementChanges placementChanges, Duration timeout, CallClock clock) {
        this(view, changes, placementChanges, timeout, clock, false);
    }

    private MetadataShard(
            MetadataView view,
            Changes changes,
            PlacementChanges placementChanges,
            Duration timeout,
            CallClock clock,
            boolean isCopy) {
        this.isCopy = isCopy;
        this.view = view;
        this.changes = changes;
        this.placementChanges = placementChanges;
        this.timeout = timeout;
        this.clock = clock;
    }

    /** Returns the metadata of a standalone broker. Its replica leads, or there is no leader. */
    public static MetadataShard alone(MetadataView view, MetadataReplica replica, Duration timeout, CallClock clock) {
        return new MetadataShard(
                view,
                (entry, deadline) -> replica.change(entry),
                (entry, fingerprint, deadline) -> replica.changePlacement(entry, fingerprint),
                timeout,
                clock);
    }

    /**
     * Returns the metadata of a member of a cluster.
     *
     * @param local makes a change where this broker leads
     */
    public static MetadataShard inCluster(
            MetadataView view, LocalChanges local, Router router, Duration timeout, CallClock clock) {
        CallPolicy forClients = CallPolicy.FAILOVER.withSearchTimeout(Duration.ofNanos(SEARCH_NANOS));
        Changes changes = (entry, deadline) -> router.await(
                deadline,
                scope -> router.atLeader(
                        scope,
                        CallTarget.METADATA,
                        isFirst(entry) ? forClients : CallPolicy.FAILOVER,
                        leader -> leader.isLocal()
                                ? scope.supply(() -> local.change(entry))
                                : leader.call(
                                                PeerServiceGrpc.getChangeMetadataMethod(),
                                                request(entry).build())
                                        .thenApply(MetadataChange::decode)));
        PlacementChanges placementChanges = (entry, fingerprint, deadline) -> MetadataChange.decode(router.call(
                CallTarget.METADATA,
                forClients,
                PeerServiceGrpc.getChangeMetadataMethod(),
                request(entry).setPlacementFingerprint(fingerprint).build(),
                deadline));
        return new MetadataShard(view, changes, placementChanges, timeout, clock);
    }

    private static ChangeMetadataRequest.Builder request(MetadataEntry.Builder entry) {
        return ChangeMetadataRequest.newBuilder().setEntry(entry);
    }

    /**
     * Whether the entry is the first step of a client's request: the client can try another broker instead. Clients that
     * declare queues by one command cannot, so they wait for an election.
     */
    private static boolean isFirst(MetadataEntry.Builder entry) {
        return switch (entry.getCommandCase()) {
            case CREATE_TOPIC,
                    DELETE_TOPIC,
                    ALTER_TOPIC,
                    ADD_PARTITIONS,
                    RAISE_FORMATS,
                    TAKE_PRODUCER_IDS,
                    PUT_USER,
                    REMOVE_USER,
                    PUT_TOKEN,
                    REMOVE_TOKEN,
                    PUT_RULES,
                    REMOVE_RULES,
                    PUT_NAMESPACE,
                    REMOVE_NAMESPACE,
                    PUT_EXCHANGE,
                    REMOVE_EXCHANGE,
                    BIND,
                    UNBIND,
                    POLICY -> true;
            default -> false;
        };
    }

    /** Makes a change on this broker, which leads the metadata shard. */
    public interface LocalChanges {
        MetadataChange change(MetadataEntry.Builder entry);
    }

    /** Returns the same metadata with changes that are made in one attempt, and never at another broker. */
    MetadataShard changedBy(LocalChanges local, PlacementChanges localPlacement) {
        return new MetadataShard(view, (entry, deadline) -> local.change(entry), localPlacement, timeout, clock);
    }

    /** Returns the shard of a {@link MetadataCopy}. */
    MetadataShard copy(MetadataView own, LocalChanges local) {
        return new MetadataShard(
                own,
                (entry, deadline) -> local.change(entry),
                (entry, fingerprint, deadline) -> local.change(entry),
                timeout,
                clock,
                true);
    }

    /** Returns the logger for reports of changes. Those of a {@link MetadataCopy} are discarded. */
    public Logger changeLog(Logger log) {
        return isCopy ? NOPLogger.NOP_LOGGER : log;
    }

    public ClusterImage image() {
        return view.image();
    }

    /** Waits until this broker shows every change that was committed before the call, by committing one without effect. */
    public void catchUp() {
        var _ = change(MetadataEntry.newBuilder()
                .setRaiseFormats(RaiseFormats.newBuilder().setFormats(image().formats())));
    }

    public BrokerEntries brokers() {
        return new BrokerEntries(this);
    }

    public TopicEntries topics() {
        return new TopicEntries(this);
    }

    public ScaleEntries scale() {
        return new ScaleEntries(this);
    }

    public NamespaceEntries namespaces() {
        return new NamespaceEntries(this);
    }

    public AccessEntries access() {
        return new AccessEntries(this);
    }

    /** Sets limits, and removes those with an empty value. */
    public void changeQuotas(Map<QuotaKey, OptionalLong> limits) {
        var _ = change(QuotaCodec.entry(limits));
    }

    /** Changes the state of backups, and returns a state that contains the change. */
    public BackupState changeBackups(BackupCommand.Builder command) {
        return change(MetadataEntry.newBuilder().setBackup(command)).backups();
    }

    /** Makes a change of {@link MirrorCommands}, and returns an image that contains it. */
    public ClusterImage changeMirrors(MirrorCommand command) {
        return change(MetadataEntry.newBuilder().setMirror(command));
    }

    /** Assigns a block of {@code count} producer ids; returns the first. */
    public long takeProducerIds(int count) {
        var entry = MetadataEntry.newBuilder()
                .setTakeProducerIds(TakeProducerIds.newBuilder().setCount(count));
        return changes.make(entry, clock.getAsLong() + timeout.toNanos()).producerIds();
    }

    /** Makes a change, and returns an image that contains it. */
    ClusterImage change(MetadataEntry.Builder entry) {
        var _ = submitAndAwait(entry);
        return view.image();
    }

    /** Makes a change, or a list of changes, and waits until this broker shows it. */
    MetadataChange submitAndAwait(MetadataEntry.Builder entry) {
        long deadline = clock.getAsLong() + timeout.toNanos();
        return shown(changes.make(entry, deadline), deadline);
    }

    /** Makes a change as {@link #change} does, unless the placement has another fingerprint. Returns whether it did. */
    boolean changePlacement(MetadataEntry.Builder entry, long fingerprint) {
        long deadline = clock.getAsLong() + timeout.toNanos();
        MetadataChange change;
        try {
            change = placementChanges.make(entry, fingerprint, deadline);
        } catch (FaultException e) {
            if (e.fault().code() != ErrorCode.FENCED) {
                throw e;
            }
            return false;
        }
        for (Optional<Fault> refusal : shown(change, deadline).refusals()) {
            if (refusal.isPresent()) {
                throw refusal.get().asException();
            }
        }
        return true;
    }

    /** Waits briefly until this broker shows a later version. */
    void awaitNewerThan(ClusterImage image) {
        var _ = await(image.version() + 1, clock.getAsLong() + SEARCH_NANOS);
    }

    private MetadataChange shown(MetadataChange change, long deadlineNanos) {
        if (!await(change.version(), deadlineNanos)) {
            throw Faults.unknown(
                    ErrorCode.UNKNOWN_OUTCOME,
                    "shard/0",
                    "The metadata change was committed, but has not reached this broker yet.");
        }
        return change;
    }

    private boolean await(long version, long deadlineNanos) {
        try {
            return view.await(version, deadlineNanos, clock);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Faults.unknown(
                    ErrorCode.UNKNOWN_OUTCOME, "shard/0", "Interrupted while waiting for a metadata change.", e);
        }
    }
}
