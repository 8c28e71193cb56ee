package io.millrace.cli.exchange;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.DryRunOption;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "unbind",
        header = "Delete a binding.",
        description = "The key and the arguments must be those of the binding.",
        footer = {"", "Example:", "  millrace exchange unbind events --queue audit --key 'order.*'"})
final class ExchangeUnbindCommand extends BindingChange {
    @Mixin
    private DryRunOption preview = new DryRunOption();

    @Override
    protected ExitCode run(MillraceClient client) {
        preview.show(terminal, () -> client.exchanges().planUnbind(binding()));
        if (preview.isDryRun()) {
            return ExitCode.OK;
        }
        if (!client.exchanges().unbind(binding())) {
            throw new CliException(
                    ExitCode.NOT_FOUND,
                    "there is no " + described()
                            + " with this key and these arguments; see 'millrace exchange bindings'");
        }
        print("deleted " + described());
        return ExitCode.OK;
    }
}
