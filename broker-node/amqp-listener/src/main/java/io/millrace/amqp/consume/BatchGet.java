package io.millrace.amqp.consume;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Message;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.management.MessageRequest;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Takes the first messages of a queue and settles them, for a tool without an AMQP connection. */
public final class BatchGet implements QueueWorker.Client {
    private static final int TIMEOUT_SECONDS = 30;

    /** The caller holds a thread that other tenants need, so it must not wait long for its quota. */
    private static final int THROTTLED_TIMEOUT_SECONDS = 3;

    private final QueueWorker worker;
    private final MessageRequest request;
    private final int wantedBytes;
    private final CompletableFuture<List<Got>> result = new CompletableFuture<>();
    private final List<LeasedMessage> taken = new ArrayList<>();
    private final List<Got> truncated = new ArrayList<>();
    private long takenBytes;
    private int takenBeforePull;
    private boolean isOver;

    /** @param remaining the number of messages behind this one */
    public record Got(Message message, int bodyBytes, boolean isRedelivered, long remaining) {}

    private record Host(
            ScheduledExecutorService loop,
            LongSupplier clock,
            QueueLeader leader,
            DeliveryWindow window,
            Consumer<AmqpException> onFailure)
            implements WorkerHost {
        @Override
        public long nanos() {
            return clock.getAsLong();
        }

        @Override
        public QueueLeader leader(AmqpQueue queue) {
            return leader;
        }

        @Override
        public DeliveryWindow window(boolean isPolling) {
            return window;
        }

        @Override
        public void fail(AmqpException why) {
            onFailure.accept(why);
        }

        @Override
        public void ackedLate() {}
    }

    private BatchGet(
            AmqpQueue queue,
            QueueLeader leader,
            ScheduledExecutorService loop,
            LongSupplier nanos,
            DeliveryWindow window,
            MessageRequest request) {
        this.request = request;
        this.wantedBytes = window.tenant().newReadThrottle().readBytes(MessageRequest.MAX_BYTES);
        this.worker = new QueueWorker(
                queue, WorkerOptions.POLLING_LISTENER, new Host(loop, nanos, leader, window, this::ended), this);
    }

    /**
     * Returns the messages once they are settled, or fails with an {@link AmqpException}. Under a quota it takes
     * only what the rate allows without a long wait, or fails with OVERLOADED. Called on any thread.
     *
     * @param loop has one thread
     * @param window is charged with a message only until it has arrived
     */
    public static CompletableFuture<List<Got>> run(
            AmqpQueue queue,
            QueueLeader leader,
            ScheduledExecutorService loop,
            LongSupplier nanos,
            DeliveryWindow window,
            MessageRequest request) {
        BatchGet get = new BatchGet(queue, leader, loop, nanos, window, request);
        loop.execute(get.worker::start);
        Future<?> timeout = window.tenant().newReadThrottle().isLimited()
                ? loop.schedule(() -> get.fail(throttled()), THROTTLED_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                : loop.schedule(
                        () -> get.fail(Replies.noAnswer(queue.qualifiedName())), TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return get.result.whenComplete((all, failure) -> timeout.cancel(false));
    }

    private static FaultException throttled() {
        return Faults.failed(
                ErrorCode.OVERLOADED,
                "",
                "The messages did not arrive within " + THROTTLED_TIMEOUT_SECONDS
                        + " s, which is the limit under a bytes-out quota. They stay in the queue. Try again later.");
    }

    @Override
    public void connected() {
        proceed(true, 0);
    }

    @Override
    public void disconnected() {}

    @Override
    public void delivered(List<DeliveredMessage> messages) {
        if (isOver) {
            worker.release(messages);
            return;
        }
        for (DeliveredMessage one : messages) {
            // Any byte credit admits one more message, which may not fit into the response.
            if (!taken.isEmpty() && takenBytes + one.held().bytes() > MessageRequest.MAX_BYTES) {
                takenBytes = MessageRequest.MAX_BYTES + 1;
                worker.release(List.of(one));
                continue;
            }
            one.memory().close();
            taken.add(one.held());
            takenBytes += one.held().bytes();
            truncated.add(truncate(one));
        }
        if (truncated.stream().anyMatch(got -> got.message().body().length > MessageRequest.MAX_BYTES)) {
            ended(AmqpException.preconditionFailed("a message is larger than " + MessageRequest.MAX_BYTES
                    + " bytes; truncate the bodies, or use an AMQP client"));
        }
    }

    private Got truncate(DeliveredMessage one) {
        Message whole = one.message();
        byte[] body = whole.body().length <= request.maxBodyBytes()
                ? whole.body()
                : Arrays.copyOf(whole.body(), request.maxBodyBytes());
        return new Got(
                new Message(whole.exchange(), whole.routingKey(), whole.properties(), body),
                whole.body().length,
                one.isRedelivered(),
                0);
    }

    @Override
    public void voided(long ready) {
        proceed(taken.size() > takenBeforePull && ready != 0, Math.max(0, ready));
    }

    private void proceed(boolean mayHaveMore, long ready) {
        if (isOver) {
            return;
        }
        if (mayHaveMore && taken.size() < request.count() && takenBytes < wantedBytes) {
            takenBeforePull = taken.size();
            worker.pull(new Credit(request.count() - taken.size(), wantedBytes - takenBytes));
            return;
        }
        List<Got> all = new ArrayList<>();
        for (Got one : truncated) {
            all.add(new Got(
                    one.message(), one.bodyBytes(), one.isRedelivered(), ready + taken.size() - all.size() - 1));
        }
        finish(
                switch (request.settlement()) {
                    case ACK -> Kind.ACK;
                    case REJECT -> worker.rejectKind();
                    case REQUEUE -> Kind.RELEASE; // inspecting a message is not a failed delivery
                });
        var _ = worker.left().thenRun(() -> result.complete(all));
    }

    @Override
    public void available() {}

    @Override
    public void ended(AmqpException why) {
        fail(why);
    }

    private void fail(RuntimeException why) {
        if (!isOver) {
            finish(Kind.RELEASE);
            result.completeExceptionally(why);
        }
    }

    private void finish(Kind kind) {
        isOver = true;
        worker.cancel();
        worker.settle(kind, List.copyOf(taken), true, Credit.NONE, count -> {});
    }
}
