package io.millrace.cli.topic;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.client.Admin;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Placement;
import io.millrace.client.TopicDescription;
import io.millrace.error.ErrorCode;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        header = "Create a topic.",
        footer = {
            "",
            "Examples:",
            "  millrace topic create flights --partitions 8",
            "  millrace topic create orders --partitions 12 --if-not-exists",
            "  millrace topic create clicks --config timestamp.type=LogAppendTime --validate-only"
        })
final class TopicCreateCommand extends ClientCommand {
    @Parameters(paramLabel = "TOPIC", description = "Topic name: letters, digits, '.', '_' and '-'.")
    private String name = "";

    @Option(
            names = {"-p", "--partitions"},
            paramLabel = "N",
            description = "Number of partitions. Default: the cluster default.")
    private @Nullable Integer partitions;

    @Option(
            names = {"-r", "--replication"},
            paramLabel = "N",
            description = "Replication factor. Default: the cluster default.")
    private @Nullable Integer replication;

    @Option(
            names = "--placement",
            paramLabel = "STRATEGY",
            description = "How keys are mapped to partitions: ${COMPLETION-CANDIDATES}. With client, the producer"
                    + " chooses the partition of each record. Default: the broker's defaults.placement"
                    + " (modulo, unless configured).")
    private @Nullable Placement placement;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "KEY=VALUE",
            description = "Topic setting. May be repeated.")
    private Map<String, String> config = new LinkedHashMap<>();

    @Option(
            names = "--beside",
            paramLabel = "TOPIC",
            description = "Place each partition in the same shard as the corresponding partition of this topic, so"
                    + " that both can be written atomically. --partitions then defaults to that topic's"
                    + " partition count.")
    private String beside = "";

    @Option(
            names = "--if-not-exists",
            description = "Succeed if the topic already exists, even if its settings differ.")
    private boolean ifNotExists;

    @Option(names = "--validate-only", description = "Validate the request without creating the topic.")
    private boolean validateOnly;

    @Override
    protected void check() {
        rejectIf(partitions != null && partitions < 1, "--partitions must be 1 or more, not " + partitions);
        rejectIf(replication != null && replication < 1, "--replication must be 1 or more, not " + replication);
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        Admin admin = client.admin();
        NewTopic topic = new NewTopic(
                name,
                partitions == null ? 0 : partitions,
                replication == null ? 0 : replication,
                placement == null ? Placement.RANGES : placement,
                config,
                beside,
                placement == null);
        if (validateOnly) {
            TopicDescription valid = admin.validateTopic(topic);
            print("valid: " + summary(valid) + "; the topic was not created");
            PlacementNote.of(valid).ifPresent(terminal.err()::println);
            return ExitCode.OK;
        }
        try {
            TopicDescription created = admin.createTopic(topic);
            print("created " + summary(created));
            PlacementNote.of(created).ifPresent(terminal.err()::println);
        } catch (MillraceException e) {
            if (!ifNotExists || e.code() != ErrorCode.TOPIC_ALREADY_EXISTS) {
                throw e;
            }
            print("exists: " + summary(admin.describeTopic(name)));
        }
        return ExitCode.OK;
    }

    private static String summary(TopicDescription topic) {
        return "topic " + topic.name() + " (" + Figures.count(topic.partitions().size(), "partition") + ", replication "
                + topic.replication() + ", placement " + Words.of(topic.placement()) + ")";
    }
}
