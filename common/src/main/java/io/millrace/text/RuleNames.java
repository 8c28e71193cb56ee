package io.millrace.text;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the names in ACL rules that do not match what their author means. Such a DENY rule looks right, and denies
 * nothing. The broker refuses new ones, and the command-line tool names those that earlier releases have stored. Pure.
 */
public final class RuleNames {
    /** Within a name, the two joiners are part of the spelling of some languages. */
    private static final Pattern INVISIBLE =
            Pattern.compile("^[\\p{Z}\\p{Cf}]|[\\p{Z}\\p{Cf}]$|[\\p{Cf}&&[^\\u200C\\u200D]]");

    /** No topic has these characters. An exchange can have them, but they usually come from a pattern or a list. */
    private static final Pattern TOPIC_PATTERN = Pattern.compile("[*?,;|^\"'\\\\\\[\\]{}()\\p{Z}]");

    /** A final asterisk can be literal, because the interfaces have a separate way to express a prefix. */
    private static final Pattern OTHER_PATTERN = Pattern.compile("\\*.|,");

    /** A subject with an equals sign is that of a certificate, which has commas and can have an asterisk. */
    private static final Pattern SUBJECT_PATTERN = Pattern.compile("[^=]*\\*[^=]*|user:[^=]*,[^=]*");

    private RuleNames() {}

    /**
     * Returns why a subject is a mistake, or null if it is none.
     *
     * @param subject {@code user:NAME}, {@code role:NAME} or {@code *}
     * @param exists whether there is a user of exactly this name
     */
    public static @Nullable String subjectFault(String subject, boolean exists) {
        String name = subject.substring(subject.indexOf(':') + 1);
        if (INVISIBLE.matcher(name).find()) {
            return invisible(name);
        }
        return !exists
                        && !subject.equals("*")
                        && SUBJECT_PATTERN.matcher(subject).matches()
                ? "The subject " + Quote.of(name) + " is not read as a pattern or a list. Add a rule for each user or"
                        + " role. If one user has this name, create it first."
                : null;
    }

    /**
     * Returns why the name or prefix of a resource is a mistake, or null if it is none.
     *
     * @param isTopic whether the rule is for topics and exchanges
     * @param exists whether there is a queue or an exchange of exactly this name
     */
    public static @Nullable String resourceFault(String name, boolean isTopic, boolean exists) {
        if (INVISIBLE.matcher(name).find()) {
            return invisible(name);
        }
        return !exists
                        && (isTopic ? TOPIC_PATTERN : OTHER_PATTERN)
                                .matcher(name)
                                .find()
                ? "The name " + Quote.of(name) + " is not read as a pattern or a list. Add a rule for each name or"
                        + " prefix. If one queue or exchange has this name, declare it first."
                : null;
    }

    private static String invisible(String name) {
        return "The name " + Quote.of(name) + " begins or ends with a space, or has an invisible character. Remove it.";
    }
}
