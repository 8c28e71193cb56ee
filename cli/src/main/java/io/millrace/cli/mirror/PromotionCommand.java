package io.millrace.cli.mirror;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Figures;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that makes mirrored topics writable. */
abstract class PromotionCommand extends ComparingCommand {
    @Parameters(index = "0", paramLabel = "LINK", description = "Link name.")
    protected String link = "";

    @Parameters(index = "1..*", paramLabel = "TOPIC", description = "Topics, by their names in this cluster.")
    protected List<String> topics = new ArrayList<>();

    @Option(names = "--all", description = "All topics of the link.")
    protected boolean isForAll;

    @Override
    protected void check() {
        rejectIf(isForAll != topics.isEmpty(), "specify either TOPIC... or --all");
    }

    /** Prints from which offsets the topics are writable, and fails if one is not. */
    protected final ExitCode report(
            Mirrors.Promotion result, Function<MirrorTopic, List<String>> lines, String advice) {
        if (isForScripts()) {
            printValue(result);
        } else {
            result.promoted().forEach(topic -> lines.apply(topic).forEach(this::print));
            printSides(result.comparisons());
        }
        if (!result.isComplete()) {
            MirrorReport.blockers(result).forEach(this::printError);
            long blocked = result.blockers().stream()
                    .map(Mirrors.Blocker::topic)
                    .distinct()
                    .count();
            throw new CliException(
                    ExitCode.UNAVAILABLE, Figures.count(blocked, "topic") + " could not be promoted; " + advice);
        }
        if (result.promoted().isEmpty()) {
            throw new CliException(ExitCode.NOT_FOUND, "link " + link + " has no topics to promote");
        }
        return ExitCode.OK;
    }
}
