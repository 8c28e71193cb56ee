package io.millrace.broker.login;

import com.google.common.collect.Lists;
import io.millrace.broker.access.Access;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.CertificateName;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Credential;
import io.millrace.broker.access.Login;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.PasswordSalt;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.RuleMarker;
import io.millrace.broker.access.Rules;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.TokenText;
import io.millrace.broker.access.User;
import io.millrace.broker.metadata.image.AccessChanges;
import io.millrace.broker.metadata.quota.SharedLimit;
import io.millrace.broker.metadata.replica.MetadataCopy;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.text.RuleNames;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Manages users, tokens and rules. Any thread may call; a change blocks, and fails as {@link MetadataShard} does. Only
 * administrators manage users; users manage their own tokens and their own password. What a user does with only a token
 * ends with that token.
 */
public final class AccessAdmin {
    static final int MIN_PASSWORD = 12;
    static final int MAX_PASSWORD = 1_000;
    static final Duration STANDARD_LIFETIME = Duration.ofDays(90);

    private static final Duration MAX_LIFETIME = Duration.ofDays(3_660);
    private static final Duration SESSION = Duration.ofHours(12);
    private static final int MAX_CHANGED_RULES = 20_000;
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

    /** Returns these operations for a dry run. */
    public AccessAdmin on(MetadataCopy copy) {
        return new AccessAdmin(copy.shard(), clock, random);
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
            @Nullable Namespace namespace,
            @Nullable Boolean isDisabled) {
        boolean isPasswordOnly() {
            return isAdministrator == null
                    && certificatesSinceMillis == null
                    && namespace == null
                    && isDisabled == null
                    && addRoles.isEmpty()
                    && removeRoles.isEmpty();
        }

        /** Returns the changes for the audit log, without the password. */
        @Override
        public String toString() {
            return Stream.of(
                            password == null ? null : "password",
                            isAdministrator == null ? null : "administrator=" + isAdministrator,
                            isDisabled == null ? null : "disabled=" + isDisabled,
                            namespace == null ? null : "namespace=" + namespace,
                            certificatesSinceMillis == null
                                    ? null
                                    : "certificates-since=" + Instant.ofEpochMilli(certificatesSinceMillis),
                            addRoles.isEmpty() ? null : "add-roles=" + addRoles,
                            removeRoles.isEmpty() ? null : "remove-roles=" + removeRoles)
                    .filter(Objects::nonNull)
                    .collect(Collectors.joining(", "));
        }
    }

    /** Returns the id of the cluster. */
    public UUID cluster() {
        return Objects.requireNonNull(metadata.image().clusterId(), "The broker has not joined a cluster yet");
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
        String detail = "method=" + method.name().toLowerCase(Locale.ROOT) + ", administrator=" + isAdministrator
                + ", roles=" + roles;
        return authorize(caller, Operation.CREATE, "user/" + name, false)
                .with(detail)
                .get(() -> put(
                        new User(
                                name,
                                method,
                                Set.copyOf(roles),
                                isAdministrator,
                                password.isEmpty() ? List.of() : verifiers(name, password),
                                image().certificatesSinceMillis(name),
                                caller.namespace()),
                        null));
    }

    /** A new role with an outer space would escape the DENY rules of the role that was meant. */
    private User put(User user, @Nullable User replaced) {
        for (String role : user.roles()) {
            String fault = RuleNames.subjectFault("role:" + role, true);
            if (fault != null && (replaced == null || !replaced.roles().contains(role))) {
                throw invalid("roles", fault);
            }
        }
        metadata.access().putUser(user, replaced);
        return user;
    }

    /** Users may change their own password if the caller has proved the current one. */
    public User alterUser(Caller caller, String name, UserChange change) {
        boolean isOwnPassword = name.equals(caller.user()) && change.isPasswordOnly();
        Change allowed = authorize(caller, Operation.ALTER, "user/" + name, isOwnPassword);
        User known = image().user(name);
        if (change.password() != null && !caller.isAdministrator() && !hasPassword(caller, known)) {
            caller.reportRefusal(Operation.ALTER, Resource.administered("user/" + name));
            throw Faults.failed(
                    ErrorCode.NOT_AUTHORIZED,
                    "user/" + name,
                    "The current password is required to change the password. Provide it (current_password,"
                            + " --current-password-file), or ask an administrator.");
        }
        return allowed.with(change.toString()).get(() -> alter(known == null ? known(name) : known, change));
    }

    /** Whether the caller has proved the current password of this user. */
    private static boolean hasPassword(Caller caller, @Nullable User user) {
        return user != null && caller.login().credential().equals(new Credential.OfPassword(user.verifiers()));
    }

    private User alter(User known, UserChange change) {
        String name = known.name();
        Set<String> roles = new HashSet<>(known.roles());
        roles.addAll(change.addRoles());
        change.removeRoles().forEach(roles::remove);
        String password = change.password();
        List<ScramVerifier> verifiers = password == null ? known.verifiers() : verifiers(name, password);
        if (password != null && verifiers.equals(known.verifiers())) {
            throw invalid("password", "The new password is the same as the current one. Choose a different password.");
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
                Objects.requireNonNullElse(change.namespace(), known.namespace()),
                Objects.requireNonNullElse(change.isDisabled(), known.isDisabled()));
        return put(next, known);
    }

    /** Deletes a user. What restricts its name stays; a cluster that cannot store that refuses the deletion. */
    public void deleteUser(Caller caller, String name) {
        authorize(caller, Operation.DELETE, "user/" + name, false).run(() -> {
            metadata.access().removeUser(name);
            // The ALLOW rules for the user's certificates must not apply to a new user of this name.
            List<Rule> markers = image().storedRules().stream()
                    .filter(rule -> RuleMarker.of(rule) == RuleMarker.FOR_CERTIFICATE
                            && certifiedUser(rule).equals(name))
                    .toList();
            Lists.partition(markers, MAX_CHANGED_RULES).forEach(metadata.access()::removeRules);
        });
    }

    public List<User> users(Caller caller) {
        var _ = authorize(caller, Operation.DESCRIBE, "users", false);
        return image().users().values().stream()
                .sorted(Comparator.comparing(User::name))
                .toList();
    }

    /**
     * Creates a token. Unless the caller is an administrator or has proved its password, the token expires with that of
     * the caller at the latest, and is revoked with it.
     *
     * @param lifetime zero: {@link #STANDARD_LIFETIME}
     */
    public NewToken createToken(Caller caller, String user, String name, Duration lifetime) {
        TokenText text = TokenText.create(random);
        boolean isDerived = !caller.isAdministrator() && !hasPassword(caller, image().user(user));
        Duration wanted = lifetime.isZero() ? STANDARD_LIFETIME : lifetime;
        return authorize(caller, Operation.CREATE, "tokens/" + user, user.equals(caller.user()))
                .with("id=" + text.id() + ", lifetime=" + wanted
                        + (isDerived ? ", ends-with=" + caller.login().token() : "") + ", name=" + name)
                .get(() -> createToken(caller, known(user), name, wanted, text, isDerived));
    }

    private NewToken createToken(
            Caller caller, User known, String name, Duration lifetime, TokenText text, boolean isDerived) {
        String user = known.name();
        if (known.method() != User.Method.PASSWORD) {
            // A token would outlive the revocation of a certificate, or of an account at the identity provider.
            throw invalid(
                    "user/" + user,
                    "Tokens can be created only for users with the login method 'password'. To create such a user,"
                            + " run: millrace user create NAME --no-password");
        }
        if (lifetime.isNegative() || lifetime.compareTo(MAX_LIFETIME) > 0 || name.length() > MAX_TOKEN_NAME) {
            throw invalid(
                    "user/" + user,
                    "A token can be valid for at most " + MAX_LIFETIME.toDays()
                            + " days, and its name can have at most " + MAX_TOKEN_NAME + " characters.");
        }
        long now = clock.millis();
        long expires = now + lifetime.toMillis();
        String parentId = "";
        if (isDerived) {
            Token parent = image().tokens().get(caller.login().token());
            if (parent == null) {
                throw Faults.failed(
                        ErrorCode.UNAUTHENTICATED,
                        "",
                        "Cannot create a token because the login has expired or was revoked. Log in again.");
            }
            expires = Math.min(expires, parent.expiresMillis());
            parentId = parent.id();
        }
        Token token = new Token(text.id(), user, name, false, now, expires, text.hash(), parentId);
        metadata.access().putToken(token, List.of());
        return new NewToken(token, text);
    }

    /** Ends the token of a caller. */
    void endSession(Caller caller) {
        String id = caller.login().token();
        authorize(caller, Operation.DELETE, "token/" + id, true)
                .with("logout")
                .run(() -> metadata.access().removeToken(id));
    }

    /** Creates the token of a login, unless the user has another password by now than the one that was checked. */
    NewToken createSession(User user, String purpose) {
        TokenText text = TokenText.create(random);
        long now = clock.millis();
        Token token = new Token(text.id(), user.name(), purpose, true, now, now + SESSION.toMillis(), text.hash(), "");
        metadata.access().putToken(token, user.verifiers());
        return new NewToken(token, text);
    }

    /** Revokes a token, and those that were created with it. */
    public void revokeToken(Caller caller, String id) {
        Token token = image().tokens().get(id);
        authorize(
                        caller,
                        Operation.DELETE,
                        "token/" + id,
                        token != null && token.user().equals(caller.user()))
                .with(token == null ? "" : "user=" + token.user())
                .run(() -> {
                    if (token == null) {
                        throw invalid("token/" + id, "The token does not exist.");
                    }
                    metadata.access().removeToken(id);
                });
    }

    /** @param user {@link Rule#ANY}: all users */
    public List<Token> tokens(Caller caller, String user) {
        var _ = authorize(caller, Operation.DESCRIBE, "tokens/" + user, user.equals(caller.user()));
        return image().tokens().values().stream()
                .filter(token -> user.equals(Rule.ANY) || token.user().equals(user))
                .filter(token -> !token.isExpired(clock.millis()))
                .sorted(Comparator.comparing(Token::user).thenComparingLong(Token::createdMillis))
                .toList();
    }

    /** Needs the right to alter the cluster, or the namespaces of all these rules. */
    public void changeRules(Caller caller, Collection<Rule> added, Collection<Rule> removed) {
        requireSecured(caller);
        if (added.size() + removed.size() > MAX_CHANGED_RULES) {
            throw invalid(
                    "rules",
                    "A request can change at most " + MAX_CHANGED_RULES + " rules. Split it into several requests.");
        }
        if (added.isEmpty() && removed.isEmpty()) {
            caller.check(Operation.ALTER, covering(caller, Operation.ALTER, Resource.namespace(caller.namespace())));
        }
        // Both rights are checked before anything is changed.
        Runnable adding = audited(caller, "add", added, () -> putRules(caller, withMarkers(added)));
        Runnable removing =
                audited(caller, "remove", removed, () -> metadata.access().removeRules(withMarkers(removed)));
        adding.run();
        removing.run();
    }

    /** An ALLOW for the subject of a certificate applies only with its marker, which earlier releases did not store. */
    private static List<Rule> withMarkers(Collection<Rule> rules) {
        Stream<Rule> markers = rules.stream()
                .filter(rule -> rule.effect() == Rule.Effect.ALLOW && RuleMarker.of(rule) == null)
                .filter(rule -> !certifiedUser(rule).isEmpty())
                .map(RuleMarker.FOR_CERTIFICATE::on);
        return Stream.concat(rules.stream(), markers).toList();
    }

    /** Returns the user of the certificate that a rule names, or an empty string. */
    private static String certifiedUser(Rule rule) {
        CertificateName name = CertificateName.in(rule);
        return name == null ? "" : name.user();
    }

    /** Checks the right to change these rules. Returns the work, with a line in the audit log for each rule. */
    private static Runnable audited(Caller caller, String action, Collection<Rule> rules, Runnable work) {
        if (rules.isEmpty()) {
            return () -> {};
        }
        Map<Resource, List<String>> byScope = rules.stream()
                .collect(Collectors.groupingBy(
                        rule -> covering(caller, Operation.ALTER, scope(rule)),
                        Collectors.mapping(rule -> action + " rule: " + rule, Collectors.toList())));
        Change change = byScope.entrySet().stream()
                .map(each -> caller.change(Operation.ALTER, each.getKey()).withEach(each.getValue()))
                .reduce(Change::and)
                .orElseThrow();
        return () -> change.run(work);
    }

    private void putRules(Caller caller, Collection<Rule> rules) {
        for (Rule rule : rules) {
            boolean userExists = rule.subject().startsWith("user:")
                    && image().users().containsKey(rule.subject().substring("user:".length()));
            String fault = rule.fault(userExists, namesQueueOrExchange(rule));
            if (fault != null) {
                throw invalid("rules", fault);
            }
        }
        if (!caller.may(Operation.ALTER, Resource.CLUSTER)) {
            checkShares(rules);
        }
        metadata.access().putRules(rules);
    }

    private boolean namesQueueOrExchange(Rule rule) {
        return switch (rule.kind()) {
            case QUEUE -> metadata.image().queueTopic(rule.namespace().qualify(rule.name())) != null;
            case TOPIC -> metadata.image().exchanges(rule.namespace()).get(rule.name()) != null;
            default -> false;
        };
    }

    /** Keeps those who manage the rules of one namespace from using up the rules of the cluster. */
    private void checkShares(Collection<Rule> added) {
        Set<Rule> all = new HashSet<>(image().storedRules());
        Set<Namespace> growing =
                added.stream().filter(all::add).map(Rule::namespace).collect(Collectors.toSet());
        for (Namespace namespace : growing) {
            if (metadata.image().hasShares(namespace)) {
                long own = all.stream()
                        .filter(rule -> rule.namespace().equals(namespace))
                        .count();
                new SharedLimit("rules", AccessChanges.MAX_RULES).check(namespace, own, all.size() - own);
            }
        }
    }

    /**
     * Returns the rules of the namespaces that the caller may describe; all rules if it may describe the cluster. They
     * include those with a {@link RuleMarker}.
     */
    public List<Rule> rules(Caller caller) {
        requireSecured(caller);
        caller.check(Operation.DESCRIBE, covering(caller, Operation.DESCRIBE, Resource.namespace(caller.namespace())));
        boolean seesAll = caller.may(Operation.DESCRIBE, Resource.CLUSTER);
        return image().storedRules().stream()
                .filter(rule -> seesAll || caller.may(Operation.DESCRIBE, scope(rule)))
                .toList();
    }

    /** Returns what a rule belongs to: the cluster, or a namespace. */
    private static Resource scope(Rule rule) {
        return rule.kind() == Resource.Kind.CLUSTER ? Resource.CLUSTER : Resource.namespace(rule.namespace());
    }

    /** Returns the resource whose right the caller needs for the rules of a scope. That on the cluster covers all scopes. */
    private static Resource covering(Caller caller, Operation operation, Resource scope) {
        return caller.may(operation, scope) ? scope : Resource.CLUSTER;
    }

    /**
     * Returns what a user may do, and the rule that decides. Rules for one address do not count. Only a caller that may
     * describe the cluster learns that a user does not exist. Others get the answer for such a user of an identity provider.
     */
    public Rules.Decision explain(Caller caller, String user, Operation operation, Resource resource) {
        Access access = requireSecured(caller);
        if (user.isEmpty()) {
            return access.decide(caller, operation, resource);
        }
        Login login = caller.login();
        String name = user;
        if (!user.equals(caller.user())) {
            Resource scope = resource.kind().isInNamespace() ? Resource.namespace(caller.namespace()) : resource;
            caller.check(Operation.DESCRIBE, covering(caller, Operation.DESCRIBE, scope));
            CertificateName certificate = image().user(user) == null ? CertificateName.parse(user) : null;
            User certified = certificate == null ? null : image().user(certificate.user());
            String subject = "";
            if (certificate != null && certified != null && certified.method() == User.Method.CERTIFICATE) {
                name = certified.name();
                subject = certificate.text();
            }
            boolean isStored = image().user(name) != null;
            if (!isStored && (caller.may(Operation.DESCRIBE, Resource.CLUSTER) || !User.isExternalName(user))) {
                throw noUser(user);
            }
            login = new Login(
                    isStored
                            ? new Credential.Checked("", subject)
                            : new Credential.OfClaims(Set.of(), false, false, Long.MAX_VALUE));
        }
        Caller asked = new Caller(name, "", login, caller.namespace(), access);
        return asked.mayEnter() ? access.decide(asked, operation, resource) : Rules.Decision.NONE;
    }

    private static RuntimeException noUser(String name) {
        return invalid("user/" + name, "The user does not exist.");
    }

    private User known(String name) {
        User user = image().user(name);
        if (user == null) {
            throw noUser(name);
        }
        return user;
    }

    private static Change authorize(Caller caller, Operation operation, String path, boolean isOwn) {
        requireSecured(caller);
        return caller.administer(operation, Resource.administered(path), isOwn);
    }

    /** Refuses callers of a broker without logins: every client could make itself an administrator. */
    private static Access requireSecured(Caller caller) {
        Access access = caller.access();
        if (access == null) {
            throw invalid(
                    "cluster",
                    "This operation requires an administrator, but a broker that is not secured has no users.");
        }
        return access;
    }

    /** Throws INVALID_REQUEST if no user can have this password. */
    public static void checkPassword(String password) {
        if (password.length() < MIN_PASSWORD || password.length() > MAX_PASSWORD) {
            throw invalid("password", "A password must have " + MIN_PASSWORD + " to " + MAX_PASSWORD + " characters.");
        }
        if (TokenText.parse(password) != null) {
            throw invalid("password", "The password has the format of a token. Choose a different password.");
        }
    }

    private List<ScramVerifier> verifiers(String user, String password) {
        checkPassword(password);
        return Arrays.stream(ScramVerifier.Mechanism.values())
                .map(mechanism ->
                        ScramVerifier.of(mechanism, password, PasswordSalt.of(cluster(), user, mechanism), ROUNDS))
                .toList();
    }

    private static RuntimeException invalid(String resource, String message) {
        return Faults.invalid(resource, message);
    }
}
