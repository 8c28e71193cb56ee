package io.millrace.cli.policy;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ImpactOptions;
import io.millrace.cli.output.Figures;
import io.millrace.client.MillraceClient;
import io.millrace.management.ChangeImpact;
import io.millrace.management.PolicyDefinition;
import java.io.IOException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that changes one policy, after it has shown the effect on waiting messages. */
abstract class PolicyChange extends ClientCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "Policy name.")
    protected String name = "";

    @Option(names = "--operator", description = "An operator policy, which sets upper limits for queues.")
    private boolean isOperator;

    @Mixin
    private ImpactOptions options = new ImpactOptions();

    protected final PolicyDefinition.Kind kind() {
        return isOperator ? PolicyDefinition.Kind.OPERATOR : PolicyDefinition.Kind.POLICY;
    }

    protected abstract ChangeImpact plan(MillraceClient client);

    /** Makes the change, and returns the verb that reports it. */
    protected abstract String change(MillraceClient client);

    @Override
    protected final ExitCode run(MillraceClient client) throws IOException {
        ChangeImpact impact = plan(client);
        options.review(terminal, impact, name);
        String queues = Figures.count(impact.queues(), "queue");
        print(
                options.isDryRun()
                        ? queues + " would change"
                        : change(client) + " " + kind().text() + " " + name + "; " + queues + " changed");
        return ExitCode.OK;
    }
}
