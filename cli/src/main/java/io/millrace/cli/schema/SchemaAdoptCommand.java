package io.millrace.cli.schema;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Legible;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.Schemas;
import io.millrace.error.ErrorCode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "adopt",
        header = "Take over the topic _schemas from another registry.",
        description =
                "IDs and versions stay the same. Stop the other registry first, because it can no longer write to the topic afterwards. Unreadable and unsupported records are listed.",
        footer = {"", "Examples:", "  millrace schema adopt --dry-run", "  millrace schema adopt"})
final class SchemaAdoptCommand extends ListingCommand {
    @Option(names = "--dry-run", description = "Report the content of the topic, and change nothing.")
    private boolean dryRun;

    @Override
    protected ExitCode run(MillraceClient client) {
        Schemas.Adoption result = adopt(client);
        if (isForScripts()) {
            printValue(result);
            return ExitCode.OK;
        }
        String verb = dryRun ? "would adopt " : "adopted ";
        print((result.alreadyOwned() ? "Millrace already owns " : verb) + Figures.count(result.subjects(), "subject")
                + " with " + Figures.count(result.versions(), "version"));
        if (result.problemCount() > 0) {
            print("found " + Figures.count(result.problemCount(), "unreadable or unsupported record")
                    + (result.problemCount() > result.problems().size() ? ", including:" : ":"));
            result.problems().forEach(problem -> print("  " + Legible.text(problem)));
        }
        return ExitCode.OK;
    }

    private Schemas.Adoption adopt(MillraceClient client) {
        try {
            return client.schemas().adopt(dryRun);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.UNKNOWN_TOPIC) {
                throw e;
            }
            throw new CliException(
                    ExitCode.NOT_FOUND,
                    "there is no topic _schemas to adopt; mirror it from the other registry's cluster first",
                    e);
        }
    }
}
