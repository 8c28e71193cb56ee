package io.millrace.cli.definitions;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.Confirmation;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.WholeInput;
import io.millrace.cli.input.InputFile;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.ImportReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "import",
        header = "Create the resources of a definitions file.",
        description = "Creates namespaces, topics, exchanges, queues and bindings, and creates or replaces policies."
                + " Users and permissions are not imported. Warns about everything that was skipped, and exits with 5 if"
                + " an item failed, or an exchange, a queue or a binding was skipped. An import is safe to repeat.",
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

    @Option(
            names = "--dry-run",
            description =
                    "Preview the import without applying it, and list what would stop a broker that starts with the file.")
    private boolean isDryRun;

    @Option(names = "--strict", description = "Change nothing and exit with 5 if any item would be skipped or fail.")
    private boolean isStrict;

    @Option(
            names = {"-y", "--yes"},
            description =
                    "Do not ask before dropping messages or merging virtual hosts. Without a terminal, an import that would do either needs this option.")
    private boolean yes;

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        String json = WholeInput.text(file, terminal);
        if (isDryRun || isStrict || !yes) {
            ImportReport preview = client.definitions().previewJson(json, scope.of(client));
            if (isDryRun) {
                warnOfStartProblems(preview);
            }
            isDryRun |= isStrict && !preview.skipped().isEmpty();
            if (isDryRun) {
                return finish(preview);
            }
            if (!yes && !isConfirmed(preview)) {
                printError("Nothing was imported.");
                return ExitCode.FAILURE;
            }
        }
        return finish(client.definitions().importJson(json, scope.of(client)));
    }

    private void warnOfStartProblems(ImportReport preview) throws IOException {
        List<String> problems = new ArrayList<>(preview.startProblems());
        if (!file.equals("-") && Files.isRegularFile(Path.of(file))) {
            try (InputFile input = InputFile.open(Path.of(file), null)) {
                if (!input.packings().isEmpty()) {
                    problems.add("The file is compressed. Decompress it.");
                }
            }
        }
        problems.forEach(problem -> warn("a broker would not start with this file: " + Legible.text(problem)));
    }

    private boolean isConfirmed(ImportReport preview) throws IOException {
        List<String> risks = ImportWarnings.risks(preview);
        risks.forEach(this::warn);
        if (risks.isEmpty()) {
            return true;
        }
        Confirmation.requireTerminal(terminal, "import the file");
        return Confirmation.isTyped(terminal, "Type yes to import the file", "yes");
    }

    private void warn(String warning) {
        terminal.err().println("warning: " + warning);
    }

    private ExitCode finish(ImportReport report) {
        if (isForScripts()) {
            printValue(report);
        } else {
            printReport(report);
        }
        ImportWarnings.all(report).forEach(this::warn);
        if (report.hasFailures()) {
            throw new CliException(
                    ExitCode.REFUSED,
                    "the import " + (isDryRun ? "would be" : "is")
                            + " incomplete; correct the items that failed, and repeat it");
        }
        if (isStrict && !report.skipped().isEmpty()) {
            throw new CliException(
                    ExitCode.REFUSED,
                    (isDryRun ? "nothing was imported" : "the import is incomplete")
                            + "; correct or remove the skipped items, or omit --strict");
        }
        String routes = ImportWarnings.skippedRoutes(report);
        if (!routes.isEmpty()) {
            throw new CliException(
                    ExitCode.REFUSED,
                    "the import " + (isDryRun ? "would skip " : "has skipped ") + routes
                            + ", so their messages may reach no queue; replace them in the file, or remove them");
        }
        return ExitCode.OK;
    }

    private void printReport(ImportReport report) {
        print((isDryRun ? "would import " : "imported ") + Figures.count(report.namespaces(), "namespace") + ", "
                + Figures.count(report.exchanges(), "exchange") + ", " + Figures.count(report.queues(), "queue")
                + " and " + Figures.count(report.bindings(), "binding") + " (" + Figures.count(report.created())
                + " new)");
        if (report.topics() + report.policies() > 0) {
            print("with " + Figures.count(report.topics(), "topic") + " and " + Figures.count(report.policies())
                    + (report.policies() == 1 ? " policy" : " policies"));
        }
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
