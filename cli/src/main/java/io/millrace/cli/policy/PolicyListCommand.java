package io.millrace.cli.policy;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.PolicyDefinition;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List policies and operator policies.",
        footer = {"", "Examples:", "  millrace policy list", "  millrace policy list --namespace shop -o json"})
final class PolicyListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        List<PolicyDefinition> policies = client.policies().list();
        if (isForScripts()) {
            printValue(policies);
            return ExitCode.OK;
        }
        Table table = new Table("NAME", "KIND", "PATTERN", "APPLY-TO", ">PRIORITY", "DEFINITION");
        for (PolicyDefinition policy : policies) {
            table.row(
                    policy.name(),
                    Words.of(policy.kind()),
                    policy.pattern().isEmpty() ? "''" : policy.pattern(),
                    policy.applyTo(),
                    policy.priority(),
                    Words.json(policy.definition()));
        }
        print(table);
        return ExitCode.OK;
    }
}
