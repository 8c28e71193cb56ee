package io.millrace.cli.topic;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.Admin.TopicSize;
import io.millrace.client.MillraceClient;
import io.millrace.client.TopicDescription;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List topics.",
        footer = {"", "Examples:", "  millrace topic list", "  millrace topic list -o json | jq -r '.[].name'"})
final class TopicListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        List<TopicDescription> topics = client.admin().listTopics();
        if (isForScripts()) {
            printValue(topics);
            return ExitCode.OK;
        }
        if (topics.isEmpty()) {
            printError("No topics found. Create one with 'millrace topic create NAME'.");
            return ExitCode.OK;
        }
        Table table = new Table("TOPIC", ">PARTITIONS", ">REPLICATION", "PLACEMENT", ">RECORDS", ">SIZE", "SETTINGS");
        Map<String, TopicSize> sizes = client.admin().topicSizes();
        for (TopicDescription topic : topics) {
            TopicSize size = sizes.get(topic.name());
            table.row(
                    topic.name(),
                    topic.partitions().size(),
                    topic.replication(),
                    Words.of(topic.placement()),
                    size == null ? "-" : Figures.count(size.records()),
                    size == null ? "-" : Figures.bytes(size.bytes()),
                    Words.of(topic.config()));
        }
        print(table);
        return ExitCode.OK;
    }
}
