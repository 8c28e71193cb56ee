package io.millrace.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.client.Queues;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "park",
        header = "Suspend delivery of the messages with a given key.",
        description = "Delivery is suspended until you run 'millrace queue unpark'. Other keys are not"
                + " affected. A worker that is already processing a message with this key can finish it.",
        footer = {"", "Example:", "  millrace queue park emails --key customer-17 --reason 'asked us to wait'"})
final class QueueParkCommand extends QueueChange {
    @Option(
            names = {"-k", "--key"},
            paramLabel = "KEY",
            required = true,
            description = "Message key.")
    private String key = "";

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason to show in 'millrace queue describe'.")
    private String reason = "";

    @Override
    protected String change(Queues queues) {
        boolean isNew = queues.park(name, key.getBytes(UTF_8), reason);
        return ": " + key + (isNew ? " is parked" : " was already parked");
    }
}
