package io.millrace.broker.rpc.fetch;

import com.google.protobuf.MessageLite;
import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.broker.core.SerialTask;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.rpc.call.CallReset;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.broker.rpc.transport.RequestMemory;
import io.millrace.error.FaultException;
import io.millrace.v1.FetchRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One Subscribe, Read or Search call. It reads records and sends them in messages, each only after the network has accepted the
 * previous one. It holds one answer of a fetch. If the client stalls and other reads need the memory, it discards the
 * unsent records, and reads them again when the client resumes. The call is reset only if even the message in
 * transit cannot be kept.
 *
 * <p>All work runs in {@link #turn}, one turn at a time; other threads schedule it.
 */
final class SubscribeStream<R extends MessageLite> {
    private static final int READ_BYTES = 256 << 10;

    /** Each read at another broker takes a round trip, so these reads grow while the client takes all their records. */
    private static final int MAX_REMOTE_READ_BYTES = 4 << 20;

    /**
     * Maximum wait of a fetch. It limits how long the subscription stays at a broker that has lost the leadership
     * without noticing it.
     */
    private static final int WAIT_MILLIS = 5_000;

    /** Pause between two attempts to read a partition that cannot be read now. */
    private static final long PAUSE_MILLIS = 100;

    private final StreamedRead<R> subscription;
    private final Function<FetchRequest, BudgetedRead> reads;
    private final RequestMemory memory = RequestMemory.ofCurrentCall();
    private final CallReset call = CallReset.ofCurrentCall();
    private final ScheduledExecutorService timers;
    private final Executor executor;
    private final Errors errors;
    private final Gate gate;
    private final ServerCallStreamObserver<R> responses;
    private final SerialTask turns;
    private final Runnable onStop;
    private volatile boolean isCancelled;
    private volatile boolean isPausing;
    private volatile boolean isTickScheduled;

    // These fields are used only in a turn.
    private @Nullable Asked asked;
    private @Nullable Found found;
    private @Nullable Future<?> nextTick;

    /** The memory that the next read needs to make progress; 0: any. */
    private long leastBytes;

    private int readBytes = READ_BYTES;

    /** The size of the newest message. */
    private int sentBytes;

    /** The memory of that message, after its grant was reclaimed. */
    private ConnectionBuffers.@Nullable Hold kept;

    private boolean isEnded;

    private record Asked(BudgetedRead read, CompletableFuture<BudgetedRead.Answer> answer) {}

    /** The answer whose records are being sent. */
    private static final class Found {
        private final Grant grant;
        private final long answerBytes;
        private long grantedBytes;

        /** Why the grant has to be released; null: it may stay. Set by any thread. */
        private volatile @Nullable String reclaim;

        private Found(BudgetedRead.Answer answer) {
            this.grant = answer.grant();
            this.answerBytes = answer.reply().serializedSize();
            this.grantedBytes = grant.bytes();
        }

        /** Tries to make the grant cover this much beside the answer. */
        private boolean mayHold(long bytes) {
            long all = answerBytes + bytes;
            if (all > grantedBytes && grant.tryResize(all)) {
                grantedBytes = all;
            }
            return all <= grantedBytes;
        }
    }

    /** Must be created in the call's handler. */
    SubscribeStream(
            StreamedRead<R> subscription,
            Function<FetchRequest, BudgetedRead> reads,
            ScheduledExecutorService timers,
            Executor executor,
            Errors errors,
            Gate gate,
            ServerCallStreamObserver<R> responses) {
        this.subscription = subscription;
        this.reads = reads;
        this.timers = timers;
        this.executor = executor;
        this.errors = errors;
        this.gate = gate;
        this.responses = responses;
        this.turns = new SerialTask(executor, this::turn);
        this.onStop = turns::wake;
    }

    /** Starts the call. Must run before the call's handler returns. */
    void begin() {
        subscription.open(turns::wake);
        responses.setOnReadyHandler(turns::wake);
        responses.setOnCancelHandler(() -> {
            isCancelled = true;
            turns.wake();
        });
        gate.onStop(onStop);
        turns.wake();
    }

    private void turn() {
        if (isEnded) {
            return;
        }
        if (isCancelled) {
            end();
            return;
        }
        try {
            if (gate.isStopping()) {
                throw gate.stoppingFault().asException();
            }
            scheduleTick();
            if (subscription.update()) {
                subscription.messages().clear();
                dropAsked();
            }
            giveWay();
            while (!isEnded && responses.isReady() && step()) {
                // Repeat until the client accepts no more, or the log has no more.
            }
            watchStall();
        } catch (RuntimeException e) {
            end();
            responses.onError(errors.exception(e));
        }
    }

    /** Each turn ensures that another one follows. If the client is not ready then, its next read causes that turn. */
    private void scheduleTick() {
        long millis = subscription.tickMillis();
        if (!isTickScheduled && millis > 0) {
            isTickScheduled = true;
            Runnable tick = () -> {
                isTickScheduled = false;
                if (responses.isReady()) {
                    turns.wake();
                }
            };
            nextTick = timers.schedule(tick, millis, TimeUnit.MILLISECONDS);
        }
    }

    /** Sends a message, or starts to read the next records. False: a later turn continues. */
    private boolean step() {
        dropKept();
        Found held = found;
        R message = subscription.response(bytes -> held != null && held.mayHold(bytes));
        sentBytes = message == null ? 0 : message.getSerializedSize();
        long missingBytes = subscription.messages().missingBytes();
        if (held != null && missingBytes > 0) {
            leastBytes = Math.max(held.answerBytes, 2 * READ_BYTES) + missingBytes;
        }
        if (message != null) {
            responses.onNext(message);
            return true;
        }
        CompletableFuture<?> pause = subscription.messages().takePause();
        if (pause != null && !subscription.isDone()) {
            var unused = pause.whenCompleteAsync((result, failure) -> turns.wake(), executor);
            return false;
        }

        if (awaitsCommits()) {
            return false;
        }
        dropFound();
        if (subscription.isDone()) {
            end();
            responses.onCompleted();
            return false;
        }
        if (asked == null && !isPausing && subscription.wantsFetch()) {
            ask();
        }
        return take();
    }

    /** Whether a shared stream has fetched records that it may not send yet. */
    private boolean awaitsCommits() {
        return subscription.messages().isFull() && subscription.messages().hasBatches() && !subscription.isDone();
    }

    private void ask() {
        Asked next = new Asked(reads.apply(subscription.next(readBytes, WAIT_MILLIS)), new CompletableFuture<>());
        long least = leastBytes;
        asked = next;
        next.read().start(() -> {
            var unused = next.read().read(least).whenComplete((answer, failure) -> {
                if (failure != null) {
                    next.answer().completeExceptionally(failure);
                } else if (answer != null && !next.answer().complete(answer)) {
                    answer.grant().close(); // the call has ended
                }
                turns.wake();
            });
        });
    }

    private boolean take() {
        Asked done = asked;
        if (done == null || !done.answer().isDone()) {
            return false;
        }
        asked = null;
        BudgetedRead.Answer answer;
        try {
            answer = done.answer().join();
        } catch (CompletionException e) {
            throw new FaultException(Waiting.faultOf(e, ""), e);
        }
        found = new Found(answer);
        leastBytes = 0;
        readBytes = done.read().isRemote()
                ? (int) Math.max(READ_BYTES, Math.min(MAX_REMOTE_READ_BYTES, 8 * found.answerBytes))
                : READ_BYTES;
        if (!subscription.take(answer.reply().message())) {
            isPausing = true;
            var unused = timers.schedule(
                    () -> {
                        isPausing = false;
                        turns.wake();
                    },
                    PAUSE_MILLIS,
                    TimeUnit.MILLISECONDS);
        }
        return true;
    }

    /** Keeps the answer for a client that is not ready, if a grant covers it and can be reclaimed. */
    private void watchStall() {
        Found held = found;
        if (held == null || (responses.isReady() && !awaitsCommits())) {
            return;
        }
        boolean isLarge = sentBytes > Admission.SMALL_BYTES; // the connection's buffers count a small one
        boolean isCovered = held.mayHold(subscription.messages().decoderBytes() + (isLarge ? sentBytes : 0));
        if (!isLarge && (!isCovered || held.grantedBytes <= Admission.SMALL_BYTES)) {
            dropFound();
            return;
        }
        if (!isCovered) {
            readBytes = READ_BYTES;
            subscription.messages().clear();
            held.grantedBytes = Math.max(held.grantedBytes, sentBytes);
            held.grant.settle(held.grantedBytes);
        }
        held.grant.awaitClient(why -> {
            held.reclaim = why;
            turns.wake();
        });
    }

    /** Releases the grant if others need it. */
    private void giveWay() {
        String why = found == null ? null : found.reclaim;
        if (why == null) {
            return;
        }
        try {
            if (!responses.isReady() && sentBytes > Admission.SMALL_BYTES) {
                kept = memory.keep(sentBytes);
            }
            dropFound();
        } catch (FaultException e) {
            call.reset(why);
            end();
        }
    }

    private void dropKept() {
        if (kept != null) {
            kept.close();
            kept = null;
        }
    }

    private void dropFound() {
        if (subscription.messages().hasBatches()) {
            readBytes = READ_BYTES;
        }
        subscription.messages().clear();
        if (found != null) {
            found.grant.close();
            found = null;
        }
    }

    private void end() {
        isEnded = true;
        gate.forget(onStop);
        if (nextTick != null) {
            nextTick.cancel(false);
        }
        dropKept();
        dropFound();
        dropAsked();
        subscription.close();
    }

    private void dropAsked() {
        if (asked != null) {
            asked.read().abandon();
            asked.answer().cancel(false);
            var unused = asked.answer().thenAccept(answer -> answer.grant().close());
            asked = null;
        }
    }
}
