package io.millrace.replication.peer;

import io.millrace.replication.net.PeerConnectionLimit;
import io.millrace.replication.peer.frame.FrameReader;
import io.millrace.replication.peer.frame.ReceiveBudget;
import io.millrace.replication.peer.greeting.Hello;
import io.millrace.replication.peer.greeting.HelloAnswer;
import io.millrace.replication.peer.greeting.HelloRefusal;
import io.millrace.replication.peer.greeting.PeerAddress;
import io.millrace.replication.peer.greeting.Reception;
import io.millrace.replication.peer.greeting.RefusedException;
import io.millrace.replication.peer.payload.PeerListener;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts the connections of peers, at most one per peer. Any thread; the lock guards only the tables. A new connection
 * replaces the old one, whose end may not have been detected yet.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the channel, and its handlers are notified
final class Acceptor extends ChannelInitializer<Channel> implements Reception.Host {
    private static final Logger log = LoggerFactory.getLogger(Acceptor.class);

    private static final int LOGGED = 256;

    private record Accepted(Channel channel, int incarnation) {}

    private record Cause(int broker, HelloRefusal refusal) {}

    private final PeerConfig config;
    private final PeerListener listener;
    private final Executor readers;
    private final IntFunction<PeerCounters> counters;
    private final IntSupplier pingMillis;
    private final ReceiveBudget budget;
    private final PeerConnectionLimit limit = new PeerConnectionLimit();

    private final Object lock = new Object();
    private final Map<Integer, Accepted> accepted = new HashMap<>();
    private final Map<Integer, PeerAddress> known = new HashMap<>();
    private final Set<Integer> removed = new HashSet<>();
    private final Map<HelloRefusal, Long> refusals = new EnumMap<>(HelloRefusal.class);
    private final Set<Cause> logged = new HashSet<>();

    Acceptor(
            PeerConfig config,
            PeerListener listener,
            Executor readers,
            IntFunction<PeerCounters> counters,
            IntSupplier pingMillis) {
        this.config = config;
        this.listener = listener;
        this.readers = readers;
        this.counters = counters;
        this.pingMillis = pingMillis;
        this.budget = new ReceiveBudget(config.limits().pushedBytes());
    }

    /** Returns the bytes of pushes that were received and that the listener has not closed. */
    long heldBytes() {
        return budget.taken();
    }

    Map<HelloRefusal, Long> refusals() {
        synchronized (lock) {
            return Map.copyOf(refusals);
        }
    }

    /** Updates the known peers of the cluster. It closes connections of other incarnations. */
    void know(Map<Integer, PeerAddress> peers) {
        synchronized (lock) {
            known.clear();
            known.putAll(peers);
            closeUnexpected();
        }
    }

    /** Refuses exactly these brokers from now on, and closes their connections. */
    void refuse(Set<Integer> brokers) {
        synchronized (lock) {
            removed.clear();
            removed.addAll(brokers);
            closeUnexpected();
        }
    }

    private void closeUnexpected() {
        // A copy: a channel that closes on this thread leaves the table at once.
        Map.copyOf(accepted).forEach((broker, stream) -> {
            if (!expects(broker, stream.incarnation())) {
                stream.channel().close();
            }
        });
    }

    /** Returns whether a broker may connect. An unknown broker is accepted, because it may just have joined. */
    private boolean expects(int broker, int incarnation) {
        PeerAddress peer = known.get(broker);
        return !removed.contains(broker) && (peer == null || peer.expects(incarnation));
    }

    @Override
    protected void initChannel(Channel channel) {
        if (!limit.admits(channel)) {
            channel.close();
            return;
        }
        LandingAllocator landing = new LandingAllocator();
        Sockets.configure(channel, landing);
        channel.attr(Sockets.LANDING).set(landing);
        config.wire().accepted(channel);
        channel.pipeline().addLast(new Reception(this, config.times().handshake()));
    }

    @Override
    public void judge(Channel channel, Hello hello) throws RefusedException {
        String who = "broker " + hello.brokerId() + ", incarnation " + hello.incarnation() + " of cluster "
                + hello.clusterId();
        if (!hello.clusterId().equals(config.clusterId())) {
            throw new RefusedException(HelloRefusal.WRONG_CLUSTER, who);
        }
        if (hello.expectedBroker() != config.brokerId()) {
            throw new RefusedException(
                    HelloRefusal.WRONG_BROKER, who + " expected to reach broker " + hello.expectedBroker());
        }
        if (!config.wire().isFrom(channel, hello.brokerId())) {
            throw new RefusedException(HelloRefusal.WRONG_BROKER, who + " presented the certificate of another broker");
        }
        if (hello.brokerId() == config.brokerId()) {
            throw new RefusedException(HelloRefusal.SELF, who);
        }
        synchronized (lock) {
            if (!expects(hello.brokerId(), hello.incarnation())) {
                throw new RefusedException(
                        HelloRefusal.WRONG_INCARNATION,
                        removed.contains(hello.brokerId()) ? who + " was removed" : who);
            }
        }
    }

    @Override
    public HelloAnswer answer(@Nullable HelloRefusal refusal) {
        return new HelloAnswer(config.clusterId(), config.brokerId(), config.incarnation(), refusal);
    }

    @Override
    public void taken(Channel channel, Hello hello) {
        limit.introduced(channel);
        int broker = hello.brokerId();
        Accepted stream = new Accepted(channel, hello.incarnation());
        synchronized (lock) {
            Accepted older = accepted.put(broker, stream);
            if (older != null) {
                older.channel().close();
            }
        }
        PeerCounters counted = counters.apply(broker);
        PullAnswers answers = new PullAnswers(channel, listener, counted, config.limits(), readers);
        Consumer<String> giveUp = why -> {
            log.warn("Closing the replication connection from broker {}: {}", broker, why);
            channel.close();
        };
        Heartbeat heartbeat = new Heartbeat(config.times(), pingMillis, giveUp);
        IncomingStream sink =
                new IncomingStream(broker, heartbeat, listener, counted, answers, () -> forget(broker, stream));
        FrameReader frames = new FrameReader(sink, budget, config.limits().payloadBytes(), giveUp);
        channel.attr(Sockets.LANDING).get().landsIn(frames, config.wire().isEncrypted(channel));
        channel.pipeline().addLast(heartbeat, frames);
    }

    private void forget(int broker, Accepted stream) {
        synchronized (lock) {
            accepted.remove(broker, stream);
        }
    }

    @Override
    public void refused(Channel channel, @Nullable Hello hello, RefusedException why) {
        boolean first;
        synchronized (lock) {
            refusals.merge(why.refusal(), 1L, Long::sum);
            Cause cause = new Cause(hello == null ? -1 : hello.brokerId(), why.refusal());
            first = logged.size() < LOGGED && logged.add(cause);
        }
        if (first) {
            log.warn(
                    "Rejected the replication connection from {}: {}, {}",
                    channel.remoteAddress(),
                    why.refusal(),
                    why.getMessage());
        }
    }
}
