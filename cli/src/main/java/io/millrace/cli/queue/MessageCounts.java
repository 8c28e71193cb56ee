package io.millrace.cli.queue;

import io.millrace.cli.output.Figures;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import java.util.Optional;

/** The numbers of ready and unacked messages, as the console shows them. */
final class MessageCounts {
    private MessageCounts() {}

    /** Returns nothing if the broker cannot count them, because they only supplement the result of a command. */
    static Optional<String> of(MillraceClient client, String queue) {
        try {
            return Optional.ofNullable(client.amqpQueues().describe(queue).statistics())
                    .map(now -> "ready " + Figures.count(now.ready(), "message") + ", unacked "
                            + Figures.count(now.unacked(), "message"));
        } catch (MillraceException e) {
            return Optional.empty();
        }
    }
}
