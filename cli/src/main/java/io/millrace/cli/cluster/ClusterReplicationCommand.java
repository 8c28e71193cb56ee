package io.millrace.cli.cluster;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Figures;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.ClusterDescription;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code cluster replication}. */
@Command(
        name = "replication",
        header = "Set the number of replicas of all data.",
        description = "Three replicas tolerate the loss of one broker, and five the loss of two. The cluster needs at"
                + " least as many active brokers as replicas, and stays available during the change.",
        footer = {"", "Examples:", "  millrace cluster replication 5 --wait"})
final class ClusterReplicationCommand extends ClusterChange {
    @Parameters(paramLabel = "REPLICAS", converter = Replicas.class, description = "3 or 5.")
    private int replication;

    static final class Replicas implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            if (!text.equals("3") && !text.equals("5")) {
                throw new TypeConversionException("expected 3 or 5, but found '" + text + "'");
            }
            return Integer.valueOf(text);
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) throws InterruptedException {
        return follow(
                client,
                "setting the replication to " + replication,
                client.admin().setReplication(replication));
    }

    @Override
    protected Optional<String> unreached(ClusterDescription cluster) {
        return cluster.shards().stream()
                .filter(shard -> shard.replicas().size() != replication)
                .findFirst()
                .map(shard -> "shard " + shard.id() + " is assigned to "
                        + Figures.count(shard.replicas().size(), "broker") + " instead of " + replication);
    }
}
