package io.millrace.cli.access;

import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access.Operation;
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

    /** Both read and write include describe_configs, which stays while the other one is allowed. */
    @Override
    List<Rule> select(MillraceClient client, List<Rule> named) {
        if (named.size() == 1) {
            return named;
        }
        Rule rule = named.get(0);
        Operation other = rule.operation() == Operation.READ ? Operation.WRITE : Operation.READ;
        Rule sibling =
                new Rule(false, rule.subject(), rule.address(), rule.kind(), rule.name(), rule.isPrefix(), other);
        return client.access().rules().contains(sibling) ? List.of(rule) : named;
    }

    @Override
    void change(MillraceClient client, List<Rule> changed) {
        client.access().removeRules(changed);
    }
}
