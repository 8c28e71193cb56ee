package io.millrace.broker.login;

import io.millrace.broker.access.Access;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.access.Login;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.PasswordSalt;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.Rules;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.TokenText;
import io.millrace.broker.access.User;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Manages users, tokens and rules. Any thread may call; a change blocks, and fails as {@link MetadataShard} does. Only
 * administrators manage users; users manage their own tokens and their own password.
 */
public final class AccessAdmin {
    static final int MIN_PASSWORD = 12;
    static final int MAX_PASSWORD = 1_000;
    static final Duration STANDARD_LIFETIME = Duration.ofDays(90);

    private static final Duration MAX_LIFETIME = Duration.ofDays(3_660);
    private static final Duration SESSION = Duration.ofHours(12);
    private static final int ROUNDS = 10_000;
    private static final int MAX_TOKEN_NAME = 100;

    private final MetadataShard metadata;
    private final InstantSource clock;
    private final SecureRandom random;

    public AccessAdmin(MetadataShard metadata, InstantSource clock, SecureRandom random) {
        this.metadata = metadata;
        this.clock = clock;
        this.random = random;
    }

    /** A new token, and its text, which cannot be read again. */
    public record NewToken(Token token, TokenText text) {}

    /**
     * Changes of a user; null leaves a value as it is.
     *
     * @param password the new one
     * @param certificatesSinceMillis certificates whose validity begins earlier are revoked
     */
    public record UserChange(
            @Nullable String password,
            @Nullable Boolean isAdministrator,
            Collection<String> addRoles,
            Collection<String> removeRoles,
            @Nullable Long certificatesSinceMillis,
            @Nullable Namespace namespace) {}

    /** Returns the id of the cluster. */
    public UUID cluster() {
        return Objects.requireNonNull(metadata.image().clusterId(), "The broker is in no cluster yet");
    }

    private AccessImage image() {
        return metadata.image().access();
    }

    /**
     * Creates a user of the caller's namespace.
     *
     * @param password empty: the user has tokens only
     */
    public User createUser(
            Caller caller,
            String name,
            User.Method method,
            Collection<String> roles,
            boolean isAdministrator,
            String password) {
        check(caller, Operation.CREATE, "user/" + name, false);
        User user = new User(
                name,
                method,
                Set.copyOf(roles),
                isAdministrator,
                password.isEmpty() ? List.of() : verifiers(name, password),
                0,
                caller.namespace());
        metadata.putUser(user, null);
        return user;
    }

    /** Users may change their own password. */
    public User alterUser(Caller caller, String name, UserChange change) {
        boolean isOwnPassword = name.equals(caller.user())
                && change.isAdministrator() == null
                && change.certificatesSinceMillis() == null
                && change.namespace() == null
                && change.addRoles().isEmpty()
                && change.removeRoles().isEmpty();
        check(caller, Operation.ALTER, "user/" + name, isOwnPassword);
        User known = known(name);
        Set<String> roles = new HashSet<>(known.roles());
        roles.addAll(change.addRoles());
        change.removeRoles().forEach(roles::remove);
        String password = change.password();
        List<ScramVerifier> verifiers = password == null ? known.verifiers() : verifiers(name, password);
        if (password != null && verifiers.equals(known.verifiers())) {
            throw invalid("password", "This is the user's password already. Choose another one.");
        }
        Boolean isAdministrator = change.isAdministrator();
        Long since = change.certificatesSinceMillis();
        User next = new User(
                name,
                known.method(),
                roles,
                isAdministrator == null ? known.isAdministrator() : isAdministrator,
                verifiers,
                since == null ? known.certificatesSinceMillis() : since,
                Objects.requireNonNullElse(change.namespace(), known.namespace()));
        metadata.putUser(next, known);
        return next;
    }

    public void deleteUser(Caller caller, String name) {
        check(caller, Operation.DELETE, "user/" + name, false);
        metadata.removeUser(name);
    }

    public List<User> users(Caller caller) {
        check(caller, Operation.DESCRIBE, "users", false);
        return image().users().values().stream()
                .sorted(Comparator.comparing(User::name))
                .toList();
    }

    /** @param lifetime zero: {@link #STANDARD_LIFETIME} */
    public NewToken createToken(Caller caller, String user, String name, Duration lifetime) {
        check(caller, Operation.CREATE, "tokens/" + user, user.equals(caller.user()));
        User known = known(user);
        if (known.method() != User.Method.PASSWORD) {
            // A token would outlive the revocation of a certificate, or of an account at the identity provider.
            throw invalid(
                    "user/" + user,
                    "Only users with the login method password have tokens. Create one: millrace user create NAME --no-password");
        }
        if (lifetime.isNegative() || lifetime.compareTo(MAX_LIFETIME) > 0 || name.length() > MAX_TOKEN_NAME) {
            throw invalid(
                    "user/" + user,
                    "A token is valid for at most " + MAX_LIFETIME.toDays() + " days, and its name has at most "
                            + MAX_TOKEN_NAME + " characters.");
        }
        return create(known, name, false, lifetime.isZero() ? STANDARD_LIFETIME : lifetime);
    }

    /** Ends the token of a caller. */
    void endSession(Caller caller) {
        metadata.removeToken(caller.login().token());
    }

    /** Creates the token of a login, unless the user has another password by now than the one that was checked. */
    NewToken createSession(User user, String purpose) {
        return create(user, purpose, true, SESSION);
    }

    private NewToken create(User user, String name, boolean isSession, Duration lifetime) {
        TokenText text = TokenText.create(random);
        long now = clock.millis();
        Token token = new Token(text.id(), user.name(), name, isSession, now, now + lifetime.toMillis(), text.hash());
        metadata.putToken(token, isSession ? user.verifiers() : List.of());
        return new NewToken(token, text);
    }

    public void revokeToken(Caller caller, String id) {
        Token token = image().tokens().get(id);
        check(
                caller,
                Operation.DELETE,
                "token/" + id,
                token != null && token.user().equals(caller.user()));
        if (token == null) {
            throw invalid("token/" + id, "There is no such token.");
        }
        metadata.removeToken(id);
    }

    /** @param user {@link Rule#ANY}: all users */
    public List<Token> tokens(Caller caller, String user) {
        check(caller, Operation.DESCRIBE, "tokens/" + user, user.equals(caller.user()));
        return image().tokens().values().stream()
                .filter(token -> user.equals(Rule.ANY) || token.user().equals(user))
                .filter(token -> !token.isExpired(clock.millis()))
                .sorted(Comparator.comparing(Token::user).thenComparingLong(Token::createdMillis))
                .toList();
    }

    /** Needs the right to alter the cluster, or the namespaces of all these rules. */
    public void changeRules(Caller caller, Collection<Rule> added, Collection<Rule> removed) {
        requireSecured(caller);
        List<Resource> scopes = Stream.concat(added.stream(), removed.stream())
                .map(AccessAdmin::scope)
                .distinct()
                .toList();
        if (scopes.isEmpty()) {
            require(caller, Operation.ALTER, Resource.namespace(caller.namespace()));
        }
        scopes.forEach(scope -> require(caller, Operation.ALTER, scope));
        if (!added.isEmpty()) {
            metadata.putRules(added);
        }
        if (!removed.isEmpty()) {
            metadata.removeRules(removed);
        }
    }

    /** Returns the rules of the namespaces that the caller may describe; all rules if it may describe the cluster. */
    public List<Rule> rules(Caller caller) {
        requireSecured(caller);
        require(caller, Operation.DESCRIBE, Resource.namespace(caller.namespace()));
        boolean seesAll = caller.may(Operation.DESCRIBE, Resource.CLUSTER);
        return image().storedRules().stream()
                .filter(rule -> seesAll || caller.may(Operation.DESCRIBE, scope(rule)))
                .toList();
    }

    /** Returns what a rule belongs to: the cluster, or a namespace. */
    private static Resource scope(Rule rule) {
        return rule.kind() == Resource.Kind.CLUSTER ? Resource.CLUSTER : Resource.namespace(rule.namespace());
    }

    /** Checks a right on the rules of a scope. The right on the cluster covers all scopes. */
    private static void require(Caller caller, Operation operation, Resource scope) {
        caller.require(operation, caller.may(operation, scope) ? scope : Resource.CLUSTER);
    }

    /** Returns what a user may do, and the rule that decides. Rules for one address do not count. */
    public Rules.Decision explain(Caller caller, String user, Operation operation, Resource resource) {
        Access access = requireSecured(caller);
        if (!user.equals(caller.user())) {

            require(
                    caller,
                    Operation.DESCRIBE,
                    resource.kind().isInNamespace() ? Resource.namespace(caller.namespace()) : resource);
        }
        Caller asked =
                new Caller(known(user).name(), "", new Login(new Credential.Checked()), caller.namespace(), access);
        return asked.mayEnter() ? access.decide(asked, operation, resource) : Rules.Decision.NONE;
    }

    private User known(String name) {
        User user = image().user(name);
        if (user == null) {
            throw invalid("user/" + name, "There is no such user.");
        }
        return user;
    }

    private static void check(Caller caller, Operation operation, String path, boolean isOwn) {
        requireSecured(caller);
        caller.requireAdministrator(operation, Resource.administered(path), isOwn);
    }

    /** Refuses callers of a broker without logins: every client could make itself an administrator. */
    private static Access requireSecured(Caller caller) {
        Access access = caller.access();
        if (access == null) {
            throw invalid("cluster", "Only administrators may do this: log in. A broker that is open has no users.");
        }
        return access;
    }

    private List<ScramVerifier> verifiers(String user, String password) {
        if (password.length() < MIN_PASSWORD || password.length() > MAX_PASSWORD) {
            throw invalid("password", "A password has " + MIN_PASSWORD + " to " + MAX_PASSWORD + " characters.");
        }
        return Arrays.stream(ScramVerifier.Mechanism.values())
                .map(mechanism ->
                        ScramVerifier.of(mechanism, password, PasswordSalt.of(cluster(), user, mechanism), ROUNDS))
                .toList();
    }

    private static RuntimeException invalid(String resource, String message) {
        return Fault.of(ErrorCode.INVALID_REQUEST, resource, message).asException();
    }
}
