package io.millrace.broker.rpc.access;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.RuleMarker;
import io.millrace.broker.access.Rules;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.login.AccessAdmin;
import io.millrace.broker.login.Logins;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.AlterUserRequest;
import io.millrace.v1.AlterUserResponse;
import io.millrace.v1.ChangeRulesRequest;
import io.millrace.v1.ChangeRulesResponse;
import io.millrace.v1.CreateTokenRequest;
import io.millrace.v1.CreateTokenResponse;
import io.millrace.v1.CreateUserRequest;
import io.millrace.v1.CreateUserResponse;
import io.millrace.v1.DeleteUserRequest;
import io.millrace.v1.DeleteUserResponse;
import io.millrace.v1.ExplainAccessRequest;
import io.millrace.v1.ExplainAccessResponse;
import io.millrace.v1.ListRulesRequest;
import io.millrace.v1.ListRulesResponse;
import io.millrace.v1.ListTokensRequest;
import io.millrace.v1.ListTokensResponse;
import io.millrace.v1.ListUnreadyClientsRequest;
import io.millrace.v1.ListUnreadyClientsResponse;
import io.millrace.v1.ListUsersRequest;
import io.millrace.v1.ListUsersResponse;
import io.millrace.v1.LoginRequest;
import io.millrace.v1.LoginResponse;
import io.millrace.v1.LogoutRequest;
import io.millrace.v1.LogoutResponse;
import io.millrace.v1.RevokeTokenRequest;
import io.millrace.v1.RevokeTokenResponse;
import io.millrace.v1.WhoAmIRequest;
import io.millrace.v1.WhoAmIResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The service for logins, users, tokens and rules. */
public final class AccessService extends AccessServiceGrpc.AccessServiceImplBase {
    private final Logins logins;
    private final AccessAdmin admin;
    private final Supplier<AccessImage> image;
    private final UnreadyClients unready;
    private final Errors errors;

    public AccessService(Logins logins, Supplier<AccessImage> image, UnreadyClients unready, Errors errors) {
        this.unready = unready;
        this.logins = logins;
        this.admin = logins.admin();
        this.image = image;
        this.errors = errors;
    }

    /** Answers once the password is checked, and needs no thread until then. */
    @Override
    public void login(LoginRequest request, StreamObserver<LoginResponse> observer) {
        var _ = logins.login(Callers.current().address(), request.getUser(), request.getPassword(), "login")
                .whenComplete((token, failure) -> Unary.answer(observer, errors, () -> {
                    if (failure != null) {
                        throw errors.exception(failure);
                    }
                    return LoginResponse.newBuilder()
                            .setToken(token.text().reveal())
                            .setExpiresMillis(token.token().expiresMillis())
                            .build();
                }));
    }

    @Override
    public void logout(LogoutRequest request, StreamObserver<LogoutResponse> observer) {
        Unary.answer(observer, errors, () -> {
            logins.logout(Callers.current());
            return LogoutResponse.getDefaultInstance();
        });
    }

    @Override
    public void whoAmI(WhoAmIRequest request, StreamObserver<WhoAmIResponse> observer) {
        Unary.answer(observer, errors, () -> {
            Caller caller = Callers.current();
            User user = caller.access() == null ? null : caller.access().user(caller);
            return WhoAmIResponse.newBuilder()
                    .setUser(caller.user())
                    .addAllRoles(
                            user == null
                                    ? List.of()
                                    : user.roles().stream().sorted().toList())
                    .setAdministrator(caller.access() != null && caller.isAdministrator())
                    .setSecured(logins.isRequired())
                    .setRulesHash(user == null ? 0 : image.get().rulesHash(user))
                    .setNamespace(caller.namespace().name())
                    .build();
        });
    }

    @Override
    public void listUnreadyClients(
            ListUnreadyClientsRequest request, StreamObserver<ListUnreadyClientsResponse> observer) {
        Unary.answer(observer, errors, () -> {
            Callers.current().check(Operation.ALTER, Resource.CLUSTER);
            return AccessWire.unready(unready.look());
        });
    }

    @Override
    public void createUser(CreateUserRequest request, StreamObserver<CreateUserResponse> observer) {
        Unary.answer(observer, errors, () -> {
            User user = createUser(admin, Callers.current(), request);
            return CreateUserResponse.newBuilder()
                    .setUser(AccessWire.user(user, tokens(user)))
                    .build();
        });
    }

    @CanIgnoreReturnValue
    public static User createUser(AccessAdmin admin, Caller caller, CreateUserRequest request) {
        return admin.createUser(
                caller,
                request.getName(),
                AccessWire.method(request.getMethod()),
                request.getRolesList(),
                request.getAdministrator(),
                request.getPassword());
    }

    @Override
    public void alterUser(AlterUserRequest request, StreamObserver<AlterUserResponse> observer) {
        answerConfirmed(observer, request.getCurrentPassword(), caller -> {
            User user = admin.alterUser(
                    caller,
                    request.getName(),
                    new AccessAdmin.UserChange(
                            request.hasPassword() ? request.getPassword() : null,
                            request.hasAdministrator() ? request.getAdministrator() : null,
                            request.getAddRolesList(),
                            request.getRemoveRolesList(),
                            request.hasCertificatesSinceMillis() ? request.getCertificatesSinceMillis() : null,
                            request.hasNamespace() ? new Namespace(request.getNamespace()) : null,
                            request.hasDisabled() ? request.getDisabled() : null));
            return AlterUserResponse.newBuilder()
                    .setUser(AccessWire.user(user, tokens(user)))
                    .build();
        });
    }

    /** Answers a call that may contain the caller's password, and needs no thread while its check waits. */
    private <A> void answerConfirmed(StreamObserver<A> observer, String password, Function<Caller, A> call) {
        Unary.answerLater(
                observer,
                errors,
                () -> logins.confirm(Callers.current(), password).thenApply(call));
    }

    @Override
    public void deleteUser(DeleteUserRequest request, StreamObserver<DeleteUserResponse> observer) {
        Unary.answer(observer, errors, () -> {
            admin.deleteUser(Callers.current(), request.getName());
            return DeleteUserResponse.getDefaultInstance();
        });
    }

    @Override
    public void listUsers(ListUsersRequest request, StreamObserver<ListUsersResponse> observer) {
        Unary.answer(observer, errors, () -> {
            ListUsersResponse.Builder response = ListUsersResponse.newBuilder();
            List<User> users = admin.users(Callers.current());
            Map<String, Long> tokens = image.get().tokens().values().stream()
                    .collect(Collectors.groupingBy(Token::user, Collectors.counting()));
            users.forEach(user -> response.addUsers(
                    AccessWire.user(user, tokens.getOrDefault(user.name(), 0L).intValue())));
            return response.build();
        });
    }

    private int tokens(User user) {
        return (int) image.get().tokens().values().stream()
                .filter(token -> token.user().equals(user.name()))
                .count();
    }

    @Override
    public void createToken(CreateTokenRequest request, StreamObserver<CreateTokenResponse> observer) {
        answerConfirmed(observer, request.getCurrentPassword(), caller -> {
            AccessAdmin.NewToken created = createToken(admin, caller, request);
            return CreateTokenResponse.newBuilder()
                    .setToken(AccessWire.token(created.token()))
                    .setText(created.text().reveal())
                    .build();
        });
    }

    @CanIgnoreReturnValue
    public static AccessAdmin.NewToken createToken(AccessAdmin admin, Caller caller, CreateTokenRequest request) {
        return admin.createToken(
                caller,
                request.getUser().isEmpty() ? caller.user() : request.getUser(),
                request.getName(),
                Duration.ofMillis(request.getLifetimeMillis()));
    }

    @Override
    public void revokeToken(RevokeTokenRequest request, StreamObserver<RevokeTokenResponse> observer) {
        Unary.answer(observer, errors, () -> {
            admin.revokeToken(Callers.current(), request.getId());
            return RevokeTokenResponse.getDefaultInstance();
        });
    }

    @Override
    public void listTokens(ListTokensRequest request, StreamObserver<ListTokensResponse> observer) {
        Unary.answer(observer, errors, () -> {
            Caller caller = Callers.current();
            ListTokensResponse.Builder response = ListTokensResponse.newBuilder();
            for (Token token : admin.tokens(caller, request.getUser().isEmpty() ? caller.user() : request.getUser())) {
                response.addTokens(AccessWire.token(token));
            }
            return response.build();
        });
    }

    @Override
    public void changeRules(ChangeRulesRequest request, StreamObserver<ChangeRulesResponse> observer) {
        Unary.answer(observer, errors, () -> {
            changeRules(admin, Callers.current(), request);
            return ChangeRulesResponse.getDefaultInstance();
        });
    }

    public static void changeRules(AccessAdmin admin, Caller caller, ChangeRulesRequest request) {
        admin.changeRules(
                caller,
                AccessWire.rules(request.getAddList(), caller.namespace()),
                AccessWire.rules(request.getRemoveList(), caller.namespace()));
    }

    @Override
    public void listRules(ListRulesRequest request, StreamObserver<ListRulesResponse> observer) {
        Unary.answer(observer, errors, () -> {
            ListRulesResponse.Builder response = ListRulesResponse.newBuilder();
            Caller caller = Callers.current();
            admin.rules(caller).stream()
                    .filter(rule -> RuleMarker.of(rule) == null)
                    .forEach(rule -> response.addRules(AccessWire.rule(rule, caller.namespace())));
            return response.build();
        });
    }

    @Override
    public void explainAccess(ExplainAccessRequest request, StreamObserver<ExplainAccessResponse> observer) {
        Unary.answer(observer, errors, () -> {
            Rules.Decision decision = admin.explain(
                    Callers.current(),
                    request.getUser(),
                    AccessWire.operation(request.getOperation()),
                    new Resource(AccessWire.kind(request.getKind()), request.getName()));
            ExplainAccessResponse.Builder response =
                    ExplainAccessResponse.newBuilder().setAllowed(decision.isAllowed());
            if (decision.decisive() != null) {
                response.setRule(
                        AccessWire.rule(decision.decisive(), Callers.current().namespace()));
            }
            return response.setAdministrator(decision.isAllowed() && decision.decisive() == null)
                    .build();
        });
    }
}
