package io.millrace.cli.quota;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Quotas;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List quotas with their current use.",
        description = "THROTTLED is the recent percentage of time that clients were throttled. Without the"
                + " monitor permission, only the quotas of your user and namespaces are listed.",
        footer = {"", "Examples:", "  millrace quota list", "  millrace quota list -o json"})
final class QuotaListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        List<Quotas.Status> quotas = client.admin().quotas().list();
        if (isForScripts()) {
            printValue(quotas);
            return ExitCode.OK;
        }
        Table table = new Table("FOR", "QUOTA", ">LIMIT", ">USED", ">THROTTLED");
        quotas.forEach(one -> table.row(
                one.entity() + " " + one.name(),
                one.kind() + (one.inherited() ? " (default)" : ""),
                amount(one.kind(), one.limit()),
                one.used().isPresent() ? amount(one.kind(), one.used().getAsLong()) : "-",
                one.throttled() > 0 ? Math.round(100 * one.throttled()) + " %" : "-"));
        print(table);
        return ExitCode.OK;
    }

    static String amount(Quotas.Kind kind, long value) {
        return switch (kind) {
            case BYTES_IN, BYTES_OUT -> Figures.bytes(value) + "/s";
            case STORED_BYTES -> Figures.bytes(value);
            case PARTITIONS -> Figures.count(value);
        };
    }
}
