package io.millrace.cli.schema;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.Confirmation;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        header = "Delete a subject, or one of its versions.",
        description = "Existing records remain readable, unless you repeat the command with --permanent.",
        footer = {
            "",
            "Examples:",
            "  millrace schema delete orders-value --version 1",
            "  millrace schema delete orders-value --yes"
        })
final class SchemaDeleteCommand extends ClientCommand {
    @Parameters(paramLabel = "SUBJECT", description = "Subject name.")
    private String subject = "";

    @Option(names = "--version", paramLabel = "N", description = "Version to delete. Default: all versions.")
    private @Nullable Integer version;

    @Option(
            names = "--permanent",
            description = "Remove schemas that are already deleted. Their records can then no longer be decoded.")
    private boolean permanent;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not prompt for confirmation. Required if there is no terminal.")
    private boolean yes;

    @Override
    protected void check() {
        rejectIf(version != null && version < 1, "--version must be 1 or more, not " + version);
        if (!yes) {
            Confirmation.requireTerminal(terminal, "delete " + target());
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        if (!yes && !Confirmation.isTyped(terminal, "Type the subject name to delete " + target(), subject)) {
            printError("Nothing was deleted.");
            return ExitCode.FAILURE;
        }
        if (version == null) {
            client.schemas().deleteSubject(subject, permanent);
        } else {
            client.schemas().deleteVersion(subject, version, permanent);
        }
        print("deleted " + target());
        return ExitCode.OK;
    }

    private String target() {
        return (version == null ? "all versions" : "version " + version) + " of " + subject
                + (permanent ? " permanently" : "");
    }
}
