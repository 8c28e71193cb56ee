package io.millrace.cli.topic;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Words;
import io.millrace.client.MillraceClient;
import io.millrace.client.TopicDescription;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "alter",
        header = "Change a topic's settings, or add partitions.",
        footer = {
            "",
            "Examples:",
            "  millrace topic alter flights --set max.batch.bytes=1048576",
            "  millrace topic alter flights --reset max.batch.bytes",
            "  millrace topic alter orders --partitions 12"
        })
final class TopicAlterCommand extends ClientCommand {
    @Parameters(paramLabel = "TOPIC", description = "Topic name.")
    private String name = "";

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Setting to change. May be repeated.")
    private Map<String, String> set = new LinkedHashMap<>();

    @Option(names = "--reset", paramLabel = "KEY", description = "Setting to reset to its default. May be repeated.")
    private List<String> reset = new ArrayList<>();

    @Option(
            names = "--partitions",
            paramLabel = "N",
            description = "New total number of partitions. The number can only be increased, and not if the topic"
                    + " has a work queue with per-key ordering. Keys may map to different partitions afterwards.")
    private int partitions;

    @Override
    protected void check() {
        rejectIf(
                set.isEmpty() && reset.isEmpty() && partitions == 0,
                "nothing to change: specify --set KEY=VALUE, --reset KEY or --partitions N");
        for (String key : reset) {
            rejectIf(set.containsKey(key), key + " cannot be set and reset in the same command");
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        if (partitions != 0) {
            TopicDescription grown = client.admin().addPartitions(name, partitions);
            print("topic " + grown.name() + " has " + grown.partitions().size() + " partitions");
            PlacementNote.of(grown).ifPresent(terminal.err()::println);
            if (set.isEmpty() && reset.isEmpty()) {
                return ExitCode.OK;
            }
        }
        TopicDescription topic = client.admin().alterTopicConfig(name, set, reset);
        print("settings of topic " + topic.name() + ": " + Words.of(topic.config()));
        return ExitCode.OK;
    }
}
