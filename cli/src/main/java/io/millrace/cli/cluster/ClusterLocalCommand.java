package io.millrace.cli.cluster;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Interruption;
import io.millrace.cli.command.TerminalCommand;
import io.millrace.cli.local.LocalCluster;
import io.millrace.cli.local.OptionalListeners;
import io.millrace.cli.local.ScratchDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "local",
        header = "Run a small test cluster on this machine.",
        description = "Starts several broker processes as one cluster and prints their warnings, prefixed with"
                + " the broker ID. Set MILLRACE_LOG_LEVEL=INFO for their full logs. Press Ctrl-C to stop them."
                + " For testing only: the brokers share one machine and one disk.",
        footer = {
            "",
            "Examples:",
            "  millrace cluster local --nodes 3",
            "  millrace cluster local --nodes 3 --data ./cluster --port 9000",
            "",
            "Broker N uses consecutive ports starting at PORT + 10 * (N - 1), in this order: gRPC,"
                    + " HTTP, cluster, Raft, payload, Kafka, schema registry. Its process ID is in DIR/broker-N/pid."
        })
final class ClusterLocalCommand extends TerminalCommand {
    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Number of brokers: 1, 3 or 5. Default: ${DEFAULT-VALUE}.")
    private int nodes = 3;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "Data directory, which is kept between runs. Default: a temporary directory that is"
                    + " deleted on exit.")
    private @Nullable Path data;

    @Option(names = "--port", paramLabel = "PORT", description = "First port to use. Default: ${DEFAULT-VALUE}.")
    private int port = 7070;

    @Option(names = "--kafka", description = "Also enable the Kafka listener.")
    private boolean kafka;

    @Option(names = "--schema-registry", description = "Also enable the REST API of the schema registry.")
    private boolean schemaRegistry;

    @Override
    public Integer call() throws Exception {
        rejectIf(nodes != 1 && nodes != 3 && nodes != 5, "--nodes must be 1, 3 or 5, not " + nodes);
        rejectIf(
                port < 1 || port + nodes * LocalCluster.PORTS_PER_BROKER > 65_535,
                "--port " + port + " is out of range: all broker ports must be between 1 and 65535");
        OptionalListeners listeners = new OptionalListeners(kafka, schemaRegistry);
        LocalCluster.occupiedPort(nodes, port, listeners).ifPresent(occupied -> {
            throw new CliException(
                    ExitCode.FAILURE,
                    "port " + occupied
                            + " is in use, perhaps by a broker. Stop that program, or choose other ports with --port.");
        });
        Path home = terminal.home();
        if (home == null) {
            throw new CliException(
                    ExitCode.USAGE,
                    "this command must be started through the launcher script: ./millrace cluster local");
        }
        Path directory = data == null ? Files.createTempDirectory("millrace-cluster-") : data.toAbsolutePath();
        LocalCluster cluster = new LocalCluster(
                List.of(home.resolve("millrace").toString(), "broker"),
                directory,
                nodes,
                port,
                listeners,
                terminal.out(),
                terminal.outStyle());
        // The shutdown hook waits for all of this, including the removal of the directory.
        boolean isStopped = Interruption.during(() -> runIn(cluster, directory), cluster::stop);
        return (isStopped ? ExitCode.OK : ExitCode.FAILURE).number();
    }

    private boolean runIn(LocalCluster cluster, Path directory) throws IOException, InterruptedException {
        try {
            return cluster.run();
        } finally {
            if (data == null) {
                ScratchDirectory.delete(directory, terminal.err()::println);
            }
        }
    }
}
