package io.millrace.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.client.Queues;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "unpark",
        header = "Resume delivery of the messages with a parked key.",
        footer = {"", "Example:", "  millrace queue unpark emails --key customer-17"})
final class QueueUnparkCommand extends QueueChange {
    @Option(
            names = {"-k", "--key"},
            paramLabel = "KEY",
            required = true,
            description = "Message key.")
    private String key = "";

    @Override
    protected String change(Queues queues) {
        boolean wasParked = queues.unpark(name, key.getBytes(UTF_8));
        return ": " + key + (wasParked ? " is released" : " was not parked");
    }
}
