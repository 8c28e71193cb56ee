package io.millrace.mirror.control;

import io.millrace.broker.access.CertificateName;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.mirror.source.Answers;
import io.millrace.text.Quote;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Writes the ACLs of a source as commands of the command line, for a POSIX shell. Pure. */
record AclCommands(List<String> commands, List<String> warnings) {
    private static final int MAX_BYTES = 1 << 20;
    private static final int MAX_CERTIFICATES = 1_000;

    /** Denials come first, so that a part of the commands never allows more than all of them. */
    static AclCommands of(Answers<String, Rule> acls, String topicPrefix) {
        List<Rule> rules = acls.values().values().stream()
                .sorted(Comparator.comparing(Rule::effect).reversed().thenComparing(Comparator.naturalOrder()))
                .toList();
        List<String> commands = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        int bytes = 0;
        for (Rule rule : rules) {
            String command = command(rule, topicPrefix);
            bytes += command.getBytes(StandardCharsets.UTF_8).length;
            if (bytes > MAX_BYTES) {
                warnings.add(
                        (rules.size() - commands.size()) + " more ACL(s) are not shown. Copy them with kafka-acls.sh");
                break;
            }
            commands.add(command);
        }
        rules.stream()
                .map(CertificateName::in)
                .filter(Objects::nonNull)
                .map(AclCommands::certificateWarning)
                .distinct()
                .limit(MAX_CERTIFICATES)
                .forEach(warnings::add);
        new TreeMap<>(acls.problems())
                .forEach((acl, why) -> warnings.add("ACL " + acl + " cannot be converted to an access rule. " + why));
        return new AclCommands(List.copyOf(commands), List.copyOf(warnings));
    }

    private static String certificateWarning(CertificateName name) {
        return name.user().isEmpty()
                ? "the certificate " + name.text() + " cannot log in, because it does not have exactly one common name"
                : "the certificate " + name.text() + " logs in as user:" + name.user()
                        + ", and its ACLs apply to that user. Create it: millrace user create --method certificate -- "
                        + Quote.forShell(name.user());
    }

    private static String command(Rule rule, String topicPrefix) {
        String name = (rule.kind() == Resource.Kind.TOPIC ? topicPrefix : "") + rule.name();
        List<String> words = new ArrayList<>(List.of("millrace", word(rule.effect())));
        if (!rule.namespace().isDefault()) {
            words.addAll(List.of("--namespace", rule.namespace().name()));
        }
        if (!rule.address().equals(Rule.ANY)) {
            words.addAll(List.of("--from", rule.address()));
        }
        if (!rule.isPrefix() && name.endsWith("*")) {
            words.add("--exact");
        }
        if (name.startsWith("-")) {
            words.add("--");
        }
        words.addAll(List.of(
                rule.subject(),
                rule.operation() == Operation.ALL ? "manage" : word(rule.operation()),
                word(rule.kind())));
        if (rule.kind() != Resource.Kind.CLUSTER) {
            // The command line reads a word that begins with @ from a file, unless that character is doubled.
            words.add((name.startsWith("@") ? "@" : "") + name + (rule.isPrefix() ? "*" : ""));
        }
        return words.stream().map(Quote::forShell).collect(Collectors.joining(" "));
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
