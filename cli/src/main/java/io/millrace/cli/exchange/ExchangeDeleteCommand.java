package io.millrace.cli.exchange;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.DryRunOption;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        header = "Delete an exchange and its bindings.",
        footer = {"", "Example:", "  millrace exchange delete events --if-unused"})
final class ExchangeDeleteCommand extends ClientCommand {
    @Parameters(paramLabel = "EXCHANGE", description = "Exchange name.")
    private String name = "";

    @Option(names = "--if-unused", description = "Fail if a queue or another exchange is bound to it.")
    private boolean ifUnused;

    @Mixin
    private DryRunOption preview = new DryRunOption();

    @Override
    protected ExitCode run(MillraceClient client) {
        preview.show(terminal, () -> client.exchanges().planDelete(name, ifUnused));
        if (preview.isDryRun()) {
            return ExitCode.OK;
        }
        client.exchanges().delete(name, ifUnused);
        print("deleted exchange " + name);
        return ExitCode.OK;
    }
}
