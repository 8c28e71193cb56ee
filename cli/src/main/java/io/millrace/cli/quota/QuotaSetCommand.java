package io.millrace.cli.quota;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Quantities;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Quotas;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "set",
        header = "Set quotas for a namespace or user.",
        description = "Other quotas are kept. Requires an administrator.",
        footer = {
            "",
            "Examples:",
            "  millrace quota set namespace acme --bytes-in 10MB --partitions 200",
            "  millrace quota set user '*' --bytes-out 20MB"
        })
final class QuotaSetCommand extends QuotaChange {
    @Option(
            names = "--bytes-in",
            paramLabel = "SIZE",
            converter = Quantities.Bytes.class,
            description = "Bytes per second that clients may write. Faster clients are throttled.")
    private @Nullable Long bytesIn;

    @Option(
            names = "--bytes-out",
            paramLabel = "SIZE",
            converter = Quantities.Bytes.class,
            description = "Bytes per second that clients may read. Faster clients are throttled.")
    private @Nullable Long bytesOut;

    @Option(
            names = "--stored-bytes",
            paramLabel = "SIZE",
            converter = Quantities.Bytes.class,
            description = "Size of one replica of a namespace's topics at which writes are refused.")
    private @Nullable Long storedBytes;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            description = "Maximum number of partitions in a namespace. An AMQP queue has one.")
    private @Nullable Long partitions;

    private final Map<Quotas.Kind, Long> limits = new EnumMap<>(Quotas.Kind.class);

    @Override
    protected void check() {
        add(Quotas.Kind.BYTES_IN, bytesIn, 1);
        add(Quotas.Kind.BYTES_OUT, bytesOut, 1);
        add(Quotas.Kind.STORED_BYTES, storedBytes, 0);
        add(Quotas.Kind.PARTITIONS, partitions, 0);
        rejectIf(limits.isEmpty(), "specify --bytes-in, --bytes-out, --stored-bytes or --partitions");
        rejectIf(
                entity == Quotas.Entity.USER && (storedBytes != null || partitions != null),
                "--stored-bytes and --partitions apply only to namespaces");
    }

    private void add(Quotas.Kind kind, @Nullable Long limit, long least) {
        if (limit == null) {
            return;
        }
        rejectIf(
                limit < least,
                "--" + kind + " must be at least " + least + "; to remove the limit, use 'millrace quota unset'");
        limits.put(kind, limit);
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        client.admin().quotas().set(entity, name, limits);
        limits.forEach((kind, limit) ->
                print("set " + kind + " of " + entity + " " + name + " to " + QuotaListCommand.amount(kind, limit)));
        return ExitCode.OK;
    }
}
