package io.millrace.cli.group;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.WholeInput;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.ResetPosition;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "import",
        header = "Import a group's committed offsets from a file.",
        description = "Sets the offsets that 'millrace group export' wrote, in the same or another cluster."
                + " Creates the group if it does not exist. An offset that is outside its partition's log is not"
                + " imported, and the exit code is 1.",
        footer = {
            "",
            "Examples:",
            "  millrace group import billing.json --dry-run",
            "  millrace group export billing | millrace group import - --group billing-test"
        })
final class GroupImportCommand extends ListingCommand {
    @Parameters(paramLabel = "FILE", description = "File written by 'millrace group export', or - for standard input.")
    private String file = "";

    @Option(
            names = {"-g", "--group"},
            paramLabel = "NAME",
            description = "Group to import into. Default: the group named in the file.")
    private @Nullable String group;

    @Option(names = "--dry-run", description = "Show the result without changing anything.")
    private boolean dryRun;

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        SavedPositions saved = read();
        PositionImport work = new PositionImport(client, group == null ? saved.group() : group);
        List<ResetPosition> plan = work.plan(saved.positions());
        List<ResetPosition> positions = dryRun ? plan : work.carryOut(plan);
        if (isForScripts()) {
            printValue(positions);
        } else {
            Table table = new Table("PARTITION", ">BEFORE", dryRun ? ">PLANNED" : ">NOW", "NOTE");
            for (ResetPosition one : positions) {
                table.row(one.topicPartition(), shown(one.before()), shown(one.after()), one.problem());
            }
            print(table);
        }
        return positions.stream().allMatch(one -> one.problem().isEmpty()) ? ExitCode.OK : ExitCode.FAILURE;
    }

    private SavedPositions read() throws IOException {
        return SavedPositions.read(file.equals("-") ? "the standard input" : file, WholeInput.text(file, terminal));
    }

    private static String shown(long offset) {
        return offset < 0 ? "-" : Figures.count(offset);
    }
}
