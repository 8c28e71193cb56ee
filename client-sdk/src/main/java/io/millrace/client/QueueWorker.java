package io.millrace.client;

import io.millrace.client.queue.JobHandler;
import io.millrace.client.queue.JobLoop;
import io.millrace.error.Fault;
import io.millrace.v1.RecordHeader;
import io.millrace.v1.SettleAs;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Processes the messages of a queue until it is closed. Created by {@link MillraceClient#work}. Thread safe.
 *
 * <p>Each message is handled at least once. Messages with the same key are handled one at a time, in publish order,
 * across all workers and even after failures and crashes.
 */
public final class QueueWorker implements AutoCloseable {
    final CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();
    private final JobLoop loop;

    QueueWorker(JobLoop loop) {
        this.loop = loop;
    }

    /**
     * Waits for the worker to stop, for at most the timeout.
     *
     * @return false if the worker is still running
     * @throws MillraceException if the worker failed, for example because the queue was deleted
     */
    public boolean await(Duration timeout) throws InterruptedException {
        CompletableFuture<Boolean> over = loop.ended().thenApply(fault -> {
            if (fault != null) {
                throw Failures.of(fault, null);
            }
            return true;
        });
        try {
            return over.get(Waits.nanos(timeout), TimeUnit.NANOSECONDS);
        } catch (java.util.concurrent.TimeoutException e) {
            return false;
        } catch (java.util.concurrent.ExecutionException e) {
            if (e.getCause() instanceof MillraceException failure) {
                throw failure;
            }
            throw new IllegalStateException(e.getCause());
        }
    }

    /**
     * Stops the worker and requeues the messages that it has not started. Waits up to the drain timeout for running
     * handlers, then interrupts them.
     */
    @Override
    public void close() {
        loop.drain();
        closed.complete(null);
    }

    /** Starts no further messages, and returns at once. */
    void closeSoon() {
        loop.drainSoon();
    }

    void fail(Fault why) {
        loop.fail(why);
    }

    /** Converts the result of a handler to the settlement that is sent to the queue. */
    static JobHandler around(String topic, QueueBatchHandler handler) {
        return messages -> {
            try {
                handler.handle(messages.stream()
                        .map(message -> message(topic, message))
                        .toList());
                return JobHandler.Outcome.DONE;
            } catch (RetryAfterException e) {
                return new JobHandler.Outcome(
                        e.isFailure() ? SettleAs.RETRY : SettleAs.RELEASE,
                        e.delay().toMillis(),
                        reason(e));
            } catch (PoisonException e) {
                return new JobHandler.Outcome(SettleAs.REJECT, -1, reason(e));
            } catch (Exception | Error e) {
                return new JobHandler.Outcome(SettleAs.RETRY, -1, reason(e));
            }
        };
    }

    private static String reason(Throwable failure) {
        String message = failure.getMessage();
        return message == null || message.isEmpty()
                ? failure.getClass().getName()
                : failure instanceof RetryAfterException || failure instanceof PoisonException
                        ? message
                        : failure.getClass().getSimpleName() + ": " + message;
    }

    static QueueMessage message(String topic, io.millrace.v1.QueueMessage wire) {
        List<Header> headers = wire.getHeadersCount() == 0
                ? List.of()
                : wire.getHeadersList().stream().map(QueueWorker::header).toList();
        return new QueueMessage(
                topic,
                wire.getPartition(),
                wire.getOffset(),
                wire.getAttempt(),
                wire.getFailures(),
                wire.getTimestampMillis(),
                wire.hasKey() ? wire.getKey().toByteArray() : null,
                wire.hasValue() ? wire.getValue().toByteArray() : null,
                headers,
                wire.getLastReason());
    }

    static Header header(RecordHeader wire) {
        byte @Nullable [] value = wire.hasValue() ? wire.getValue().toByteArray() : null;
        return new Header(wire.getKey(), value);
    }
}
