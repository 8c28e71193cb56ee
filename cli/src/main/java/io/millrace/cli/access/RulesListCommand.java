package io.millrace.cli.access;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.client.Access;
import io.millrace.client.MillraceClient;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List all ACL rules, in the syntax of 'allow' and 'deny'.",
        footer = {"", "Examples:", "  millrace rules list", "  millrace rules list -o json"})
final class RulesListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        List<Access.Rule> rules = client.access().rules();
        if (isForScripts()) {
            printValue(rules);
        } else {
            rules.forEach(rule -> print(RuleParameters.text(rule)));
        }
        return ExitCode.OK;
    }
}
