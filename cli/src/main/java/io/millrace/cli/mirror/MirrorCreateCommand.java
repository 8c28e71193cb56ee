package io.millrace.cli.mirror;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Legible;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.LinkDescription;
import io.millrace.client.admin.Mirrors;
import io.millrace.client.admin.NewLink;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        header = "Start copying topics and group offsets from a source.",
        description = "Every broker reads the source's address and credentials from the Kafka client configuration"
                + " SOURCE.properties, in the directory of its setting mirror.sources. The topics are created in the"
                + " namespace of this command. Matching topics that appear later are copied too.",
        footer = {
            "",
            "Examples:",
            "  millrace mirror create old --source kafka-prod --topics 'orders-*' --dry-run",
            "  millrace mirror create old --source kafka-prod --topics '*' --groups '*'",
            "  millrace mirror create west --source west --topics orders --prefix west."
        })
final class MirrorCreateCommand extends ComparingCommand {
    @Parameters(index = "0", paramLabel = "LINK", description = "Link name.")
    private String link = "";

    @Option(
            names = "--source",
            required = true,
            paramLabel = "SOURCE",
            description = "Name of the source's file on the brokers, without .properties.")
    private String source = "";

    @Option(
            names = "--topics",
            required = true,
            split = ",",
            paramLabel = "PATTERN",
            description = "Topics to copy. * matches any characters.")
    private List<String> topics = new ArrayList<>();

    @Option(
            names = "--groups",
            split = ",",
            paramLabel = "PATTERN",
            description = "Groups whose offsets are copied. Default: none.")
    private List<String> groups = new ArrayList<>();

    @Option(names = "--prefix", paramLabel = "TEXT", description = "Put this before the name of each mirrored topic.")
    private String prefix = "";

    @Option(
            names = "--dry-run",
            description = "List the matching topics and groups, try to read each partition, and print the commands that"
                    + " recreate the source's ACLs. Change nothing.")
    private boolean isDryRun;

    @Override
    protected ExitCode run(MillraceClient client) {
        Mirrors mirrors = client.admin().mirrors();
        NewLink wanted = new NewLink(link, source, topics, groups, prefix);
        LinkDescription result = isDryRun ? mirrors.plan(wanted) : mirrors.create(wanted);
        if (isForScripts()) {
            printValue(result);
            return ExitCode.OK;
        }
        if (result.topics().isEmpty()) {
            printError("no topic of the source matches yet");
        } else {
            print(MirrorReport.plan(result.topics()));
            result.topics().forEach(topic -> MirrorReport.skippedSettings(topic).forEach(this::print));
            printSidesOf(result.topics());
        }
        if (!result.aclCommands().isEmpty()) {
            print("");
            print("# These commands recreate the source's ACLs. The link copies no users and no ACLs.");
            result.aclCommands().forEach(command -> print(Legible.text(command)));
            print("");
        }
        printWarnings(result.warnings());
        print(
                isDryRun
                        ? "dry run: nothing was changed"
                        : "created link " + link + "; see 'millrace mirror describe " + link + "'");
        return ExitCode.OK;
    }
}
