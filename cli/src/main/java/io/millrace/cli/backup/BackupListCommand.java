package io.millrace.cli.backup;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Backups;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "list",
        header = "List the repositories in the object store, or the restore points of one.",
        description = "Each cluster writes to its own repository. Requires an administrator.",
        footer = {
            "",
            "Examples:",
            "  millrace backup list",
            "  millrace backup list 0b5c3e1a-7d42-4f0e-9a61-2c8d5e7f9b30"
        })
final class BackupListCommand extends ListingCommand {
    @Parameters(arity = "0..1", paramLabel = "REPOSITORY", description = "List the restore points of this repository.")
    private @Nullable String repository;

    @Override
    protected ExitCode run(MillraceClient client) {
        Backups backups = client.admin().backups();
        if (repository == null) {
            printRepositories(backups.repositories());
        } else {
            printPoints(backups.restorePoints(repository));
        }
        return ExitCode.OK;
    }

    private void printRepositories(List<Backups.Repository> repositories) {
        if (isForScripts()) {
            printValue(repositories);
            return;
        }
        Table table = new Table("REPOSITORY", "CLUSTER", ">RESTORE POINTS", "OLDEST", "NEWEST");
        repositories.forEach(one -> table.row(
                one.id(),
                one.current() ? "this cluster" : one.cluster(),
                Figures.count(one.restorePoints()),
                time(one.oldest()),
                time(one.newest())));
        print(table);
        repositories.stream()
                .filter(one -> !one.error().isEmpty())
                .forEach(one -> printError("cannot read repository " + one.id() + ": " + one.error()));
    }

    private static String time(Backups.@Nullable RestorePoint point) {
        return point == null ? "-" : point.time().toString();
    }

    private void printPoints(List<Backups.RestorePoint> points) {
        if (isForScripts()) {
            printValue(points);
            return;
        }
        Table table = new Table(">RESTORE POINT", "TIME");
        points.forEach(point -> table.row(point.number(), time(point)));
        print(table);
    }
}
