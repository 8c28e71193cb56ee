package io.millrace.cli.cluster;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import io.millrace.common.InitMarker;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "init",
        header = "Let empty seeds form a new cluster.",
        description = {
            "Marks the empty data directory of one seed, before or after its broker has started. Run it once, on that"
                    + " machine, as the broker's user. The cluster forms when all seeds have responded.",
            "Do not run it for a broker that replaces a lost disk, or in a script that runs at every start: seeds"
                    + " that have lost their disks could then form a second cluster."
        },
        footer = {"", "Example:", "  millrace cluster init /var/lib/millrace"})
final class ClusterInitCommand extends TerminalCommand {
    @Parameters(paramLabel = "DIR", description = "Data directory of a seed. It is created if it does not exist.")
    private Path directory = Path.of("");

    @Override
    public Integer call() {
        InitMarker marker = new InitMarker(directory.toAbsolutePath().normalize());
        rejectIf(
                marker.isDirectoryUsed(),
                marker.dataDirectory() + " already has the data of a cluster or of a standalone broker, which starts"
                        + " without this command. For a new cluster, use empty directories");
        try {
            marker.createIfUnused();
        } catch (IOException e) {
            throw new CliException(
                    ExitCode.FAILURE,
                    "cannot write to " + marker.dataDirectory() + " (" + e
                            + "). Run the command as the broker's user.");
        }
        terminal.out()
                .println("Marked " + marker.dataDirectory()
                        + ". A new cluster forms when its broker and all other seeds are running.");
        return ExitCode.OK.number();
    }
}
