package io.millrace.client.admin;

import static io.millrace.v1.AccessServiceGrpc.getAlterUserMethod;
import static io.millrace.v1.AccessServiceGrpc.getChangeRulesMethod;
import static io.millrace.v1.AccessServiceGrpc.getCreateTokenMethod;
import static io.millrace.v1.AccessServiceGrpc.getCreateUserMethod;
import static io.millrace.v1.AccessServiceGrpc.getDeleteUserMethod;
import static io.millrace.v1.AccessServiceGrpc.getExplainAccessMethod;
import static io.millrace.v1.AccessServiceGrpc.getListRulesMethod;
import static io.millrace.v1.AccessServiceGrpc.getListTokensMethod;
import static io.millrace.v1.AccessServiceGrpc.getListUnreadyClientsMethod;
import static io.millrace.v1.AccessServiceGrpc.getListUsersMethod;
import static io.millrace.v1.AccessServiceGrpc.getLoginMethod;
import static io.millrace.v1.AccessServiceGrpc.getLogoutMethod;
import static io.millrace.v1.AccessServiceGrpc.getRevokeTokenMethod;
import static io.millrace.v1.AccessServiceGrpc.getWhoAmIMethod;

import io.millrace.client.ClientConfig;
import io.millrace.client.MillraceException;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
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
import io.millrace.v1.UserDescription;
import io.millrace.v1.WhoAmIRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Authentication, and the administration of users, tokens and ACLs. Thread safe. Each call blocks for at most the
 * client's request timeout and throws a {@link MillraceException} on failure.
 */
public final class Access {
    private final UnaryCalls brokers;

    Access(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    /** A token to pass to {@link ClientConfig.Builder#token}. The secret cannot be retrieved again. */
    public record Login(String token, Instant expires) {
        /** Omits the token, which is a secret. */
        @Override
        public String toString() {
            return "Login[expires=" + expires + "]";
        }
    }

    /**
     * The identity of a client.
     *
     * @param name the user name; empty if the client is not authenticated
     * @param isSecured whether the cluster requires authentication
     * @param namespace the namespace that the client uses
     */
    public record Identity(
            String name, List<String> roles, boolean isAdministrator, boolean isSecured, String namespace) {}

    /** How a user authenticates. Each user has one method, which prevents impersonation through another method. */
    public enum Method {
        /** A password, or tokens issued by the cluster. */
        PASSWORD,
        CERTIFICATE,
        /** Tokens issued by an identity provider. */
        OIDC
    }

    /**
     * A user of the cluster.
     *
     * @param tokens the number of its tokens, including login sessions
     * @param namespace its default namespace; initially the namespace of the client that created the user
     * @param isDisabled whether the user is prevented from authenticating
     */
    public record User(
            String name,
            Method method,
            List<String> roles,
            boolean isAdministrator,
            boolean hasPassword,
            int tokens,
            String namespace,
            boolean isDisabled) {}

    /** Describes a token. {@code isLogin} is true if {@link Access#login} created it. */
    public record Token(String id, String user, String name, boolean isLogin, Instant created, Instant expires) {}

    /** The resource types of ACL rules. */
    public enum Kind {
        TOPIC,
        GROUP,
        QUEUE,
        TRANSACTION,
        CLUSTER,
        /** A rule for a namespace also applies to every resource in it. */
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
        /** Matches every operation. */
        ALL
    }

    /**
     * An ACL rule. Access is denied unless a rule allows it, and deny rules take precedence.
     *
     * @param subject {@code user:NAME}, {@code role:NAME}, or {@code *} for every user
     * @param address the client's IP address, or empty for any address
     * @param name the resource name; empty for the cluster
     * @param isPrefix whether the rule matches all names that start with {@code name}
     * @param namespace the namespace of the resource, or empty for the client's namespace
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
        /** Creates a rule in the client's namespace. */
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
     * The result of an authorization check.
     *
     * @param rule the matching rule; null if none matches or the user is an administrator
     */
    public record Decision(
            boolean isAllowed,
            boolean isAdministrator,
            @Nullable Rule rule) {}

    /** Exchanges a password for a token. This client does not use the token; pass it to a new client. */
    public Login login(String user, String password) {
        var response = brokers.call(
                Unary.of(getLoginMethod()),
                LoginRequest.newBuilder().setUser(user).setPassword(password).build());
        return new Login(response.getToken(), Instant.ofEpochMilli(response.getExpiresMillis()));
    }

    /** Revokes this client's token. */
    public void logout() {
        brokers.call(Unary.of(getLogoutMethod()), LogoutRequest.getDefaultInstance());
    }

    public Identity whoAmI() {
        var response = brokers.call(Unary.of(getWhoAmIMethod()), WhoAmIRequest.getDefaultInstance());
        return new Identity(
                response.getUser(),
                response.getRolesList(),
                response.getAdministrator(),
                response.getSecured(),
                response.getNamespace());
    }

    /** Creates a user. If {@code password} is null, the user can only authenticate with tokens. */
    public User createUser(String name, @Nullable String password, Collection<String> roles, boolean isAdministrator) {
        return createUser(name, Method.PASSWORD, password, roles, isAdministrator);
    }

    /** Creates a user. {@code password} must be null unless the method is {@link Method#PASSWORD}. */
    public User createUser(
            String name, Method method, @Nullable String password, Collection<String> roles, boolean isAdministrator) {
        return AccessWire.user(brokers.call(
                        Unary.of(getCreateUserMethod()),
                        CreateUserRequest.newBuilder()
                                .setName(name)
                                .setMethod(AccessWire.method(method))
                                .setPassword(password == null ? "" : password)
                                .addAllRoles(roles)
                                .setAdministrator(isAdministrator)
                                .build())
                .getUser());
    }

    /** Sets a user's password as an administrator. Ends the user's login sessions; its other tokens stay valid. */
    public void changePassword(String user, String password) {
        changePassword(user, password, "");
    }

    /** Changes the caller's own password, which requires the current one. */
    public void changePassword(String user, String password, String currentPassword) {
        alter(AlterUserRequest.newBuilder().setName(user).setPassword(password).setCurrentPassword(currentPassword));
    }

    /** Revokes a user's certificates with an earlier notBefore time, and closes the streams that use them. */
    public void revokeCertificates(String user, Instant before) {
        alter(AlterUserRequest.newBuilder().setName(user).setCertificatesSinceMillis(before.toEpochMilli()));
    }

    public User changeRoles(String user, Collection<String> added, Collection<String> removed) {
        return AccessWire.user(alter(AlterUserRequest.newBuilder()
                .setName(user)
                .addAllAddRoles(added)
                .addAllRemoveRoles(removed)));
    }

    public User setAdministrator(String user, boolean isAdministrator) {
        return AccessWire.user(alter(AlterUserRequest.newBuilder().setName(user).setAdministrator(isAdministrator)));
    }

    /** Sets a user's default namespace. Open streams and connections are not affected. */
    public User setNamespace(String user, String namespace) {
        return AccessWire.user(alter(AlterUserRequest.newBuilder().setName(user).setNamespace(namespace)));
    }

    /**
     * Disables or enables a user. A disabled user cannot authenticate, and its streams are closed. Its tokens and ACLs
     * are kept.
     */
    public User setDisabled(String user, boolean isDisabled) {
        return AccessWire.user(alter(AlterUserRequest.newBuilder().setName(user).setDisabled(isDisabled)));
    }

    private UserDescription alter(AlterUserRequest.Builder request) {
        return brokers.call(Unary.of(getAlterUserMethod()), request.build()).getUser();
    }

    /** Deletes a user with its tokens and ALLOW rules. Its DENY rules and certificate revocations are kept. */
    public void deleteUser(String name) {
        brokers.call(
                Unary.of(getDeleteUserMethod()),
                DeleteUserRequest.newBuilder().setName(name).build());
    }

    public List<User> users() {
        return brokers
                .call(Unary.of(getListUsersMethod()), ListUsersRequest.getDefaultInstance())
                .getUsersList()
                .stream()
                .map(AccessWire::user)
                .toList();
    }

    /**
     * Creates a token for an application. Unless the caller is an administrator, it expires and is revoked together
     * with this client's token.
     *
     * @param user the token's owner, or empty for the caller
     * @param name a descriptive label
     */
    public Login createToken(String user, String name, Duration lifetime) {
        return createToken(user, name, lifetime, "");
    }

    /**
     * Creates a token whose lifetime is independent of this client's token.
     *
     * @param currentPassword the caller's password
     */
    public Login createToken(String user, String name, Duration lifetime, String currentPassword) {
        var response = brokers.call(
                Unary.of(getCreateTokenMethod()),
                CreateTokenRequest.newBuilder()
                        .setUser(user)
                        .setName(name)
                        .setLifetimeMillis(lifetime.toMillis())
                        .setCurrentPassword(currentPassword)
                        .build());
        return new Login(
                response.getText(), Instant.ofEpochMilli(response.getToken().getExpiresMillis()));
    }

    /** Revokes a token by its id, as returned by {@link #tokens}. */
    public void revokeToken(String id) {
        brokers.call(
                Unary.of(getRevokeTokenMethod()),
                RevokeTokenRequest.newBuilder().setId(id).build());
    }

    /** Lists a user's tokens. Pass an empty name for the caller, or {@code *} for all users. */
    public List<Token> tokens(String user) {
        return brokers
                .call(
                        Unary.of(getListTokensMethod()),
                        ListTokensRequest.newBuilder().setUser(user).build())
                .getTokensList()
                .stream()
                .map(AccessWire::token)
                .toList();
    }

    public void addRules(Collection<Rule> rules) {
        brokers.call(
                Unary.of(getChangeRulesMethod()),
                ChangeRulesRequest.newBuilder()
                        .addAllAdd(rules.stream().map(AccessWire::rule).toList())
                        .build());
    }

    /** Removes exactly these rules. Other rules that grant the same access are kept. */
    public void removeRules(Collection<Rule> rules) {
        brokers.call(
                Unary.of(getChangeRulesMethod()),
                ChangeRulesRequest.newBuilder()
                        .addAllRemove(rules.stream().map(AccessWire::rule).toList())
                        .build());
    }

    /** Lists the ACL rules of all namespaces that the caller may describe. */
    public List<Rule> rules() {
        return brokers
                .call(Unary.of(getListRulesMethod()), ListRulesRequest.getDefaultInstance())
                .getRulesList()
                .stream()
                .map(AccessWire::rule)
                .toList();
    }

    /** Returns whether a user is authorized for an operation, and the matching rule. */
    public Decision explain(String user, Operation operation, Kind kind, String name) {
        var response = brokers.call(
                Unary.of(getExplainAccessMethod()),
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
     * Lists the clients that a broker would reject with {@code security: on}. The broker tracks them while it runs with
     * {@code security: brokers}. Call this from a client that connects only to that broker.
     */
    public UnreadyClients unreadyClients() {
        return AccessWire.unready(
                brokers.call(Unary.of(getListUnreadyClientsMethod()), ListUnreadyClientsRequest.getDefaultInstance()));
    }
}
