package io.millrace.cli.access;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "why",
        header = "Show whether a user has a permission, and which ACL rule applies.",
        footer = {"", "Examples:", "  millrace why billing write topic orders-eu", "  millrace why ann alter cluster"})
public final class WhyCommand extends ListingCommand {
    @Parameters(index = "0", paramLabel = "USER", description = "User name.")
    private String user = "";

    @Parameters(
            index = "1",
            paramLabel = "ACTION",
            description = "Operation, such as read, write, create, delete, alter or describe.")
    private String action = "";

    @Parameters(
            index = "2",
            paramLabel = "KIND",
            description = "Resource type: topic, group, queue, transaction, namespace or cluster.")
    private Access.Kind kind = Access.Kind.TOPIC;

    @Parameters(
            index = "3",
            arity = "0..1",
            paramLabel = "NAME",
            description = "Resource name. Omit it for the cluster.")
    private @Nullable String name;

    private Access.Operation operation = Access.Operation.READ;

    @Override
    protected void check() {
        try {
            operation = RuleParameters.operation(action);
        } catch (IllegalArgumentException e) {
            throw usage(String.valueOf(e.getMessage()));
        }
        rejectIf(
                operation == Access.Operation.ALL || (kind == Access.Kind.CLUSTER) != (name == null),
                "specify a single operation and one resource name (no name for the cluster)");
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        Access.Decision decision = client.access().explain(user, operation, kind, name == null ? "" : name);
        if (isForScripts()) {
            printValue(decision);
        } else if (decision.isAdministrator()) {
            print("allowed: " + user + " is an administrator");
        } else if (decision.rule() == null) {
            print("refused: no rule allows it");
        } else {
            print((decision.isAllowed() ? "allowed by: " : "refused by: ") + RuleParameters.text(decision.rule()));
        }
        return decision.isAllowed() ? ExitCode.OK : ExitCode.REFUSED;
    }
}
