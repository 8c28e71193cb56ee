package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access;
import io.millrace.common.TextFiles;
import io.millrace.text.UndecodableTextException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "test",
        header = "Test the ACL rules against a file of expected results.",
        description = {
            "Each line of the file has the form 'allowed|refused USER ACTION KIND [NAME]'. Empty"
                    + " lines and lines that start with # are ignored.",
            "Exits with 1 if any expectation is not met, so you can use the command in CI."
        },
        footer = {
            "",
            "Examples:",
            "  millrace rules test access.txt",
            "",
            "  allowed billing read topic orders-eu",
            "  refused billing write topic orders-eu",
            "  refused billing alter cluster"
        })
final class RulesTestCommand extends ClientCommand {
    private static final String ALLOWED = "allowed";
    private static final String REFUSED = "refused";

    @Parameters(paramLabel = "FILE", description = "File with the expected results.")
    private Path file = Path.of("");

    private final List<Expectation> expectations = new ArrayList<>();

    private record Expectation(
            String text, boolean isAllowed, String user, Access.Operation operation, Access.Kind kind, String name) {}

    @Override
    protected void check() {
        List<String> lines;
        try {
            lines = TextFiles.read(file).lines().toList();
        } catch (UndecodableTextException e) {
            throw usage(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw usage("cannot read " + file + ": " + e);
        }
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).strip();
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            try {
                expectations.add(parse(line));
            } catch (IllegalArgumentException e) {
                throw usage(file + ", line " + (i + 1) + ": " + e.getMessage());
            }
        }
        rejectIf(expectations.isEmpty(), file + " contains no expectations");
    }

    private static Expectation parse(String line) {
        String[] words = line.split("\\s+", 5); // the name is the rest of the line
        if (words.length < 4 || !(words[0].equals(ALLOWED) || words[0].equals(REFUSED))) {
            throw new IllegalArgumentException(
                    "invalid line '" + line + "': expected 'allowed|refused USER ACTION KIND [NAME]'");
        }
        Access.Operation operation = RuleParameters.operation(words[2]);
        Access.Kind kind;
        try {
            kind = Access.Kind.valueOf(words[3].toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "unknown resource type '" + words[3]
                            + "': expected topic, group, queue, transaction, namespace or cluster",
                    e);
        }
        if (operation == Access.Operation.ALL || (kind == Access.Kind.CLUSTER) != (words.length == 4)) {
            throw new IllegalArgumentException(
                    "specify a single operation and one resource name (no name for the cluster)");
        }
        return new Expectation(
                line, words[0].equals(ALLOWED), words[1], operation, kind, words.length == 4 ? "" : words[4]);
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        int failed = 0;
        for (Expectation each : expectations) {
            Access.Decision decision = client.access().explain(each.user(), each.operation(), each.kind(), each.name());
            if (decision.isAllowed() != each.isAllowed()) {
                failed++;
                Access.Rule rule = decision.rule();
                terminal.out()
                        .println("failed: " + each.text() + "  ("
                                + (rule != null
                                        ? RuleParameters.text(rule)
                                        : decision.isAdministrator()
                                                ? "the user is an administrator"
                                                : "no rule allows it")
                                + ")");
            }
        }
        terminal.out().println(expectations.size() - failed + " of " + expectations.size() + " expectations met");
        return failed == 0 ? ExitCode.OK : ExitCode.FAILURE;
    }
}
