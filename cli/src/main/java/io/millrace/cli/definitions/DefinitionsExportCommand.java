package io.millrace.cli.definitions;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Legible;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "export",
        header = "Print exchanges, queues and bindings as JSON.",
        description = "Omits users, exclusive queues, native work queues, and everything that you may not describe.",
        footer = {
            "",
            "Examples:",
            "  millrace definitions export > all.json",
            "  millrace definitions export --namespace shop > shop.json"
        })
final class DefinitionsExportCommand extends ClientCommand {
    @Mixin
    private ScopeOption scope = new ScopeOption();

    @Override
    protected ExitCode run(MillraceClient client) {
        String json = client.definitions().exportJson(scope.of(client));
        print(terminal.outIsTerminal() ? Legible.lines(json) : json);
        return ExitCode.OK;
    }
}
