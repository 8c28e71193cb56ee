package io.millrace.cli.access;

import io.millrace.client.admin.Access;
import io.millrace.client.admin.Access.Kind;
import io.millrace.client.admin.Access.Operation;
import io.millrace.client.admin.Access.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The parameters that describe rules: {@code billing read topic orders-*}. The words read, write and manage stand for
 * several operations.
 */
final class RuleParameters {
    private static final Pattern NEEDS_QUOTES = Pattern.compile("[^\\p{L}\\p{N}._@+=:/*-]");

    @Parameters(
            index = "0",
            paramLabel = "USER",
            description = "A user name, role:NAME, or * for all users. Use user:NAME if the name contains a colon.")
    private String subject = "";

    @Parameters(
            index = "1",
            paramLabel = "ACTION",
            description = "read, write, manage (all operations), or a single operation: create, delete, alter,"
                    + " describe, describe_configs, alter_configs or monitor.")
    private String action = "";

    @Parameters(
            index = "2",
            paramLabel = "KIND",
            description = "Resource type: topic, group, queue, transaction, namespace or cluster.")
    private Kind kind = Kind.TOPIC;

    @Parameters(
            index = "3",
            arity = "0..1",
            paramLabel = "NAME",
            description = "Resource name, a prefix (orders-*), or * for all. Omit it for the cluster.")
    private @Nullable String name;

    @Option(
            names = "--from",
            paramLabel = "ADDRESS",
            description = "Apply the rule only to clients with this IP address.")
    private String address = "";

    @Option(names = "--exact", description = "Treat NAME as a literal name even if it ends with *.")
    private boolean isExact;

    /** Returns the rules, or throws {@link IllegalArgumentException} with what is wrong. */
    List<Rule> rules(boolean isDenied) {
        if (kind == Kind.CLUSTER ? name != null : name == null || name.isEmpty()) {
            throw new IllegalArgumentException(
                    kind == Kind.CLUSTER
                            ? "NAME must be omitted for the resource type cluster"
                            : "missing resource name: specify a name or *");
        }
        String text = name == null ? "" : name;
        boolean isPrefix = text.endsWith("*") && !isExact;
        List<Rule> rules = new ArrayList<>();
        for (Operation operation : operations(isDenied)) {
            rules.add(new Rule(
                    isDenied,
                    subject.equals("*") || subject.contains(":") ? subject : "user:" + subject,
                    address,
                    kind,
                    isPrefix ? text.substring(0, text.length() - 1) : text,
                    isPrefix,
                    operation));
        }
        return rules;
    }

    private List<Operation> operations(boolean isDenied) {
        Operation operation = operation(action);
        boolean isWithSettings = (kind == Kind.TOPIC || kind == Kind.NAMESPACE)
                && !isDenied
                && (operation == Operation.READ || operation == Operation.WRITE);
        return isWithSettings ? List.of(operation, Operation.DESCRIBE_CONFIGS) : List.of(operation);
    }

    static Operation operation(String word) {
        if (word.equalsIgnoreCase("manage")) {
            return Operation.ALL;
        }
        try {
            return Operation.valueOf(word.toUpperCase(Locale.ROOT).replace('-', '_'));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "unknown action '" + word + "'; expected read, write, manage or a single operation", e);
        }
    }

    /** Returns a rule as the command that creates it takes it. */
    static String text(Access.Rule rule) {
        String name = rule.kind() == Kind.CLUSTER ? "" : " " + quoted(rule.name() + (rule.isPrefix() ? "*" : ""));
        return (rule.isDenied() ? "deny " : "allow ")
                + quoted(rule.subject().replaceFirst("^user:(?!.*:)", ""))
                + " "
                + word(rule.operation())
                + " "
                + rule.kind().name().toLowerCase(Locale.ROOT)
                + name
                + (!rule.isPrefix() && rule.name().endsWith("*") ? " --exact" : "")
                + (rule.address().isEmpty() ? "" : " --from " + rule.address())
                + (rule.namespace().isEmpty() ? "" : " --namespace " + rule.namespace());
    }

    private static String quoted(String word) {
        return NEEDS_QUOTES.matcher(word).find() ? "'" + word.replace("'", "'\\''") + "'" : word;
    }

    static String word(Operation operation) {
        return operation == Operation.ALL ? "manage" : operation.name().toLowerCase(Locale.ROOT);
    }
}
