package io.millrace.cli.group;

import io.millrace.client.GroupScope;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that select partitions of a group. */
final class GroupScopeOptions {
    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "Apply only to this topic. Default: all topics that the group consumes.")
    private String topic = "";

    @Option(
            names = "--partitions",
            paramLabel = "N",
            split = ",",
            description = "Apply only to these partitions of the topic. Default: all partitions.")
    private List<Integer> partitions = new ArrayList<>();

    /** Returns what is wrong with the options; null if they are valid. */
    @Nullable
    String problem() {
        return topic.isEmpty() && !partitions.isEmpty() ? "--partitions requires --topic" : null;
    }

    GroupScope scope() {
        return GroupScope.of(topic, partitions);
    }
}
