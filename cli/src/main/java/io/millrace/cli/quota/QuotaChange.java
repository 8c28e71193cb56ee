package io.millrace.cli.quota;

import io.millrace.cli.command.ClientCommand;
import io.millrace.client.admin.Quotas;
import picocli.CommandLine.Parameters;

/** A command that changes the quotas of one namespace or user. */
abstract class QuotaChange extends ClientCommand {
    @Parameters(index = "0", paramLabel = "TYPE", description = "namespace or user.")
    Quotas.Entity entity = Quotas.Entity.NAMESPACE;

    @Parameters(index = "1", paramLabel = "NAME", description = "Namespace or user name, or '*' for the default quota.")
    String name = "";
}
