package io.millrace.client.cluster;

import io.millrace.client.transport.BrokerAddress;
import io.millrace.client.transport.Connection;
import io.millrace.client.transport.Connections;
import io.millrace.client.transport.ServerStream;
import io.millrace.client.transport.Unary;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.time.Backoff;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls that any broker can process. After a failure, it retries at the leader that the response names, or else
 * at the next known broker, until the deadline. It changes brokers without a pause as many times as there are brokers,
 * and then it pauses. This limits the requests if brokers redirect in a circle or are all unreachable. It does not
 * retry a call that may have taken effect and is not idempotent. Thread safe; calls block.
 */
public final class Rpc {
    /**
     * Timeout of the first attempt, for calls that another broker can process as well; it doubles with each attempt.
     */
    private static final Backoff ATTEMPTS = Backoff.of(Duration.ofSeconds(1), Duration.ofSeconds(1_024));

    private final Connections connections;
    private final KnownBrokers brokers;
    private final boolean followLeaders;
    private final Backoff backoff;
    private final LongSupplier nanos;
    private final RandomGenerator random;
    private final ReentrantLock pauseLock = new ReentrantLock();
    private final Condition never = pauseLock.newCondition();

    Rpc(
            Connections connections,
            KnownBrokers brokers,
            boolean followLeaders,
            Backoff backoff,
            LongSupplier nanos,
            RandomGenerator random) {
        this.connections = connections;
        this.brokers = brokers;
        this.followLeaders = followLeaders;
        this.backoff = backoff;
        this.nanos = nanos;
        this.random = random;
    }

    /** Calls until it succeeds, fails permanently, or the timeout has passed. */
    public <Q, R> R call(Unary<Q, R> unary, Q request, long timeoutNanos) {
        return call(unary, request, null, timeoutNanos);
    }

    /** Calls as {@link #call(Unary, Object, long)} does, and sends the first attempt to {@code first}. */
    public <Q, R> R call(Unary<Q, R> unary, Q request, @Nullable BrokerAddress first, long timeoutNanos) {
        return call(unary, request, first, timeoutNanos, broker -> {});
    }

    /** @param answered receives the broker at which the call succeeded */
    public <Q, R> R call(
            Unary<Q, R> unary,
            Q request,
            @Nullable BrokerAddress first,
            long timeoutNanos,
            Consumer<BrokerAddress> answered) {
        return call(unary, request, first, timeoutNanos, 0, answered);
    }

    /** For a call that takes long: it is retried only within the timeout, but each attempt has {@code waitNanos}. */
    public <Q, R> R await(Unary<Q, R> unary, Q request, long timeoutNanos, long waitNanos) {
        return call(unary, request, null, timeoutNanos, waitNanos, broker -> {});
    }

    private <Q, R> R call(
            Unary<Q, R> unary,
            Q request,
            @Nullable BrokerAddress first,
            long timeoutNanos,
            long waitNanos,
            Consumer<BrokerAddress> answered) {
        long deadline = nanos.getAsLong() + timeoutNanos;
        return retry(
                (connection, attempt) ->
                        connection.call(unary, request, Math.max(waitNanos, attemptNanos(unary, attempt, deadline))),
                fault -> fault.effect() != Effect.UNKNOWN || unary.isRepeatable(),
                first,
                deadline,
                answered);
    }

    /**
     * Passes on the responses of a stream until its end. The call is retried within the timeout, but only until the first
     * response, which cannot be undone.
     */
    public <Q, R> void call(ServerStream<Q, R> stream, Q request, long timeoutNanos, Consumer<R> each) {
        AtomicBoolean isAnswering = new AtomicBoolean();
        retry(
                (connection, attempt) -> {
                    connection.call(stream, request, answer -> {
                        isAnswering.set(true);
                        each.accept(answer);
                    });
                    return true;
                },
                fault -> fault.effect() != Effect.UNKNOWN && !isAnswering.get(),
                null,
                nanos.getAsLong() + timeoutNanos,
                broker -> {});
    }

    private interface Attempt<R> {
        /** @param attempt counts from 1 */
        R run(Connection connection, int attempt);
    }

    private <R> R retry(
            Attempt<R> attempt,
            Predicate<Fault> isSafeToRepeat,
            @Nullable BrokerAddress first,
            long deadline,
            Consumer<BrokerAddress> answered) {
        BrokerAddress to = first == null ? brokers.current() : first;
        int failures = 0;
        int moves = 0;
        while (true) {
            Connection connection = connections.to(to);
            failures++;
            try {
                R response = attempt.run(connection, failures);
                brokers.up(to);
                answered.accept(to);
                return response;
            } catch (FaultException e) {
                Fault fault = e.fault();
                long left = deadline - nanos.getAsLong();
                boolean silent = connection.isOwn(fault);
                if (silent) {
                    brokers.down(to);
                }
                if (!fault.code().isRetryable() || !isSafeToRepeat.test(fault) || left <= 0) {
                    throw e;
                }
                BrokerAddress leader = followLeaders ? leaderIn(fault) : null;
                if (to.equals(leader)) {
                    connections.replace(to);
                }
                BrokerAddress next = leader != null ? leader : brokers.after(to);
                // A broker reports a missing leader or its own overload for some time, so the client pauses.
                boolean atOnce = silent || fault.code().retry() == ErrorCode.Retry.ELSEWHERE;
                if (atOnce && !next.equals(to) && moves < brokers.count()) {
                    moves++;
                } else {
                    long pause = backoff.nanos(failures, random);
                    if (!Backoff.isWorthwhile(pause, left)) {
                        throw e;
                    }
                    pause(pause);
                    moves = 0;
                }
                to = next;
            }
        }
    }

    /**
     * Returns the timeout of an attempt. A broker that hangs must not use the whole time while others would respond. A
     * call that is not idempotent has all of the remaining time.
     */
    private <Q, R> long attemptNanos(Unary<Q, R> unary, int attempt, long deadline) {
        long left = Math.max(1, deadline - nanos.getAsLong());
        boolean bounded = unary.isRepeatable() && brokers.count() > 1;
        return bounded ? Math.min(left, ATTEMPTS.nanos(attempt)) : left;
    }

    static @Nullable BrokerAddress leaderIn(Fault fault) {
        if (fault.detail() instanceof Fault.Leader leader && !leader.host().isEmpty() && leader.port() > 0) {
            return new BrokerAddress(leader.host(), leader.port());
        }
        return null;
    }

    public void pause(long pauseNanos) {
        pauseLock.lock();
        try {
            long left = pauseNanos;
            while (left > 0) {
                left = never.awaitNanos(left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Faults.failed(ErrorCode.CANCELLED, "", "interrupted while waiting to retry", e);
        } finally {
            pauseLock.unlock();
        }
    }
}
