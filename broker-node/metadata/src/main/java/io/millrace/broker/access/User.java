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
 * @param isDisabled no credential of the user is valid
 */
public record User(
        String name,
        Method method,
        Set<String> roles,
        boolean isAdministrator,
        List<ScramVerifier> verifiers,
        long certificatesSinceMillis,
        Namespace namespace,
        boolean isDisabled) {

    /** The limit of OpenID Connect for a subject. */
    static final int MAX_EXTERNAL_NAME = 255;

    /** The names of users with a password. */
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@+=-]{0,127}");

    private static final Pattern PRINTABLE = Pattern.compile("[^\\p{Cc}\\p{Cs}\\p{Zl}\\p{Zp}]*");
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

    /** Creates a user that is not disabled. */
    public User(
            String name,
            Method method,
            Set<String> roles,
            boolean isAdministrator,
            List<ScramVerifier> verifiers,
            long certificatesSinceMillis,
            Namespace namespace) {
        this(name, method, roles, isAdministrator, verifiers, certificatesSinceMillis, namespace, false);
    }

    public User {
        roles = Set.copyOf(roles);
        verifiers = List.copyOf(verifiers);
    }

    /** Whether an identity provider or a certificate can give a user or a role this name. */
    public static boolean isExternalName(String text) {
        return !text.isEmpty()
                && text.length() <= MAX_EXTERNAL_NAME
                && isPrintable(text)
                && !text.equals(Rule.ANY)
                && !text.equals(Access.LOCAL_ADMINISTRATOR);
    }

    /** Control characters could forge lines of a log. */
    static boolean isPrintable(String text) {
        return PRINTABLE.matcher(text).matches();
    }

    /** Returns why there must not be such a user; null: it may be stored. */
    public @Nullable String fault() {
        if (method == Method.PASSWORD && !PLAIN.matcher(name).matches()) {
            return "A user name must have 1 to 128 of the characters a-z A-Z 0-9 . _ @ + = -, and start with a"
                    + " letter or digit.";
        }
        if (!isExternalName(name)) {
            return "The name of a user who authenticates with a certificate or an identity provider must have 1 to "
                    + MAX_EXTERNAL_NAME + " printable characters, and must not be *.";
        }
        if (roles.size() > MAX_ROLES || !roles.stream().allMatch(User::isExternalName)) {
            return "A user can have at most " + MAX_ROLES + " roles. A role name must have 1 to " + MAX_EXTERNAL_NAME
                    + " printable characters, and must not be *.";
        }
        return method != Method.PASSWORD && !verifiers.isEmpty()
                ? "Only users with the login method 'password' can have a password."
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
