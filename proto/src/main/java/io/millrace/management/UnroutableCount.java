package io.millrace.management;

import java.util.List;

/**
 * The messages that were published to an exchange and reached no queue. Each broker counts from its start.
 *
 * @param lastRoutingKey empty unless the caller may read from the exchange
 * @param deadLetters how many of the messages were dead letters, which are lost
 * @param lastHadRoute the last message was dropped although its key had a route: its queues were full, or it was in a cycle
 */
public record UnroutableCount(
        String exchange,
        long messages,
        long lastMillis,
        String lastRoutingKey,
        long deadLetters,
        boolean lastHadRoute) {
    /** @param missingBrokers those that did not respond */
    public record Listing(List<UnroutableCount> exchanges, List<Integer> missingBrokers) {}

    /** Returns the sum of two counts of one exchange. */
    public UnroutableCount plus(UnroutableCount other) {
        UnroutableCount newer = other.lastMillis >= lastMillis ? other : this;
        return new UnroutableCount(
                exchange,
                messages + other.messages,
                newer.lastMillis,
                newer.lastRoutingKey,
                deadLetters + other.deadLetters,
                newer.lastHadRoute);
    }
}
