package io.millrace.cli.queue;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Quantities;
import io.millrace.cli.output.Figures;
import io.millrace.client.MillraceClient;
import io.millrace.client.PartitionDescription;
import io.millrace.client.QueueLimits;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueSummary;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        header = "Create a work queue on a topic.",
        description = "Every record published to the topic becomes a message in the queue. A message is"
                + " delivered to one worker at a time until a worker acknowledges it.",
        footer = {
            "",
            "Examples:",
            "  millrace queue create emails --topic signups",
            "  millrace queue create invoices --create-topic",
            "  millrace queue create thumbnails --topic uploads --from-start --lease 5m --max-failures 5",
            "  millrace queue create prices --topic ticks --ttl 60 --discard"
        })
final class QueueCreateCommand extends ClientCommand {
    @Parameters(paramLabel = "QUEUE", description = "Queue name: letters, digits, '.', '_' and '-'.")
    private String name = "";

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            description = "Topic that the queue reads from. With --create-topic, the default is the queue name.")
    private String topic = "";

    @Option(names = "--create-topic", description = "Also create the topic, with one partition, in the same operation.")
    private boolean createsTopic;

    @Option(
            names = "--from-start",
            description = "Include the records that are already in the topic. By default, the queue receives only"
                    + " new records.")
    private boolean fromStart;

    @Option(
            names = "--lease",
            paramLabel = "TIME",
            converter = Quantities.Seconds.class,
            defaultValue = "60",
            description = "Time after which a message held by an unresponsive worker is redelivered, such as 60"
                    + " (seconds) or 5m. Default: ${DEFAULT-VALUE}.")
    private Duration lease = Duration.ofMinutes(1);

    @Option(
            names = "--max-failures",
            paramLabel = "N",
            description = "Number of failed attempts after which a message is marked as dead; 0 means no limit."
                    + " Default: ${DEFAULT-VALUE}.")
    private int maxFailures = 20;

    @Option(
            names = "--retry-delay",
            paramLabel = "TIME",
            converter = Quantities.Seconds.class,
            defaultValue = "1",
            description = "Delay before the first retry. It doubles with each retry, up to one minute. Default:"
                    + " ${DEFAULT-VALUE}.")
    private Duration retryDelay = Duration.ofSeconds(1);

    @Option(
            names = "--look-ahead",
            paramLabel = "N",
            description =
                    "Size of the priority window: the number of waiting messages per partition that are considered for delivery in priority order. Default: ${DEFAULT-VALUE}.")
    private int lookAhead = 1000;

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            converter = Quantities.Seconds.class,
            description = "Time to live: messages expire if they are not acknowledged within this time after"
                    + " publication. Default: no expiry.")
    private Duration ttl = Duration.ZERO;

    @Option(
            names = "--max-messages",
            paramLabel = "N",
            description = "Maximum number of waiting messages per partition. The oldest messages with the lowest"
                    + " priority are removed first. Default: no limit.")
    private long maxMessages;

    @Option(
            names = "--max-bytes",
            paramLabel = "SIZE",
            converter = Quantities.Bytes.class,
            description = "Maximum total size of the waiting messages per partition. Default: no limit.")
    private long maxBytes;

    @Option(
            names = "--discard",
            description =
                    "Discard messages that expire or exceed the queue's limits, instead of keeping them as dead messages.")
    private boolean isDiscarding;

    @Option(
            names = "--dead-letters",
            paramLabel = "TOPIC",
            description = "Copy dead messages to this dead-letter topic. By default, they are kept in the queue.")
    private String deadLetters = "";

    @Option(names = "--unordered", description = "Allow messages with the same key to be processed concurrently.")
    private boolean isUnordered;

    @Override
    protected void check() {
        rejectIf(topic.isEmpty() && !createsTopic, "specify --topic or --create-topic");
        rejectIf(
                ttl.isNegative() || maxMessages < 0 || maxBytes < 0,
                "--ttl, --max-messages and --max-bytes must not be negative");
        rejectIf(
                lease.toSeconds() < 1 || maxFailures < 0 || retryDelay.isNegative() || lookAhead < 1,
                "--lease and --look-ahead must be 1 or more; --max-failures and --retry-delay must not"
                        + " be negative");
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
        print("created queue " + queue.name() + " on topic " + queue.topic());
        if (before > 0) {
            printError("millrace: the queue receives only new records; " + Figures.count(before, "record")
                    + " already in the topic " + (before == 1 ? "is" : "are")
                    + " skipped (use --from-start to include existing records)");
        }
        return ExitCode.OK;
    }

    private long recordsOfTopic(MillraceClient client) {
        return client.admin().describeTopic(topic).partitions().stream()
                .mapToLong(PartitionDescription::records)
                .sum();
    }
}
