package io.millrace.client.cluster;

import static io.millrace.v1.AdminServiceGrpc.getDescribeClusterMethod;
import static io.millrace.v1.AdminServiceGrpc.getDescribeTopicMethod;

import com.google.protobuf.ByteString;
import io.millrace.client.transport.BrokerAddress;
import io.millrace.client.transport.Connection;
import io.millrace.client.transport.Connections;
import io.millrace.client.transport.StatusTranslator;
import io.millrace.client.transport.Unary;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.time.Backoff;
import io.millrace.v1.BrokerDescription;
import io.millrace.v1.DescribeClusterRequest;
import io.millrace.v1.DescribeClusterResponse;
import io.millrace.v1.DescribeTopicRequest;
import io.millrace.v1.TopicDescription;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches metadata of brokers and topics, and finds the leaders of partitions. The cache has a maximum age. A leader
 * that turns out to be wrong is removed at once, and the metadata is refreshed in the background. Thread safe.
 */
public final class ClusterView {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterView.class);

    /**
     * The maximum pause between searches for a leader is the maximum backoff divided by this. So a new leader is found
     * soon after its election.
     */
    private static final int SEARCH_PART = 5;

    /**
     * How long a broker may hold a background request until the leaders are elected. Less than the timeout of a broker.
     */
    private static final long LEADER_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Routing routing;
    private final Connections connections;
    private final Backoff backoff;
    private final Backoff search;
    private final long maxAgeNanos;
    private final long callNanos;
    private final LongSupplier nanos;
    private final RandomGenerator random;
    private final KnownBrokers known;
    private final Rpc rpc;
    private final Refresher refresher;

    private final Map<String, TopicImage> topics = new ConcurrentHashMap<>();
    private volatile Map<Integer, BrokerAddress> brokers = Map.of();
    private volatile ByteString clusterId = ByteString.EMPTY;

    /** Receives changes. */
    public interface Listener {
        /** Called on any thread when the metadata of a topic has changed. */
        void onChanged(String topic);

        /** Called when the leaders were refreshed, on a background thread that holds no lock. */
        default void onRenewed() {}
    }

    private final Set<Listener> listeners = ConcurrentHashMap.newKeySet();

    /**
     * @param maxAgeNanos maximum age of a topic's metadata
     * @param callNanos timeout of one background call
     * @param background a few threads, which wait for responses
     */
    public ClusterView(
            List<BrokerAddress> bootstrap,
            Routing routing,
            Connections connections,
            Backoff backoff,
            long maxAgeNanos,
            long callNanos,
            LongSupplier nanos,
            RandomGenerator random,
            ScheduledExecutorService background) {
        this.routing = routing;
        this.connections = connections;
        this.backoff = backoff;
        this.maxAgeNanos = maxAgeNanos;
        this.callNanos = callNanos;
        this.nanos = nanos;
        this.random = random;
        this.known = new KnownBrokers(bootstrap, nanos, random);
        this.rpc = new Rpc(connections, known, routing == Routing.DIRECT, backoff, nanos, random);
        this.search =
                new Backoff(backoff.firstNanos(), Math.max(backoff.firstNanos(), backoff.longestNanos() / SEARCH_PART));
        this.refresher = new Refresher(this::renew, search, nanos, random, background);
    }

    /**
     * Returns the calls to any broker. The first use also loads the list of the cluster's brokers, for the case that
     * all bootstrap brokers become unreachable.
     */
    public Rpc rpc() {
        if (!isForwarded() && brokers.isEmpty()) {
            refresher.soon();
        }
        return rpc;
    }

    public Connection connection(BrokerAddress broker) {
        return connections.to(broker);
    }

    public Backoff backoff() {
        return backoff;
    }

    /**
     * Returns the backoff for the search for a leader. It is short, so that a new leader is found soon after its
     * election.
     */
    public Backoff search() {
        return search;
    }

    public void listen(Listener listener) {
        listeners.add(listener);
    }

    public void unlisten(Listener listener) {
        listeners.remove(listener);
    }

    /**
     * Returns the cached metadata of a topic. If it is too old, it is refreshed in the background, and stays in use
     * meanwhile.
     */
    public @Nullable TopicImage cached(String topic) {
        TopicImage image = topics.get(topic);
        if (image != null && nanos.getAsLong() - image.fetchedAtNanos() > maxAgeNanos) {
            refresher.soon(topic);
        }
        return image;
    }

    /**
     * Returns the metadata of a topic, and loads it if necessary. Blocks at most for the timeout. After a timeout,
     * loading continues in the background for later calls.
     *
     * @throws FaultException UNKNOWN_TOPIC, or the reason why no broker has responded
     */
    public TopicImage topic(String topic, long timeoutNanos) {
        TopicImage image = cached(topic);
        if (image != null) {
            return image;
        }
        try {
            return fetch(topic, 0, timeoutNanos);
        } catch (FaultException e) {
            if (e.fault().code().isRetryable()) {
                refresher.soon(topic);
            }
            throw e;
        }
    }

    /**
     * As {@link #topic}, but always asks a broker. Use it to list the partitions, because the cache may lack new ones.
     */
    public TopicImage current(String topic, long timeoutNanos) {
        return fetch(topic, 0, timeoutNanos);
    }

    /** Refreshes the metadata of a topic in the background. */
    public void refresh(String topic) {
        refresher.soon(topic);
    }

    /** Called when the broker at an address has named that address as another broker's. */
    public void onWrongBroker(BrokerAddress address) {
        connections.replace(address);
    }

    /** Returns a retriable fault in place of a broker's refusal of credentials that may be renewed soon. */
    public Fault unlessRenewing(BrokerAddress broker, Fault fault) {
        return connections.unlessRenewing(broker, fault);
    }

    /**
     * Returns the known leader of a partition. If it is unknown, the caller can use {@link #anyBroker}, which forwards
     * the request or returns the leader.
     */
    public @Nullable BrokerAddress leader(String topic, int partition) {
        TopicImage image = topics.get(topic);
        return image == null ? null : image.leader(partition);
    }

    /** Returns the id of the broker that was last described as the leader of a partition; -1: unknown. */
    public int leaderId(String topic, int partition) {
        TopicImage image = topics.get(topic);
        return image == null || !image.hasPartition(partition) ? -1 : image.leaderIds()[partition];
    }

    /** Whether the client connects only to the bootstrap brokers, which forward its requests. */
    public boolean isForwarded() {
        return routing == Routing.FORWARDED;
    }

    /**
     * Returns whether requests for a partition without a known leader should wait until {@link Listener#onChanged}. In
     * this case a refresh is in progress, and any other broker would only reject the records. Returns false if the
     * topic is unknown, or if brokers forward requests.
     */
    public boolean seeksLeader(String topic) {
        if (isForwarded() || !topics.containsKey(topic)) {
            return false;
        }
        refresher.soon(topic);
        return true;
    }

    /**
     * Called when a broker reports that it does not lead the partition, possibly with the leader's address. If another
     * leader is known already, it stays.
     */
    public void onNotLeader(String topic, int partition, BrokerAddress from, Fault fault) {
        BrokerAddress named = isForwarded() ? null : Rpc.leaderIn(fault);
        BrokerAddress leader = from.equals(named) ? null : named;
        if (from.equals(named)) {
            onWrongBroker(from);
        }
        replaceLeader(topic, partition, from, leader);
        // The cache has no place for the leader of a partition that was added since it was loaded.
        if (leader == null || leader(topic, partition) == null) {
            refresher.soon(topic);
        }
    }

    /**
     * Called when a broker has temporarily rejected a request for the partition. If the reason may be a new leader,
     * starts a search for it.
     */
    public void onRefused(String topic, int partition, BrokerAddress from, Fault fault) {
        if (fault.code().retry() == ErrorCode.Retry.ELSEWHERE) {
            onNotLeader(topic, partition, from, fault);
        } else if (fault.code() == ErrorCode.SHARD_UNAVAILABLE) {
            // The broker may be disconnected from a leader that does exist.
            refresher.soon(topic);
        }
    }

    /**
     * Called when a broker is unreachable or its connection broke. The other brokers are asked whether it still leads
     * the partition.
     */
    public void onUnreachable(String topic, int partition, BrokerAddress broker) {
        known.down(broker);
        known.after(broker);
        replaceLeader(topic, partition, broker, null);
        refresher.soon(topic);
    }

    /** Called when a broker has not responded for long: another one may be the leader now. */
    public void onSilent(String topic, BrokerAddress broker) {
        known.after(broker);
        refresher.soon(topic);
    }

    /** Called when a broker has responded. */
    public void onAnswer(BrokerAddress broker) {
        known.up(broker);
    }

    private void replaceLeader(String topic, int partition, BrokerAddress from, @Nullable BrokerAddress leader) {
        topics.computeIfPresent(topic, (name, image) -> {
            BrokerAddress present = image.leader(partition);
            boolean applies = image.hasPartition(partition) && (present == null || present.equals(from));
            return applies ? image.withLeader(partition, leader) : image;
        });
    }

    /** Removes the metadata of a topic that was deleted or created again, so that the next call loads it. */
    public void forget(String topic) {
        topics.remove(topic);
        tell(topic);
    }

    private void tell(String topic) {
        for (Listener each : listeners) {
            each.onChanged(topic);
        }
    }

    private TopicImage fetch(String topic, long leaderWaitNanos, long timeoutNanos) {
        return remember(topic, describe(topic, leaderWaitNanos, timeoutNanos));
    }

    /** @param leaderWaitNanos how long the broker may wait for missing leaders */
    private TopicDescription describe(String topic, long leaderWaitNanos, long timeoutNanos) {
        long deadline = nanos.getAsLong() + timeoutNanos;
        TopicDescription description = rpc.call(
                        Unary.of(getDescribeTopicMethod()),
                        DescribeTopicRequest.newBuilder()
                                .setName(topic)
                                .setWithoutBounds(true)
                                .setLeaderWaitMillis((int) TimeUnit.NANOSECONDS.toMillis(leaderWaitNanos))
                                .build(),
                        timeoutNanos)
                .getTopic();
        if (!knowsLeaders(description)) {
            learnBrokers(Math.max(1, deadline - nanos.getAsLong()));
        }
        return description;
    }

    private TopicImage remember(String topic, TopicDescription description) {
        TopicImage image;
        try {
            image = topics.compute(
                    topic, (name, before) -> TopicImage.of(description, brokers, before, nanos.getAsLong()));
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw Faults.failed(
                    ErrorCode.INTERNAL,
                    "topic/" + topic,
                    "the broker returned inconsistent topic metadata: " + e.getMessage(),
                    e);
        }
        LOG.debug("Leaders of topic {}: {}", topic, image.leaders());
        tell(topic);
        return image;
    }

    private boolean knowsLeaders(TopicDescription description) {
        Map<Integer, BrokerAddress> present = brokers;
        return isForwarded()
                || description.getPartitionsList().stream()
                        .allMatch(each -> each.getLeader() < 0 || present.containsKey(each.getLeader()));
    }

    private void learnBrokers(long timeoutNanos) {
        if (isForwarded()) {
            return;
        }
        DescribeClusterResponse cluster = rpc.call(
                Unary.of(getDescribeClusterMethod()), DescribeClusterRequest.getDefaultInstance(), timeoutNanos);
        if (cluster.getClusterId().isEmpty() && cluster.getBrokersCount() == 0) {
            return; // The broker is starting, and has no metadata yet.
        }
        Map<Integer, BrokerAddress> learnt = new HashMap<>();
        for (BrokerDescription each : cluster.getBrokersList()) {
            if (each.hasEndpoint() && !each.getEndpoint().getHost().isEmpty()) {
                learnt.put(
                        each.getId(),
                        new BrokerAddress(
                                each.getEndpoint().getHost(), each.getEndpoint().getPort()));
            }
        }
        if (!clusterId.isEmpty() && !clusterId.equals(cluster.getClusterId())) {
            LOG.warn(
                    "The brokers now belong to cluster {}, instead of {}. If that is not intended, check their addresses",
                    StatusTranslator.hex(cluster.getClusterId()),
                    StatusTranslator.hex(clusterId));
        }
        clusterId = cluster.getClusterId();
        brokers = Map.copyOf(learnt);
        known.learn(learnt.values());
    }

    /** One round of the {@link Refresher}. */
    private Set<String> renew(Set<String> wanted) {
        Set<String> open = new LinkedHashSet<>();
        try {
            learnBrokers(callNanos);
        } catch (FaultException e) {
            LOG.debug("Failed to refresh the broker list: {}", e.getMessage());
            if (e.fault().code().isRetryable()) {
                open.addAll(wanted);
            }
        }
        long waitUntil = nanos.getAsLong() + LEADER_WAIT_NANOS; // for all topics together
        for (String topic : open.isEmpty() ? wanted : Set.<String>of()) {
            if (!renew(topic, Math.max(0, waitUntil - nanos.getAsLong()))) {
                open.add(topic);
            }
        }
        if (!open.isEmpty()) {
            // The current broker has no newer metadata; the next one may have.
            known.after(known.current());
        }
        listeners.forEach(Listener::onRenewed);
        return open;
    }

    /** Refreshes a topic; returns false if this must be repeated. */
    private boolean renew(String topic, long leaderWaitNanos) {
        try {
            TopicDescription description = describe(topic, leaderWaitNanos, callNanos);
            TopicImage image = remember(topic, description);
            return isForwarded() || (namesLeaders(description) && hasLeaders(image));
        } catch (FaultException e) {
            if (unlessRenewing(known.current(), e.fault()).code().isRetryable()) {
                LOG.debug("Failed to refresh metadata for topic {}: {}", topic, e.getMessage());
                return false;
            }
            LOG.debug("Removed topic {} from the metadata cache: {}", topic, e.getMessage());
            forget(topic);
        } catch (RuntimeException e) {
            LOG.warn("Failed to refresh metadata for topic {}", topic, e);
        }
        return true;
    }

    /**
     * Returns whether the broker knows all leaders. If it does not, the cache keeps the previous leader. That one may
     * be disconnected, and may even be the broker that has responded.
     */
    private static boolean namesLeaders(TopicDescription description) {
        return description.getPartitionsList().stream().allMatch(each -> each.getLeader() >= 0);
    }

    private boolean hasLeaders(TopicImage image) {
        return Arrays.stream(image.leaders()).noneMatch(leader -> leader == null || known.isDown(leader));
    }

    /** Returns a broker to use when no leader is known. */
    public BrokerAddress anyBroker() {
        return known.current();
    }

    /** Returns the broker to use after this one could not process a request. */
    public BrokerAddress brokerAfter(BrokerAddress broker) {
        return known.after(broker);
    }

    public long nanos() {
        return nanos.getAsLong();
    }

    /** Returns the time until the deadline; at least 1 ns, so that a call fails with its own error. */
    long left(long deadlineNanos) {
        return Math.max(1, deadlineNanos - nanos.getAsLong());
    }

    /**
     * Pauses after this number of failures. Returns false immediately if the next attempt would have too little time.
     */
    public boolean pauseBefore(long deadlineNanos, int failures) {
        long pause = backoff.nanos(failures, random);
        if (!Backoff.isWorthwhile(pause, deadlineNanos - nanos.getAsLong())) {
            return false;
        }
        rpc.pause(pause);
        return true;
    }
}
