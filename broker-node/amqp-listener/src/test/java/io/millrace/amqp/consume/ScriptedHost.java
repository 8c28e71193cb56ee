package io.millrace.amqp.consume;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A connection and the leader of one queue. They record their calls, and answer when the test says so. */
final class ScriptedHost implements ChannelHost, QueueLeader {
    static final AmqpQueue QUEUE = queue();

    final List<WorkerListener> streams = new ArrayList<>();
    final Set<UUID> workers = new HashSet<>();
    final Set<Runnable> listeners = new HashSet<>();
    int leader = 1;
    boolean exists = true;
    int sessions;
    int unacked;

    private final EmbeddedChannel socket = new EmbeddedChannel();
    private final List<String> events = new ArrayList<>();
    private final Deque<Consumer<Settled>> unanswered = new ArrayDeque<>();
    private long nanos;

    ScriptedHost() {
        socket.freezeTime();
    }

    private static AmqpQueue queue() {
        UUID id = new UUID(1, 1);
        return new AmqpQueue(
                new Topic(
                        id,
                        Namespace.DEFAULT,
                        "t",
                        Topic.State.LIVE,
                        Placement.RANGES,
                        1,
                        List.of(),
                        Map.of(),
                        Map.of(),
                        List.of(),
                        Map.of()),
                new QueueEntry(id, "q", QueueEntry.State.LIVE, true, QueueEntry.Settings.DEFAULT));
    }

    /** Runs the loop's tasks, and returns what has happened since the last call. */
    List<String> events() {
        socket.runPendingTasks();
        List<String> all = List.copyOf(events);
        events.clear();
        return all;
    }

    WorkerListener stream() {
        return streams.get(streams.size() - 1);
    }

    /** Answers the oldest settlement call of the newest stream. */
    void answer(Settled result) {
        socket.runPendingTasks();
        unanswered.remove().accept(result);
    }

    void passSeconds(int seconds) {
        socket.runPendingTasks();
        for (int i = 0; i < seconds; i++) {
            nanos += TimeUnit.SECONDS.toNanos(1);
            socket.advanceTimeBy(1, TimeUnit.SECONDS);
            socket.runPendingTasks();
        }
    }

    // ---- the leader

    @Override
    public QueueLeader leader(AmqpQueue queue) {
        return this;
    }

    @Override
    public int leader() {
        return leader;
    }

    @Override
    public boolean hasLeader() {
        return leader > 0;
    }

    @Override
    public void listen(Runnable listener) {
        listeners.add(listener);
    }

    @Override
    public void unlisten(Runnable listener) {
        listeners.remove(listener);
    }

    @Override
    public Retry retry() {
        return Router.standalone(() -> ClusterImage.EMPTY, this::nanos).retry(1);
    }

    @Override
    public boolean exists() {
        return exists;
    }

    @Override
    public QueueDispatch.Session join(int broker, UUID worker, WorkerOptions options, WorkerListener listener) {
        events.add((options.isPolling() ? "poll at " : "join at ") + broker);
        workers.add(worker);
        streams.add(listener);
        unanswered.clear();
        return new Session();
    }

    private final class Session implements QueueDispatch.Session {
        @Override
        public void credit(int messages, long bytes) {
            events.add("credit " + messages);
        }

        @Override
        public void pull(int messages, long bytes) {
            events.add("pull " + messages);
        }

        @Override
        public void pinged(long number) {}

        @Override
        public void drain() {
            events.add("drain");
        }

        @Override
        public void cancel() {
            events.add("cancel");
        }

        @Override
        public void settle(List<Settling> wanted, int messages, long bytes, Consumer<List<Settled>> answer) {
            long first = wanted.get(0).offset();
            long last = wanted.get(wanted.size() - 1).to() - 1;
            events.add(wanted.get(0).kind() + " " + first + (last > first ? "-" + last : "")
                    + (messages > 0 ? " with credit " + messages : ""));
            unanswered.add(result -> answer.accept(Collections.nCopies(wanted.size(), result)));
        }

        @Override
        public void left() {
            events.add("left");
        }
    }

    // ---- the connection

    @Override
    public ScheduledExecutorService loop() {
        return socket.eventLoop();
    }

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public void addConsumer(AmqpQueue queue, WorkerOptions options) {}

    @Override
    public CompletableFuture<?> removeConsumer(AmqpQueue queue) {
        return deleteIfUnused(queue);
    }

    @Override
    public CompletableFuture<?> deleteIfUnused(AmqpQueue queue) {
        return CompletableFuture.completedFuture(false);
    }

    @Override
    public CompletableFuture<Long> count(AmqpQueue queue) {
        return CompletableFuture.completedFuture(42L);
    }

    @Override
    public DeliveryWindow window(boolean isPolling) {
        return DeliveryWindow.UNLIMITED;
    }

    @Override
    public boolean isPaused() {
        return false;
    }

    @Override
    public void checkSession() {}

    @Override
    public void changeSessions(int more) {
        sessions += more;
    }

    @Override
    public void changeUnacked(int more) {
        unacked += more;
    }

    @Override
    public void deliver(String consumerTag, long deliveryTag, DeliveredMessage message, WriteListener listener) {
        events.add("deliver " + message.held().offset());
        loop().execute(() -> listener.done(true));
    }

    @Override
    public void answerGet(long deliveryTag, DeliveredMessage message, long ready, WriteListener listener) {
        events.add("got " + message.held().offset() + ", " + ready + " ready");
        loop().execute(() -> listener.done(true));
    }

    @Override
    public void cancelled(String consumerTag) {
        events.add("cancelled");
    }

    @Override
    public void fail(AmqpException why) {
        events.add(why.code().name());
    }

    @Override
    public void ackedLate() {
        events.add("late");
    }

    @Override
    public String connectionId() {
        return "connection";
    }
}
