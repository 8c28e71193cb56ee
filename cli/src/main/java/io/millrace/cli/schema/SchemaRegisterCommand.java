package io.millrace.cli.schema;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.Schemas;
import java.io.IOException;
import picocli.CommandLine.Command;

@Command(
        name = "register",
        header = "Add a schema to a subject.",
        description = "The schema must be compatible with the subject. Registering it again adds no version.",
        footer = {
            "",
            "Examples:",
            "  millrace schema register orders-value order.avsc",
            "  millrace schema register orders-value order.proto --reference customer.proto=customer:1"
        })
final class SchemaRegisterCommand extends SchemaFileCommand {
    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        Schemas.Registration result = client.schemas().register(subject, read());
        if (isForScripts()) {
            printValue(result);
        } else {
            print((result.created() ? "registered" : "already registered as") + " version " + result.version() + " of "
                    + subject + ", with ID " + result.id());
        }
        return ExitCode.OK;
    }
}
