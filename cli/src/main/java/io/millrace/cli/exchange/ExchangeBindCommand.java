package io.millrace.cli.exchange;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;

@Command(
        name = "bind",
        header = "Bind a queue or another exchange to an exchange.",
        footer = {
            "",
            "Examples:",
            "  millrace exchange bind events --queue audit --key 'order.*'",
            "  millrace exchange bind amq.match --queue eu --arguments '{\"region\": \"eu\"}'"
        })
final class ExchangeBindCommand extends BindingChange {
    @Override
    protected ExitCode run(MillraceClient client) {
        print(client.exchanges().bind(binding()) ? "created " + described() : described() + " already exists");
        return ExitCode.OK;
    }
}
