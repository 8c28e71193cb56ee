package io.millrace.cli.queue;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Quantities;
import io.millrace.cli.output.Figures;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueLimits;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueSummary;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        header = "Make a work queue on a topic.",
        description =
                "What is published to the topic is then also work: each message goes to one worker, until one says"
                        + " that it is done.",
        footer = {
            "",
            "Examples:",
            "  millrace queue create emails --topic signups",
            "  millrace queue create invoices --create-topic",
            "  millrace queue create thumbnails --topic uploads --from-start --lease 5m --max-failures 5",
            "  millrace queue create prices --topic ticks --ttl 60 --discard"
        })
final class QueueCreateCommand extends ClientCommand {
    @Parameters(paramLabel = "QUEUE", description = "Its name: letters, digits, '.', '_' and '-'.")
    private String name = "";

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            description = "Where its messages are published. With --create-topic the default is the name of the queue.")
    private String topic = "";

    @Option(names = "--create-topic", description = "Create the topic too, with one partition, in the same step.")
    private boolean createsTopic;

    @Option(names = "--from-start", description = "Begin with what is in the topic already; else with what comes.")
    private boolean fromStart;

    @Option(
            names = "--lease",
            paramLabel = "TIME",
            converter = Quantities.Seconds.class,
            defaultValue = "60",
            description = "How long a worker that falls silent keeps a message, such as 60 (seconds) or 5m."
                    + " Default: ${DEFAULT-VALUE}.")
    private Duration lease = Duration.ofMinutes(1);

    @Option(
            names = "--max-failures",
            paramLabel = "N",
            defaultValue = "20",
            description = "A message that has failed so often is dead; 0: never. Default: ${DEFAULT-VALUE}.")
    private int maxFailures;

    @Option(
            names = "--retry-delay",
            paramLabel = "TIME",
            converter = Quantities.Seconds.class,
            defaultValue = "1",
            description = "Before the first retry; it doubles, up to a minute. Default: ${DEFAULT-VALUE}.")
    private Duration retryDelay = Duration.ofSeconds(1);

    @Option(
            names = "--look-ahead",
            paramLabel = "N",
            defaultValue = "1000",
            description =
                    "Number of waiting messages of a partition that are known ahead: a message of a higher priority"
                            + " overtakes no more. Default: ${DEFAULT-VALUE}.")
    private int lookAhead;

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            converter = Quantities.Seconds.class,
            description = "Messages that are not done this long after they were published expire. Default: never.")
    private Duration ttl = Duration.ZERO;

    @Option(
            names = "--max-messages",
            paramLabel = "N",
            description =
                    "Maximum number of waiting messages of a partition: the least urgent and oldest go first. Default:"
                            + " no limit.")
    private long maxMessages;

    @Option(
            names = "--max-bytes",
            paramLabel = "SIZE",
            converter = Quantities.Bytes.class,
            description = "The same in bytes. Default: no limit.")
    private long maxBytes;

    @Option(
            names = "--discard",
            description = "What is beyond these limits is gone; else it lies aside with the dead messages.")
    private boolean isDiscarding;

    @Option(
            names = "--dead-letters",
            paramLabel = "TOPIC",
            description = "Copy dead messages to this topic; else they lie aside in the queue.")
    private String deadLetters = "";

    @Option(names = "--unordered", description = "Messages of one key may be worked on at the same time.")
    private boolean isUnordered;

    @Override
    protected void check() {
        if (topic.isEmpty() && !createsTopic) {
            throw usage("--topic or --create-topic must follow");
        }
        if (ttl.isNegative() || maxMessages < 0 || maxBytes < 0) {
            throw usage("--ttl, --max-messages and --max-bytes are not negative");
        }
        if (lease.toSeconds() < 1 || maxFailures < 0 || retryDelay.isNegative() || lookAhead < 1) {
            throw usage("--lease and --look-ahead are 1 or more, --max-failures and --retry-delay are not negative");
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        Duration longest = QueueSettings.DEFAULT.maxRetryDelay();
        QueueSettings settings = QueueSettings.DEFAULT
                .withLease(lease)
                .withMaxFailures(maxFailures)
                .withKeyed(!isUnordered)
                .withLookAhead(lookAhead)
                .withLimits(new QueueLimits(ttl, maxMessages, maxBytes, isDiscarding))
                .withDeadLetterTopic(deadLetters)
                .withRetries(
                        QueueSettings.Backoff.EXPONENTIAL,
                        retryDelay,
                        retryDelay.compareTo(longest) > 0 ? retryDelay : longest);
        long before = fromStart || createsTopic ? 0 : recordsOfTopic(client);
        QueueSummary queue = createsTopic
                ? client.queues().createWithTopic(name, topic.isEmpty() ? name : topic, settings)
                : client.queues().create(name, topic, fromStart, settings);
        terminal.out().println("created queue " + queue.name() + " on topic " + queue.topic());
        if (before > 0) {
            terminal.err()
                    .println("millrace: it begins with what is published from now on; "
                            + Figures.count(before, "record") + " of the topic " + (before == 1 ? "is" : "are")
                            + " left out, which --from-start includes");
        }
        return ExitCode.OK;
    }

    private long recordsOfTopic(MillraceClient client) {
        return client.admin().describeTopic(topic).partitions().stream()
                .mapToLong(each -> each.logEnd() - each.logStart())
                .sum();
    }
}
