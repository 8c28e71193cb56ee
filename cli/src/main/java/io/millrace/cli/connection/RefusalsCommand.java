package io.millrace.cli.connection;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.ClientRefusal;
import java.time.Instant;
import picocli.CommandLine.Command;

@Command(
        name = "refusals",
        header = "List recently refused connections, logins and requests.",
        description =
                "Listing other users' refusals requires the monitor permission. Exits with 4 if a broker does not respond.",
        footer = {"", "Example:", "  millrace client refusals"})
final class RefusalsCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        ClientRefusal.Listing listing = client.clientConnections().refusals();
        if (isForScripts()) {
            printValue(listing.refusals());
        } else {
            Table table = new Table("LAST", ">COUNT", ">BROKER", "PROTOCOL", "HOST", "USER", "NAME", "REASON");
            for (ClientRefusal one : listing.refusals()) {
                table.row(
                        Instant.ofEpochMilli(one.lastMillis()),
                        Figures.count(one.count()),
                        one.broker(),
                        Words.orDash(one.protocol()),
                        one.host(),
                        Words.orDash(one.user()),
                        Words.orDash(one.clientName()),
                        one.reason());
            }
            print(table);
        }
        return requireComplete(listing.missingBrokers());
    }
}
