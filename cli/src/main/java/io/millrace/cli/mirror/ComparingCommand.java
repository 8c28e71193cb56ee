package io.millrace.cli.mirror;

import io.millrace.cli.command.ListingCommand;
import io.millrace.client.admin.MirrorComparison;
import io.millrace.client.admin.MirrorTopic;
import java.util.List;

/** A command that shows topics and groups at both sides of a link. */
abstract class ComparingCommand extends ListingCommand {
    protected final void printSidesOf(List<MirrorTopic> topics) {
        printSides(
                topics.stream().flatMap(topic -> topic.comparisons().stream()).toList());
    }

    protected final void printSides(List<MirrorComparison> comparisons) {
        if (!comparisons.isEmpty()) {
            print("");
            print(MirrorReport.sides(comparisons));
        }
    }

    protected final void printWarnings(List<String> warnings) {
        MirrorReport.warnings(warnings).forEach(this::printError);
    }
}
