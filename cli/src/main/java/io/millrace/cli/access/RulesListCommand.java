package io.millrace.cli.access;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access;
import io.millrace.text.RuleNames;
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
        rules.forEach(this::warnOfMistake);
        return ExitCode.OK;
    }

    /** Earlier releases accepted such rules. */
    private void warnOfMistake(Access.Rule rule) {
        String fault = RuleNames.subjectFault(rule.subject(), false);
        if (fault == null) {
            fault = RuleNames.resourceFault(rule.name(), rule.kind() == Access.Kind.TOPIC, false);
        }
        if (fault != null) {
            printError("warning: this rule may match nothing: " + RuleParameters.text(rule) + "\n  " + fault);
        }
    }
}
