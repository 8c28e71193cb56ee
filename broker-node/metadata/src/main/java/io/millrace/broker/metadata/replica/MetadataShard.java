package io.millrace.broker.metadata.replica;

import io.millrace.broker.access.Rule;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.Bind;
import io.millrace.internal.v1.ChangeMetadataRequest;
import io.millrace.internal.v1.FormCluster;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.PlaceShard;
import io.millrace.internal.v1.PutExchange;
import io.millrace.internal.v1.PutNamespace;
import io.millrace.internal.v1.PutQueue;
import io.millrace.internal.v1.PutRules;
import io.millrace.internal.v1.PutToken;
import io.millrace.internal.v1.PutUser;
import io.millrace.internal.v1.RaiseFormats;
import io.millrace.internal.v1.RegisterBroker;
import io.millrace.internal.v1.RemoveExchange;
import io.millrace.internal.v1.RemoveNamespace;
import io.millrace.internal.v1.RemoveQueue;
import io.millrace.internal.v1.RemoveRules;
import io.millrace.internal.v1.RemoveToken;
import io.millrace.internal.v1.RemoveUser;
import io.millrace.internal.v1.RevokeCertificates;
import io.millrace.internal.v1.SetBrokerState;
import io.millrace.internal.v1.TakeProducerIds;
import io.millrace.internal.v1.Unbind;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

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
    private final Duration timeout;
    private final LongSupplier nanos;

    /** Sends a change to the leader. */
    private interface Changes {
        MetadataChange make(MetadataEntry.Builder entry, long deadlineNanos);
    }

    private MetadataShard(MetadataView view, Changes changes, Duration timeout, LongSupplier nanos) {
        this.view = view;
        this.changes = changes;
        this.timeout = timeout;
        this.nanos = nanos;
    }

    /** Returns the metadata of a standalone broker. Its replica leads, or there is no leader. */
    public static MetadataShard alone(
            MetadataView view, MetadataReplica replica, Duration timeout, LongSupplier nanos) {
        return new MetadataShard(view, (entry, deadline) -> replica.change(entry), timeout, nanos);
    }

    /**
     * Returns the metadata of a member of a cluster.
     *
     * @param local makes a change where this broker leads
     */
    public static MetadataShard inCluster(
            MetadataView view, LocalChanges local, LeaderClient leaders, Duration timeout, LongSupplier nanos) {
        return new MetadataShard(
                view,
                (entry, deadline) -> leaders.call(
                        ShardEntry.METADATA_SHARD,
                        leaders.failover(deadline)
                                .withSearchDeadline(isFirst(entry) ? nanos.getAsLong() + SEARCH_NANOS : deadline),
                        () -> local.change(entry),
                        (broker, attemptDeadline) -> MetadataChange.decode(leaders.callBroker(
                                broker,
                                PeerServiceGrpc.getChangeMetadataMethod(),
                                ChangeMetadataRequest.newBuilder()
                                        .setEntry(entry)
                                        .build(),
                                attemptDeadline))),
                timeout,
                nanos);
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
                    SET_BROKER_STATE,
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
                    UNBIND -> true;
            default -> false;
        };
    }

    /** Makes a change on this broker, which leads the metadata shard. */
    public interface LocalChanges {
        MetadataChange change(MetadataEntry.Builder entry);
    }

    public ClusterImage image() {
        return view.image();
    }

    public ClusterImage form(UUID cluster, List<ShardEntry> shards) {
        FormCluster.Builder form = FormCluster.newBuilder().setClusterId(IdBytes.of(cluster));
        shards.forEach(shard -> form.addShards(MetadataCodec.shardRow(shard)));
        return changed(MetadataEntry.newBuilder().setFormCluster(form));
    }

    public ClusterImage register(BrokerEntry broker) {
        return changed(MetadataEntry.newBuilder()
                .setRegisterBroker(RegisterBroker.newBuilder().setBroker(MetadataCodec.brokerRow(broker))));
    }

    /** Changes the settings of a topic. {@link TopicEntries} has the other changes of topics. */
    public ClusterImage alter(UUID topic, TopicChanges.Settings change) {
        return changed(TopicEntries.alterCommand(topic, change));
    }

    /** Assigns a block of {@code count} producer ids; returns the first. */
    public long takeProducerIds(int count) {
        return change(MetadataEntry.newBuilder()
                        .setTakeProducerIds(TakeProducerIds.newBuilder().setCount(count)))
                .producerIds();
    }

    public ClusterImage setState(int broker, BrokerEntry.State state) {
        return changed(MetadataEntry.newBuilder()
                .setSetBrokerState(SetBrokerState.newBuilder().setBroker(broker).setState(MetadataCodec.state(state))));
    }

    /** Refuses the certificates of a broker whose validity begins before this time. */
    public ClusterImage revokeCertificates(int broker, long sinceMillis) {
        return changed(MetadataEntry.newBuilder()
                .setRevokeCertificates(
                        RevokeCertificates.newBuilder().setBroker(broker).setSinceMillis(sinceMillis)));
    }

    /** Sets the brokers of a shard's replicas. */
    public ClusterImage place(int shard, List<Integer> replicas) {
        return changed(MetadataEntry.newBuilder()
                .setPlaceShard(PlaceShard.newBuilder().setShard(shard).addAllReplicas(replicas)));
    }

    /** Makes all brokers write these formats, which each of them knows. */
    public ClusterImage raiseFormats(int formats) {
        return changed(MetadataEntry.newBuilder()
                .setRaiseFormats(RaiseFormats.newBuilder().setFormats(formats)));
    }

    /** Creates a queue on a topic, or advances its state. */
    public ClusterImage put(UUID topic, QueueEntry queue) {
        return changed(MetadataEntry.newBuilder()
                .setPutQueue(PutQueue.newBuilder().setTopicId(IdBytes.of(topic)).setQueue(QueueCodec.row(queue))));
    }

    /** Removes a queue. Called once no shard contains data of the queue any more. */
    public ClusterImage remove(UUID topic, UUID queue) {
        return changed(MetadataEntry.newBuilder()
                .setRemoveQueue(
                        RemoveQueue.newBuilder().setTopicId(IdBytes.of(topic)).setQueueId(IdBytes.of(queue))));
    }

    /** Creates a user if {@code replaced} is null. Otherwise replaces that user, unless it has changed meanwhile. */
    public ClusterImage putUser(User user, @Nullable User replaced) {
        PutUser.Builder put = PutUser.newBuilder().setUser(AccessCodec.row(user));
        if (replaced != null) {
            put.setReplaced(AccessCodec.row(replaced));
        }
        return accessChanged(MetadataEntry.newBuilder().setPutUser(put));
    }

    public ClusterImage removeUser(String name) {
        return accessChanged(
                MetadataEntry.newBuilder().setRemoveUser(RemoveUser.newBuilder().setName(name)));
    }

    /** Adds a token. A session is refused unless its user still has the verifiers that were {@code checked}. */
    public ClusterImage putToken(Token token, List<ScramVerifier> checked) {
        return accessChanged(MetadataEntry.newBuilder()
                .setPutToken(PutToken.newBuilder()
                        .setToken(AccessCodec.row(token))
                        .addAllChecked(AccessCodec.verifierRows(checked))));
    }

    public ClusterImage removeToken(String id) {
        return accessChanged(MetadataEntry.newBuilder()
                .setRemoveToken(RemoveToken.newBuilder().setId(id)));
    }

    public ClusterImage putRules(Collection<Rule> rules) {
        return accessChanged(
                MetadataEntry.newBuilder().setPutRules(PutRules.newBuilder().addAllRules(AccessCodec.rows(rules))));
    }

    public ClusterImage removeRules(Collection<Rule> rules) {
        return accessChanged(MetadataEntry.newBuilder()
                .setRemoveRules(RemoveRules.newBuilder().addAllRules(AccessCodec.rows(rules))));
    }

    /** Creates a namespace, unless it exists. */
    public ClusterImage put(Namespace namespace) {
        Formats.require(Formats.SECOND, view.image(), "Creating a namespace");
        return changed(MetadataEntry.newBuilder()
                .setPutNamespace(PutNamespace.newBuilder().setNamespace(ExchangeCodec.row(namespace))));
    }

    /** Removes a namespace with its exchanges and rules. */
    public ClusterImage remove(Namespace namespace) {
        Formats.require(Formats.SECOND, view.image(), "Deleting a namespace");
        return changed(MetadataEntry.newBuilder()
                .setRemoveNamespace(RemoveNamespace.newBuilder().setName(namespace.name())));
    }

    /** Creates an exchange. */
    public ClusterImage put(Namespace namespace, ExchangeEntry exchange) {
        return exchangesChanged(MetadataEntry.newBuilder()
                .setPutExchange(PutExchange.newBuilder().setExchange(ExchangeCodec.row(namespace, exchange))));
    }

    /** Removes an exchange with its bindings. */
    public ClusterImage removeExchange(Namespace namespace, String name, boolean ifUnused) {
        return exchangesChanged(MetadataEntry.newBuilder()
                .setRemoveExchange(RemoveExchange.newBuilder()
                        .setName(name)
                        .setNamespace(namespace.stored())
                        .setIfUnused(ifUnused)));
    }

    public ClusterImage bind(Namespace namespace, String source, BindingEntry binding) {
        return exchangesChanged(MetadataEntry.newBuilder()
                .setBind(Bind.newBuilder().setBinding(ExchangeCodec.row(namespace, source, binding))));
    }

    public ClusterImage unbind(Namespace namespace, String source, BindingEntry binding) {
        return exchangesChanged(MetadataEntry.newBuilder()
                .setUnbind(Unbind.newBuilder().setBinding(ExchangeCodec.row(namespace, source, binding))));
    }

    private ClusterImage exchangesChanged(MetadataEntry.Builder entry) {
        Formats.require(Formats.SECOND, view.image(), "Changing exchanges and bindings");
        return changed(entry);
    }

    private ClusterImage accessChanged(MetadataEntry.Builder entry) {
        Formats.require(Formats.SECOND, view.image(), "Managing users, tokens and rules");
        return changed(entry);
    }

    private ClusterImage changed(MetadataEntry.Builder entry) {
        var unused = submitAndAwait(entry);
        return view.image();
    }

    /** Makes a change, or a list of changes, and waits until this broker shows it. */
    MetadataChange submitAndAwait(MetadataEntry.Builder entry) {
        long deadline = nanos.getAsLong() + timeout.toNanos();
        MetadataChange change = changes.make(entry, deadline);
        try {
            if (!view.await(change.version(), deadline - nanos.getAsLong())) {
                throw Fault.unknown(
                                ErrorCode.UNKNOWN_OUTCOME,
                                "shard/0",
                                "The metadata was changed, but this broker does not see it yet.")
                        .asException();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new FaultException(
                    Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "shard/0", "The wait for a metadata change was cut off."),
                    e);
        }
        return change;
    }

    private MetadataChange change(MetadataEntry.Builder entry) {
        return changes.make(entry, nanos.getAsLong() + timeout.toNanos());
    }
}
