package io.millrace.cli.queue;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.Queues;
import java.io.IOException;
import picocli.CommandLine.Parameters;

/** A command that changes a work queue or its messages, and prints in one sentence what it did. */
abstract class QueueChange extends ClientCommand {
    @Parameters(index = "0", paramLabel = "QUEUE", description = "Queue name.")
    protected String name = "";

    /** Makes the change, and returns the rest of the sentence that begins with the queue's name. */
    protected abstract String change(Queues queues) throws InterruptedException, IOException;

    @Override
    protected final ExitCode run(MillraceClient client) throws InterruptedException, IOException {
        print("queue " + name + change(client.queues()));
        return ExitCode.OK;
    }
}
