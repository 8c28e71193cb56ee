package io.millrace.cli.schema;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.Schemas;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List subjects with their latest versions.",
        footer = {"", "Examples:", "  millrace schema list", "  millrace schema list -o json"})
final class SchemaListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        List<Schemas.Subject> subjects = client.schemas().list();
        if (isForScripts()) {
            printValue(subjects);
            return ExitCode.OK;
        }
        Table table = new Table("SUBJECT", "TYPE", ">VERSION", ">ID", "COMPATIBILITY");
        for (Schemas.Subject each : subjects) {
            table.row(
                    each.subject(),
                    each.type().name(),
                    String.valueOf(each.version()),
                    String.valueOf(each.id()),
                    each.compatibility());
        }
        print(table);
        return ExitCode.OK;
    }
}
