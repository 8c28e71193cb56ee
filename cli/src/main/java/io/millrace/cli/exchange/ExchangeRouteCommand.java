package io.millrace.cli.exchange;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.BindingDefinition;
import io.millrace.management.RouteReport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "route",
        header = "Show which queues a message would reach, and why.",
        description = "Publishes nothing. Exits with 5 if the message would reach no queue.",
        footer = {
            "",
            "Examples:",
            "  millrace exchange route events --key order.paid",
            "  millrace exchange route scans --properties '{\"headers\": {\"format\": \"pdf\"}}'"
        })
final class ExchangeRouteCommand extends ListingCommand {
    @Mixin
    private MessageOptions message = new MessageOptions();

    @Override
    protected void check() {
        rejectIf(!message.problem().isEmpty(), message.problem());
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        RouteReport report = client.exchanges().testRoute(message.exchange, message.key, message.properties.fields());
        if (isForScripts()) {
            printValue(report);
        } else {
            String queues =
                    report.queues().isEmpty() ? "queues that you may not see" : String.join(", ", report.queues());
            print("routed to " + (report.isRouted() ? Legible.text(queues) : "no queue"));
            report.steps().forEach(this::printStep);
        }
        return report.isRouted() ? ExitCode.OK : ExitCode.REFUSED;
    }

    private void printStep(RouteReport.Step step) {
        print("");
        print(Legible.text(Words.exchange(step.exchange()) + ": " + step.explanation()));
        if (step.bindings().isEmpty()) {
            return;
        }
        Table table = new Table("DESTINATION", "KIND", "KEY", "RESULT");
        for (RouteReport.Candidate one : step.bindings()) {
            BindingDefinition binding = one.binding();
            table.row(
                    binding.destination(),
                    binding.isToQueue() ? "queue" : "exchange",
                    binding.routingKey(),
                    one.mismatch().isEmpty() ? "matches" : one.mismatch());
        }
        print(table);
    }
}
