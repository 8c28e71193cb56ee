package io.millrace.replication.peer;

import io.millrace.replication.net.HostNames;
import io.millrace.replication.peer.frame.FrameReader;
import io.millrace.replication.peer.frame.ReceiveBudget;
import io.millrace.replication.peer.greeting.Greeting;
import io.millrace.replication.peer.greeting.Hello;
import io.millrace.replication.peer.greeting.HelloRefusal;
import io.millrace.replication.peer.greeting.PeerAddress;
import io.millrace.replication.peer.greeting.RefusedException;
import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.PeerListener;
import io.millrace.replication.peer.payload.ReceivedPayload;
import io.millrace.replication.peer.payload.ShardLeader;
import io.millrace.text.Addresses;
import io.millrace.time.Backoff;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains this broker's connection to one peer. It connects and performs the handshake. After a disconnect it
 * reconnects immediately, and then with increasing pauses. One event loop owns its state. Any thread may call
 * {@link #push}, {@link #pull}, {@link #announce} and {@link #status}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the channel, and its handlers are notified
final class PeerLink implements Greeting.Outcome {
    private static final Logger log = LoggerFactory.getLogger(PeerLink.class);

    /**
     * Minimum duration of a stream that allows an immediate reconnect. It prevents a busy loop if connections break at
     * once.
     */
    private static final int STEADY_MILLIS = 1_000;

    private final PeerConfig config;
    private final int broker;
    private final PeerAddress address;
    private final PeerListener listener;
    private final PeerCounters counters;
    private final HostNames names;
    private final Supplier<Collection<ShardLeader>> announcements;
    private final IntSupplier pingMillis;
    private final ReceiveBudget budget;
    private final EventLoop loop;
    private final SplittableRandom jitter = new SplittableRandom();
    private final AtomicInteger pulls = new AtomicInteger();

    private volatile @Nullable OutgoingStream stream;
    private volatile @Nullable HelloRefusal refusal;

    private @Nullable Channel channel;
    private @Nullable InetSocketAddress resolved;
    private @Nullable ScheduledFuture<?> next;
    private @Nullable ScheduledFuture<?> steady;
    /** Connection attempts since the last stable stream. */
    private int tries;
    /** Whether the peer ended an established stream, and no stream was established or rejected since. */
    private boolean broken;

    private boolean givenUp;
    private boolean closed;

    PeerLink(
            PeerConfig config,
            int broker,
            PeerAddress address,
            PeerListener listener,
            PeerCounters counters,
            HostNames names,
            Supplier<Collection<ShardLeader>> announcements,
            IntSupplier pingMillis,
            ReceiveBudget budget,
            EventLoop loop) {
        this.config = config;
        this.broker = broker;
        this.address = address;
        this.listener = listener;
        this.counters = counters;
        this.names = names;
        this.announcements = announcements;
        this.pingMillis = pingMillis;
        this.budget = budget;
        this.loop = loop;
    }

    // ---- any thread

    void start() {
        loop.execute(this::connect);
    }

    PeerAddress address() {
        return address;
    }

    boolean up() {
        return stream != null;
    }

    PeerStatus status() {
        return new PeerStatus(broker, address, up(), refusal);
    }

    void push(PayloadId id, int length, int crc) {
        OutgoingStream current = stream;
        if (current != null) {
            current.push(id, length, crc);
        }
    }

    void pull(PayloadId id, int crc, long timeoutNanos, CompletableFuture<@Nullable ReceivedPayload> future) {
        if (pulls.incrementAndGet() > config.limits().pulls()) {
            pulls.decrementAndGet();
            future.completeExceptionally(
                    new IOException("too many payload requests are in flight to broker " + broker));
            return;
        }
        try {
            loop.execute(() -> {
                OutgoingStream current = stream;
                if (current == null) {
                    pulls.decrementAndGet();
                    future.completeExceptionally(new IOException("broker " + broker + " is not connected"));
                } else {
                    current.pull(id, crc, timeoutNanos, future, pulls::decrementAndGet);
                }
            });
        } catch (RejectedExecutionException e) {
            pulls.decrementAndGet();
            future.completeExceptionally(new IOException("the replication connections are closed", e));
        }
    }

    /**
     * Sends the newest announcement of the shard. It reads the announcement on the event loop, so that an older one
     * cannot be sent after a newer one.
     */
    void announce(Supplier<@Nullable ShardLeader> newest) {
        say(to -> {
            ShardLeader leader = newest.get();
            if (leader != null) {
                to.announce(leader);
            }
        });
    }

    /** Notifies the peer, if it is connected, that this broker's disk is full. */
    void sayFull() {
        say(OutgoingStream::sayFull);
    }

    /** Sends this broker's wall clock to the peer, if it is connected. */
    void sayTime(long wallMillis, long steadyMillis) {
        say(to -> to.sayTime(wallMillis, steadyMillis));
    }

    private void say(Consumer<OutgoingStream> what) {
        try {
            loop.execute(() -> {
                OutgoingStream current = stream;
                if (current != null) {
                    what.accept(current);
                }
            });
        } catch (RejectedExecutionException e) {
            log.debug("Dropped a message to another broker during shutdown");
        }
    }

    /** Ends the stream permanently, without waiting. */
    void leave() {
        loop.execute(this::end);
    }

    /** Ends the stream permanently. Completes after pulls have failed and the listener was notified. */
    CompletableFuture<Void> close() {
        // The tasks triggered by the end of the connection are in the loop's queue before the second part is queued.
        return CompletableFuture.runAsync(this::end, loop).thenRunAsync(() -> {}, loop);
    }

    // ---- event loop only

    private void end() {
        closed = true;
        cancel(next);
        giveUp("the connection was closed by this broker");
    }

    private void giveUp(String why) {
        givenUp = true;
        Channel current = channel;
        if (current != null) {
            if (!closed) {
                log.warn("Closing the replication connection to broker {}: {}", broker, why);
            }
            current.close();
        }
    }

    private void connect() {
        if (closed) {
            return;
        }
        next = null;
        InetSocketAddress last = resolved;
        if (last != null && tries == 0) {
            connectTo(last);
            return;
        }
        names.find(address.host(), config.times().connect()).whenComplete((found, unknown) -> {
            try {
                loop.execute(() -> lookedUp(found, unknown));
            } catch (RejectedExecutionException e) {
                log.debug("Ignored the result of a DNS lookup during shutdown");
            }
        });
    }

    private void lookedUp(@Nullable InetAddress found, @Nullable Throwable unknown) {
        if (closed) {
            return;
        }
        if (found == null) {
            log.debug("Failed to resolve host {} of broker {}: {}", address.host(), broker, String.valueOf(unknown));
            tries++;
            again();
        } else {
            InetSocketAddress to = new InetSocketAddress(found, address.port());
            resolved = to;
            connectTo(to);
        }
    }

    private void connectTo(InetSocketAddress to) {
        tries++;
        givenUp = false;
        Hello hello = new Hello(config.clusterId(), config.brokerId(), config.incarnation(), broker);
        ChannelFuture connecting = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, config.times().connect())
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel fresh) {
                        LandingAllocator landing = new LandingAllocator();
                        Sockets.configure(fresh, landing);
                        fresh.attr(Sockets.LANDING).set(landing);
                        config.wire().connecting(fresh, broker, Addresses.format(address.host(), address.port()));
                        fresh.pipeline()
                                .addLast(new Greeting(
                                        hello, address, config.times().handshake(), PeerLink.this));
                    }
                })
                .connect(to);
        channel = connecting.channel();
        connecting.addListener(done -> {
            if (!done.isSuccess()) {
                failed(done.cause());
            }
        });
    }

    private void failed(Throwable cause) {
        channel = null;
        if (broken && !closed && nobodyListens(cause)) {
            broken = false;
            log.info("Broker {} is down: the connection was lost and a new connection was refused", broker);
            listener.refused(broker);
        }
        again();
    }

    /**
     * Returns whether the port is closed. A connect that the kernel aborts after its timeout is also a
     * ConnectException. But this side's own limit ends the attempt much earlier, with a Netty exception of its own.
     */
    private static boolean nobodyListens(Throwable cause) {
        return cause instanceof ConnectException && !(cause instanceof ConnectTimeoutException);
    }

    @Override
    public void taken(Channel greeted) {
        refusal = null;
        broken = false;
        Heartbeat heartbeat = new Heartbeat(config.times(), pingMillis, this::silent);
        OutgoingStream up = new OutgoingStream(greeted, heartbeat, listener, counters, config.limits(), this::broke);
        FrameReader frames = new FrameReader(up, budget, config.limits().payloadBytes(), this::giveUp);
        greeted.attr(Sockets.LANDING).get().landsIn(frames, config.wire().isEncrypted(greeted));
        greeted.pipeline().addLast(heartbeat, frames, up);
        steady = loop.schedule(this::steady, STEADY_MILLIS, TimeUnit.MILLISECONDS);
        stream = up;
        counters.connects.increment();
        announcements.get().forEach(up::announce);
        log.info("Established the replication connection to broker {} at {}", broker, greeted.remoteAddress());
        listener.connected(broker);
    }

    private void silent(String why) {
        listener.silent(broker);
        giveUp(why);
    }

    private void steady() {
        tries = 0;
    }

    /** Handles the end of an established stream. */
    private void broke() {
        stream = null;
        broken = !givenUp;
        cancel(steady);
        log.info("Lost the replication connection to broker {}", broker);
        listener.disconnected(broker);
        ended();
    }

    @Override
    public void refused(RefusedException why) {
        if (refusal != why.refusal()) {
            log.warn(
                    "Failed to establish the replication connection to broker {} at {}: {}, {}",
                    broker,
                    address,
                    why.refusal(),
                    why.getMessage());
        }
        refusal = why.refusal();
    }

    @Override
    public void ended() {
        channel = null;
        again();
    }

    private void again() {
        if (!closed) {
            next = loop.schedule(this::connect, pauseNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private long pauseNanos() {
        if (tries == 0) {
            return 0;
        }
        PeerTimes times = config.times();
        return Backoff.of(Duration.ofMillis(times.retry()), Duration.ofMillis(times.retryMax()))
                .nanos(tries, jitter);
    }

    private static void cancel(@Nullable ScheduledFuture<?> task) {
        if (task != null) {
            task.cancel(false);
        }
    }
}
