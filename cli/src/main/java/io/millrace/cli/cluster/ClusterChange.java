package io.millrace.cli.cluster;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Quantities;
import io.millrace.client.ClusterDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.RetriableException;
import io.millrace.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Option;

/** A command that changes which brokers have replicas, and shows the moves that result. */
abstract class ClusterChange extends ClientCommand {
    private static final long LOOK_MILLIS = 1_000;

    @Option(names = "--wait", description = "Show progress and wait until all replicas have been moved.")
    private boolean isWaiting;

    @Option(
            names = "--wait-timeout",
            paramLabel = "SECONDS",
            converter = Quantities.Seconds.class,
            defaultValue = "3600",
            description = "Maximum time to wait with --wait. The moves continue after a timeout. Default:"
                    + " ${DEFAULT-VALUE}.")
    private Duration patience = Duration.ofHours(1);

    /** Prints the planned moves, and waits for them if {@code --wait} is set. */
    protected final ExitCode follow(MillraceClient client, String what, List<ClusterDescription.Move> moves)
            throws InterruptedException {
        print(what + (moves.isEmpty() ? ": no shards to move" : ": " + moves.size() + " shards to move"));
        moves.forEach(
                move -> print("  shard " + move.shard() + ": broker " + list(move.from()) + " -> " + list(move.to())));
        return isWaiting ? await(client) : ExitCode.OK;
    }

    /** Returns the progress of what {@code --wait} waits for besides replicas; nothing if it is done. */
    protected Optional<String> furtherWork(MillraceClient client) {
        return Optional.empty();
    }

    private static String list(List<Integer> brokers) {
        return brokers.isEmpty()
                ? "-"
                : String.join(", ", brokers.stream().map(String::valueOf).toList());
    }

    private ExitCode await(MillraceClient client) throws InterruptedException {
        long start = terminal.nanos().getAsLong();
        String said = "";
        while (true) {
            String state;
            try {
                Optional<String> further = furtherWork(client); // first, because its last step may move replicas
                ClusterDescription cluster = client.admin().describeCluster();
                if (cluster.moves().isEmpty() && isWhole(cluster) && further.isEmpty()) {
                    print("done");
                    return ExitCode.OK;
                }
                state = cluster.moves().isEmpty()
                        ? further.orElse("")
                        : String.join(
                                "; ",
                                cluster.moves().stream()
                                        .map(move -> "shard " + move.shard() + ": " + move.state())
                                        .toList());
            } catch (RetriableException e) {
                state = String.valueOf(e.getMessage());
            }
            if (!state.isEmpty() && !state.equals(said)) {
                printError(state);
                said = state;
            }
            if (terminal.nanos().getAsLong() - start > TimeUnit.MILLISECONDS.toNanos(patience.toMillis())) {
                printError("timed out after " + Durations.format(patience) + "; the moves continue in the background");
                return ExitCode.UNAVAILABLE;
            }
            var unused = new CountDownLatch(1).await(LOOK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Returns whether the leader of each shard has responded. No other broker can report that a shard's replicas are not
     * in place yet.
     */
    static boolean isWhole(ClusterDescription cluster) {
        return cluster.shards().stream()
                .allMatch(shard -> cluster.brokers().stream()
                        .anyMatch(broker -> broker.id() == shard.leader() && broker.reachable()));
    }
}
