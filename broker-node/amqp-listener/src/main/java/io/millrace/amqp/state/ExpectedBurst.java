package io.millrace.amqp.state;

import java.time.Duration;

/**
 * Decides whether the next batch of a queue waits for more messages. Pure; used by one thread.
 *
 * <p>A publisher with a bounded number of unconfirmed messages sends the next ones when it has its confirms. So after
 * many confirms, a batch waits briefly for as many messages. Otherwise the first few would use up the batches in flight,
 * and the others would wait for a further log entry.
 *
 * <p>The wait starts with the first new message, because a publisher on a busy machine needs 10 to 20 ms to react. A
 * message that arrives much later is no reaction to the confirms, and does not wait.
 */
public final class ExpectedBurst {
    /** The maximum time for which a batch waits. */
    public static final Duration WAIT = Duration.ofMillis(4);

    /** The expectation expires this long after the last confirm. */
    public static final Duration EXPIRY = Duration.ofMillis(100);

    /** The minimum number of expected messages for which a batch waits. */
    static final int MIN_MESSAGES = 16;

    /** The number of messages that were confirmed, and that no new ones have followed yet. */
    private int expected;

    private long confirmedNanos;

    /** Notes that messages were confirmed. */
    public void confirmed(int messages, long nowNanos) {
        expected = expected(nowNanos) + messages;
        confirmedNanos = nowNanos;
    }

    /** Notes that new messages were put into a batch. */
    public void batched(int messages) {
        expected = Math.max(0, expected - messages);
    }

    /** Notes that a batch has waited for {@link #WAIT} in vain. */
    public void timedOut() {
        expected = 0;
    }

    /** Returns whether a batch of this number of messages waits for more. */
    public boolean isIncomplete(int messages, long nowNanos) {
        int wanted = expected(nowNanos);
        return wanted >= MIN_MESSAGES && messages < wanted;
    }

    private int expected(long nowNanos) {
        return nowNanos - confirmedNanos < EXPIRY.toNanos() ? expected : 0;
    }
}
