package io.millrace.cli.policy;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.management.ChangeImpact;
import picocli.CommandLine.Command;

@Command(
        name = "delete",
        header = "Delete a policy.",
        description = "Its queues and exchanges get the next matching policy, whose limits may be lower.",
        footer = {"", "Examples:", "  millrace policy delete dlx --dry-run", "  millrace policy delete cap --operator"})
final class PolicyDeleteCommand extends PolicyChange {
    @Override
    protected ChangeImpact plan(MillraceClient client) {
        requireFound(client.policies().list().stream()
                .anyMatch(policy -> policy.kind() == kind() && policy.name().equals(name)));
        return client.policies().planDelete(kind(), name);
    }

    @Override
    protected String change(MillraceClient client) {
        requireFound(client.policies().delete(kind(), name));
        return "deleted";
    }

    private void requireFound(boolean isFound) {
        if (!isFound) {
            throw new CliException(
                    ExitCode.NOT_FOUND, "there is no " + kind().text() + " " + name + "; see 'millrace policy list'");
        }
    }
}
