package io.millrace.cli.mirror;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Mirrors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "failover",
        header = "Make mirrored topics writable when the source is lost.",
        description = {
            "Does not contact the source. Records that were not copied yet are missing, and new records skip their"
                    + " offsets. This cannot be undone. If the source is available, use 'millrace mirror promote'.",
            "When the source is back, make its topics read-only before clients reach it. 'millrace mirror describe LINK"
                    + " TOPIC' then shows exactly which offsets are missing."
        },
        footer = {"", "Examples:", "  millrace mirror failover east --all --yes"})
final class MirrorFailoverCommand extends PromotionCommand {
    @Option(
            names = {"-y", "--yes"},
            description = "Accept the loss of the records that were not copied.")
    private boolean yes;

    @Override
    protected void check() {
        super.check();
        rejectIf(!yes, "records that were not copied yet will be missing; use --yes to fail over");
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        Mirrors mirrors = client.admin().mirrors();
        Mirrors.Promotion result = isForAll ? mirrors.failOverAll(link) : mirrors.failOver(link, topics);
        if (!result.promoted().isEmpty()) {
            printError("note: records that the source received after its last response are missing too");
        }
        try {
            return report(result, MirrorReport::failover, "run the command again");
        } finally {
            if (isForAll) {
                printWarnings(result.warnings());
                printError(
                        "note: --all covers only the topics that the link has created; check whether your clients use other topics");
            }
        }
    }
}
