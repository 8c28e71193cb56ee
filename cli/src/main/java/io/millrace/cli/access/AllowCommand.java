package io.millrace.cli.access;

import io.millrace.client.Access.Rule;
import io.millrace.client.MillraceClient;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "allow",
        header = "Allow a user to do something.",
        footer = {
            "",
            "Examples:",
            "  millrace allow billing read topic 'orders-*'",
            "  millrace allow billing write queue invoices --namespace acme",
            "  millrace allow ci manage namespace acme",
            "  millrace allow role:ops manage cluster",
            "",
            "'millrace rules list' shows the rules, 'millrace why' the one that decides."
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
