package io.millrace.broker.access;

import io.millrace.broker.name.Namespace;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A person or program that logs in.
 *
 * @param method the only way in which this user proves its name; tokens belong to {@link Method#PASSWORD}
 * @param isAdministrator no rule applies to an administrator, who may do everything
 * @param verifiers empty: the user has no password, only tokens
 * @param certificatesSinceMillis certificates whose validity begins earlier are revoked
 * @param namespace of the calls and connections that name none
 */
public record User(
        String name,
        Method method,
        Set<String> roles,
        boolean isAdministrator,
        List<ScramVerifier> verifiers,
        long certificatesSinceMillis,
        Namespace namespace) {
    static final String NAME = "[A-Za-z0-9][A-Za-z0-9._@+=-]{0,127}";

    private static final Pattern LEGAL = Pattern.compile(NAME);
    private static final int MAX_ROLES = 100;

    /** The names are part of the storage format. */
    public enum Method {
        PASSWORD,
        CERTIFICATE,
        /** Tokens of an identity provider (JWT). */
        OIDC
    }

    /** Creates a user of the default namespace, without revoked certificates. */
    public User(String name, Method method, Set<String> roles, boolean isAdministrator, List<ScramVerifier> verifiers) {
        this(name, method, roles, isAdministrator, verifiers, 0, Namespace.DEFAULT);
    }

    public User {
        roles = Set.copyOf(roles);
        verifiers = List.copyOf(verifiers);
    }

    /** Whether a user can have this name. */
    public static boolean isName(String text) {
        return LEGAL.matcher(text).matches();
    }

    /** Returns why there must not be such a user; null: it may be stored. */
    public @Nullable String fault() {
        if (!LEGAL.matcher(name).matches()) {
            return "A user's name has 1 to 128 of the characters a-z A-Z 0-9 . _ @ + = -, and begins with a letter or"
                    + " digit.";
        }
        if (roles.size() > MAX_ROLES
                || !roles.stream().allMatch(role -> LEGAL.matcher(role).matches())) {
            return "A user has at most " + MAX_ROLES + " roles, whose names follow the rules for names of users.";
        }
        return method != Method.PASSWORD && !verifiers.isEmpty()
                ? "Only a user with the login method password has one."
                : null;
    }

    /** Returns the subjects of the rules that apply to the user. */
    Set<String> subjects() {
        Set<String> subjects = new HashSet<>();
        subjects.add(Rule.ANY);
        subjects.add("user:" + name);
        roles.forEach(role -> subjects.add("role:" + role));
        return subjects;
    }

    public boolean hasPassword() {
        return !verifiers.isEmpty();
    }

    /** Whether this is the user's password. Takes tens of milliseconds of processor time. */
    public boolean accepts(String password) {
        return hasPassword() && verifiers.get(0).accepts(password);
    }
}
