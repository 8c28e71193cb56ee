package io.millrace.management;

import java.util.List;

/**
 * How a message would be routed. Omits the exchanges, queues and bindings that the caller may not describe.
 *
 * @param isRouted whether any queue would receive it
 * @param steps the first 100 exchanges that it passes
 */
public record RouteReport(boolean isRouted, List<String> queues, List<Step> steps) {
    /** What one exchange does with the message. */
    public enum Outcome {
        MATCHED,
        NO_BINDINGS,
        NO_MATCH,
        /** The exchange does not exist. */
        NO_EXCHANGE,
        /** The default exchange finds no queue whose name is the routing key. */
        NO_QUEUE
    }

    /**
     * @param bindings up to 20: those that match, then those that come closest
     * @param alternate the alternate exchange if the message continues there, otherwise empty
     */
    public record Step(
            String exchange, Outcome outcome, String explanation, List<Candidate> bindings, String alternate) {}

    /** @param mismatch why the binding does not match; empty if it does */
    public record Candidate(BindingDefinition binding, String mismatch) {}
}
