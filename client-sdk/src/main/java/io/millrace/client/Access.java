package io.millrace.client;

import io.millrace.client.cluster.ClusterView;
import io.millrace.client.transport.AccessCalls;
import io.millrace.v1.AlterUserRequest;
import io.millrace.v1.ChangeRulesRequest;
import io.millrace.v1.CreateTokenRequest;
import io.millrace.v1.CreateUserRequest;
import io.millrace.v1.DeleteUserRequest;
import io.millrace.v1.ExplainAccessRequest;
import io.millrace.v1.ListRulesRequest;
import io.millrace.v1.ListTokensRequest;
import io.millrace.v1.ListUnreadyClientsRequest;
import io.millrace.v1.ListUsersRequest;
import io.millrace.v1.LoginRequest;
import io.millrace.v1.LogoutRequest;
import io.millrace.v1.RevokeTokenRequest;
import io.millrace.v1.WhoAmIRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Logins, and the administration of users, tokens and rules. Thread safe. Each call waits for its response, at most for
 * the client's request timeout, and throws a {@link MillraceException} on failure.
 */
public final class Access {
    private final UnaryCalls brokers;

    Access(ClusterView cluster, long timeoutNanos) {
        this.brokers = new UnaryCalls(cluster, timeoutNanos);
    }

    /** The text of a token, for {@link ClientConfig.Builder#token}. It cannot be read again. */
    public record Login(String token, Instant expires) {
        /** Returns the time only: the token is a secret. */
        @Override
        public String toString() {
            return "Login[expires=" + expires + "]";
        }
    }

    /**
     * The user of a client.
     *
     * @param name empty: the client has no login
     * @param isSecured whether the cluster requires logins
     * @param namespace the one that the client uses
     */
    public record Identity(
            String name, List<String> roles, boolean isAdministrator, boolean isSecured, String namespace) {}

    /** How a user proves its name. A user has one method, so that no other user can take the name by another one. */
    public enum Method {
        /** A password, or tokens that the cluster has issued. */
        PASSWORD,
        CERTIFICATE,
        /** Tokens of an identity provider. */
        OIDC
    }

    /**
     * A user of the cluster.
     *
     * @param tokens the number of its tokens, logins included
     * @param namespace of its clients that name none. A new user has that of the client that creates it
     * @param isDisabled it cannot log in
     */
    public record User(
            String name,
            Method method,
            List<String> roles,
            boolean isAdministrator,
            boolean hasPassword,
            int tokens,
            String namespace,
            boolean isDisabled) {
        /** Creates a user that is not disabled. */
        public User(
                String name,
                Method method,
                List<String> roles,
                boolean isAdministrator,
                boolean hasPassword,
                int tokens,
                String namespace) {
            this(name, method, roles, isAdministrator, hasPassword, tokens, namespace, false);
        }
    }

    /** @param isLogin whether a login created it */
    public record Token(String id, String user, String name, boolean isLogin, Instant created, Instant expires) {}

    /** The kinds of resources to which rules apply. */
    public enum Kind {
        TOPIC,
        GROUP,
        QUEUE,
        TRANSACTION,
        CLUSTER,
        /** A rule for a namespace also applies to all that it contains. */
        NAMESPACE
    }

    public enum Operation {
        READ,
        WRITE,
        CREATE,
        DELETE,
        ALTER,
        DESCRIBE,
        DESCRIBE_CONFIGS,
        ALTER_CONFIGS,
        MONITOR,
        /** In rules: every operation. */
        ALL
    }

    /**
     * Allows or denies an operation. What no rule allows is refused, and a rule that denies has precedence.
     *
     * @param subject {@code user:NAME}, {@code role:NAME}, or {@code *} for every user
     * @param address IP address of the client; empty: any
     * @param name of the resource; empty for the cluster
     * @param isPrefix whether the rule applies to all names that begin with {@code name}
     * @param namespace of the resource; empty: that of the client
     */
    public record Rule(
            boolean isDenied,
            String subject,
            String address,
            Kind kind,
            String name,
            boolean isPrefix,
            Operation operation,
            String namespace) {
        /** Creates a rule in the namespace of the client. */
        public Rule(
                boolean isDenied,
                String subject,
                String address,
                Kind kind,
                String name,
                boolean isPrefix,
                Operation operation) {
            this(isDenied, subject, address, kind, name, isPrefix, operation, "");
        }
    }

    /**
     * Whether a user may do something.
     *
     * @param rule decides; null: there is none, or the user is an administrator
     */
    public record Decision(
            boolean isAllowed,
            boolean isAdministrator,
            @Nullable Rule rule) {}

    /** Returns a token for a user. The client itself does not use it: pass it to a new client. */
    public Login login(String user, String password) {
        var response = brokers.call(
                AccessCalls.LOGIN,
                LoginRequest.newBuilder().setUser(user).setPassword(password).build());
        return new Login(response.getToken(), Instant.ofEpochMilli(response.getExpiresMillis()));
    }

    /** Ends the token of this client. */
    public void logout() {
        brokers.call(AccessCalls.LOGOUT, LogoutRequest.getDefaultInstance());
    }

    public Identity whoAmI() {
        var response = brokers.call(AccessCalls.WHO_AM_I, WhoAmIRequest.getDefaultInstance());
        return new Identity(
                response.getUser(),
                response.getRolesList(),
                response.getAdministrator(),
                response.getSecured(),
                response.getNamespace());
    }

    /** @param password null: the user has tokens only */
    public User createUser(String name, @Nullable String password, Collection<String> roles, boolean isAdministrator) {
        return createUser(name, Method.PASSWORD, password, roles, isAdministrator);
    }

    /** @param password null unless the method is {@link Method#PASSWORD} */
    public User createUser(
            String name, Method method, @Nullable String password, Collection<String> roles, boolean isAdministrator) {
        return AccessWire.user(brokers.call(
                        AccessCalls.CREATE_USER,
                        CreateUserRequest.newBuilder()
                                .setName(name)
                                .setMethod(AccessWire.method(method))
                                .setPassword(password == null ? "" : password)
                                .addAllRoles(roles)
                                .setAdministrator(isAdministrator)
                                .build())
                .getUser());
    }

    /** Sets a new password, as an administrator. It ends the user's logins, but not its other tokens. */
    public void changePassword(String user, String password) {
        changePassword(user, password, "");
    }

    /**
     * Does the same for a user that changes its own password.
     *
     * @param currentPassword that of this client's user
     */
    public void changePassword(String user, String password, String currentPassword) {
        brokers.call(
                AccessCalls.ALTER_USER,
                AlterUserRequest.newBuilder()
                        .setName(user)
                        .setPassword(password)
                        .setCurrentPassword(currentPassword)
                        .build());
    }

    /** Revokes the certificates of a user whose validity begins earlier, and ends their streams. */
    public void revokeCertificates(String user, Instant before) {
        brokers.call(
                AccessCalls.ALTER_USER,
                AlterUserRequest.newBuilder()
                        .setName(user)
                        .setCertificatesSinceMillis(before.toEpochMilli())
                        .build());
    }

    public User changeRoles(String user, Collection<String> added, Collection<String> removed) {
        return AccessWire.user(brokers.call(
                        AccessCalls.ALTER_USER,
                        AlterUserRequest.newBuilder()
                                .setName(user)
                                .addAllAddRoles(added)
                                .addAllRemoveRoles(removed)
                                .build())
                .getUser());
    }

    public User setAdministrator(String user, boolean isAdministrator) {
        return AccessWire.user(brokers.call(
                        AccessCalls.ALTER_USER,
                        AlterUserRequest.newBuilder()
                                .setName(user)
                                .setAdministrator(isAdministrator)
                                .build())
                .getUser());
    }

    /** Sets the namespace of a user's clients that name none. Open streams and connections stay in theirs. */
    public User setNamespace(String user, String namespace) {
        return AccessWire.user(brokers.call(
                        AccessCalls.ALTER_USER,
                        AlterUserRequest.newBuilder()
                                .setName(user)
                                .setNamespace(namespace)
                                .build())
                .getUser());
    }

    /** Disables or enables a user. A disabled one cannot log in, and its streams end. Its tokens and rules are kept. */
    public User setDisabled(String user, boolean isDisabled) {
        return AccessWire.user(brokers.call(
                        AccessCalls.ALTER_USER,
                        AlterUserRequest.newBuilder()
                                .setName(user)
                                .setDisabled(isDisabled)
                                .build())
                .getUser());
    }

    /** Deletes a user with its tokens and its ALLOW rules. Its DENY rules and the revocation of its certificates stay. */
    public void deleteUser(String name) {
        brokers.call(
                AccessCalls.DELETE_USER,
                DeleteUserRequest.newBuilder().setName(name).build());
    }

    public List<User> users() {
        return brokers.call(AccessCalls.LIST_USERS, ListUsersRequest.getDefaultInstance()).getUsersList().stream()
                .map(AccessWire::user)
                .toList();
    }

    /**
     * Creates a token for a program. Unless this client's user is an administrator, the token expires and is revoked with
     * the token of this client.
     *
     * @param user empty: the user of this client
     * @param name a text for people
     */
    public Login createToken(String user, String name, Duration lifetime) {
        return createToken(user, name, lifetime, "");
    }

    /**
     * Creates a token that is independent of the token of this client.
     *
     * @param currentPassword that of this client's user
     */
    public Login createToken(String user, String name, Duration lifetime, String currentPassword) {
        var response = brokers.call(
                AccessCalls.CREATE_TOKEN,
                CreateTokenRequest.newBuilder()
                        .setUser(user)
                        .setName(name)
                        .setLifetimeMillis(lifetime.toMillis())
                        .setCurrentPassword(currentPassword)
                        .build());
        return new Login(
                response.getText(), Instant.ofEpochMilli(response.getToken().getExpiresMillis()));
    }

    /** @param id from {@link #tokens} */
    public void revokeToken(String id) {
        brokers.call(
                AccessCalls.REVOKE_TOKEN,
                RevokeTokenRequest.newBuilder().setId(id).build());
    }

    /** @param user empty: the user of this client; {@code *}: all users */
    public List<Token> tokens(String user) {
        return brokers
                .call(
                        AccessCalls.LIST_TOKENS,
                        ListTokensRequest.newBuilder().setUser(user).build())
                .getTokensList()
                .stream()
                .map(AccessWire::token)
                .toList();
    }

    public void addRules(Collection<Rule> rules) {
        brokers.call(
                AccessCalls.CHANGE_RULES,
                ChangeRulesRequest.newBuilder()
                        .addAllAdd(rules.stream().map(AccessWire::rule).toList())
                        .build());
    }

    /** Removes these rules. Others remain, also if they allow the same. */
    public void removeRules(Collection<Rule> rules) {
        brokers.call(
                AccessCalls.CHANGE_RULES,
                ChangeRulesRequest.newBuilder()
                        .addAllRemove(rules.stream().map(AccessWire::rule).toList())
                        .build());
    }

    /** Returns the rules of all namespaces that the client may describe. */
    public List<Rule> rules() {
        return brokers.call(AccessCalls.LIST_RULES, ListRulesRequest.getDefaultInstance()).getRulesList().stream()
                .map(AccessWire::rule)
                .toList();
    }

    /** Returns whether a user may do something, and the rule that decides. */
    public Decision explain(String user, Operation operation, Kind kind, String name) {
        var response = brokers.call(
                AccessCalls.EXPLAIN_ACCESS,
                ExplainAccessRequest.newBuilder()
                        .setUser(user)
                        .setOperation(AccessWire.operation(operation))
                        .setKind(AccessWire.kind(kind))
                        .setName(name)
                        .build());
        return new Decision(
                response.getAllowed(),
                response.getAdministrator(),
                response.hasRule() ? AccessWire.rule(response.getRule()) : null);
    }

    /**
     * Returns the clients that one broker would refuse with {@code security: on}. It counts them with {@code security:
     * brokers}. Use a client that connects to this broker only.
     */
    public UnreadyClients unreadyClients() {
        return AccessWire.unready(
                brokers.call(AccessCalls.LIST_UNREADY_CLIENTS, ListUnreadyClientsRequest.getDefaultInstance()));
    }
}
