package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access.Rule;
import java.util.List;
import picocli.CommandLine.Mixin;

/** A command that adds or removes rules, and prints them. */
abstract class RuleChange extends ClientCommand {
    @Mixin
    private RuleParameters parameters = new RuleParameters();

    private List<Rule> rules = List.of();

    abstract boolean isDenied();

    abstract void change(MillraceClient client, List<Rule> changed);

    /** Returns the rules to change, out of those that the parameters stand for. */
    List<Rule> select(MillraceClient client, List<Rule> named) {
        return named;
    }

    @Override
    protected final void check() {
        try {
            rules = parameters.rules(isDenied());
        } catch (IllegalArgumentException e) {
            throw usage(String.valueOf(e.getMessage()));
        }
    }

    @Override
    protected final ExitCode run(MillraceClient client) {
        List<Rule> changed = select(client, rules);
        change(client, changed);
        changed.forEach(rule -> print(RuleParameters.text(rule)));
        return ExitCode.OK;
    }
}
