package io.millrace.cli.access;

import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access.Rule;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "deny",
        header = "Add an ACL rule that denies an operation. It overrides allow rules.",
        footer = {
            "",
            "Examples:",
            "  millrace deny billing read topic 'orders-*'",
            "  millrace deny role:ops manage cluster",
            "",
            "Use 'millrace rules list' to list the rules, and 'millrace why' to see which rule applies."
        })
public final class DenyCommand extends RuleChange {
    @Override
    boolean isDenied() {
        return true;
    }

    @Override
    void change(MillraceClient client, List<Rule> changed) {
        client.access().addRules(changed);
    }
}
