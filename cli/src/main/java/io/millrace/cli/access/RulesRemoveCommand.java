package io.millrace.cli.access;

import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access.Rule;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "remove",
        header = "Remove ACL rules. Pass the same arguments as to 'allow' or 'deny'.",
        footer = {
            "",
            "Examples:",
            "  millrace rules remove billing read topic 'orders-*'",
            "  millrace rules remove --deny bob write topic payments"
        })
final class RulesRemoveCommand extends RuleChange {
    @Option(names = "--deny", description = "Remove deny rules instead of allow rules.")
    private boolean isDenied;

    @Override
    boolean isDenied() {
        return isDenied;
    }

    @Override
    void change(MillraceClient client, List<Rule> changed) {
        client.access().removeRules(changed);
    }
}
