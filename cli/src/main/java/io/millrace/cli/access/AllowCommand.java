package io.millrace.cli.access;

import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access.Rule;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "allow",
        header = "Add an ACL rule that allows an operation.",
        footer = {
            "",
            "Examples:",
            "  millrace allow billing read topic 'orders-*'",
            "  millrace allow billing write queue invoices --namespace acme",
            "  millrace allow ci manage namespace acme",
            "  millrace allow role:ops manage cluster",
            "",
            "Use 'millrace rules list' to list the rules, and 'millrace why' to see which rule applies."
        })
public final class AllowCommand extends RuleChange {
    @Override
    boolean isDenied() {
        return false;
    }

    @Override
    void change(MillraceClient client, List<Rule> changed) {
        client.access().addRules(changed);
    }
}
