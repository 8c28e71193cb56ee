package io.millrace.cli.definitions;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.WholeInput;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.ImportReport;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "import",
        header = "Create the exchanges, queues and bindings of a definitions file.",
        description = "Virtual hosts become namespaces, and policies become arguments of the queues in the file."
                + " Users and permissions are not imported. Lists everything that was skipped, and exits with 5 if an"
                + " item failed. An import deletes nothing, and is safe to repeat.",
        footer = {
            "",
            "Examples:",
            "  millrace definitions import rabbitmq.json",
            "  millrace definitions import shop.json --namespace staging"
        })
final class DefinitionsImportCommand extends ListingCommand {
    @Parameters(paramLabel = "FILE", description = "File exported by RabbitMQ or Millrace, or - for standard input.")
    private String file = "";

    @Mixin
    private ScopeOption scope = new ScopeOption();

    @Option(names = "--dry-run", description = "Preview the import without applying it.")
    private boolean isDryRun;

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        String json = WholeInput.text(file, terminal);
        ImportReport report = isDryRun
                ? client.definitions().previewJson(json, scope.of(client))
                : client.definitions().importJson(json, scope.of(client));
        if (isForScripts()) {
            printValue(report);
        } else {
            printReport(report);
        }
        if (report.hasFailures()) {
            throw new CliException(
                    ExitCode.REFUSED,
                    "the import " + (isDryRun ? "would be" : "is")
                            + " incomplete; correct the items that failed, and repeat it");
        }
        return ExitCode.OK;
    }

    private void printReport(ImportReport report) {
        print((isDryRun ? "would import " : "imported ") + Figures.count(report.namespaces(), "namespace") + ", "
                + Figures.count(report.exchanges(), "exchange") + ", " + Figures.count(report.queues(), "queue")
                + " and " + Figures.count(report.bindings(), "binding") + " (" + Figures.count(report.created())
                + " new)");
        if (report.skipped().isEmpty()) {
            return;
        }
        Table table = new Table("RESULT", "KIND", "VHOST", "NAME", "REASON");
        for (ImportReport.Skipped item : report.skipped()) {
            table.row(
                    item.isFailure() ? "failed" : "skipped",
                    item.kind(),
                    item.vhost().isEmpty() ? "-" : item.vhost(),
                    item.name(),
                    item.reason());
        }
        print("");
        print(table);
    }
}
