package io.millrace.broker.name;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The rules for the names of groups, and how errors name a group. Pure. */
public final class GroupName {
    /** Maximum length in UTF-8: that of a string in Kafka's protocol. */
    public static final int MAX_BYTES = Short.MAX_VALUE;

    /** Maximum number of characters of a name in an error, which may have to fit into a header. */
    private static final int SHOWN_CHARACTERS = 249;

    /** These characters could forge lines of a log. One of them separates a name from its namespace. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\p{Cs}]");

    private GroupName() {}

    /** Returns why a group must not have this name; null: it may. Only Kafka's clients can create the empty name. */
    public static @Nullable Fault fault(QualifiedName group) {
        return bytes(group.name()) <= MAX_BYTES
                        && !CONTROL.matcher(group.name()).find()
                ? null
                : invalid(group);
    }

    /** Returns the fault for a name that breaks the rules. */
    public static Fault invalid(QualifiedName group) {
        return Fault.of(
                ErrorCode.INVALID_GROUP_NAME,
                resource(group),
                "A group name must have 1 to " + MAX_BYTES + " bytes in UTF-8 and no control characters.");
    }

    private static int bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    /** Returns a name for messages: shortened, and without control characters. */
    public static String shown(String group) {
        String shown = group.length() <= SHOWN_CHARACTERS ? group : group.substring(0, SHOWN_CHARACTERS) + "…";
        return CONTROL.matcher(shown).replaceAll("?");
    }

    public static String resource(String group) {
        return "group/" + shown(group);
    }

    /** Errors name a group without its namespace, which is the caller's own. */
    public static String resource(QualifiedName group) {
        return resource(group.name());
    }
}
