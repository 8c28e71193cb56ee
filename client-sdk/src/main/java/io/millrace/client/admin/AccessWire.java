package io.millrace.client.admin;

import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.AccessRule;
import io.millrace.v1.ListUnreadyClientsResponse;
import io.millrace.v1.LoginMethod;
import io.millrace.v1.TokenDescription;
import io.millrace.v1.UserDescription;
import java.time.Instant;

/** Converts users, tokens and rules to and from messages. */
final class AccessWire {
    private static final String PREFIX = "ACCESS_";

    private AccessWire() {}

    static Access.User user(UserDescription user) {
        return new Access.User(
                user.getName(),
                Access.Method.valueOf(user.getMethod().name()),
                user.getRolesList(),
                user.getAdministrator(),
                user.getHasPassword(),
                user.getTokens(),
                user.getNamespace(),
                user.getDisabled());
    }

    static LoginMethod method(Access.Method method) {
        return LoginMethod.valueOf(method.name());
    }

    static UnreadyClients unready(ListUnreadyClientsResponse response) {
        return new UnreadyClients(
                response.getSinceMillis() == 0 ? null : Instant.ofEpochMilli(response.getSinceMillis()),
                response.getClientsList().stream()
                        .map(each -> new UnreadyClients.Client(
                                each.getAddress(),
                                each.getClientId(),
                                each.getUser(),
                                switch (each.getReason()) {
                                    case UNREADY_PLAINTEXT -> UnreadyClients.Reason.PLAINTEXT;
                                    case UNREADY_NO_RULE -> UnreadyClients.Reason.NO_RULE;
                                    default -> UnreadyClients.Reason.NO_LOGIN;
                                },
                                each.getCalls(),
                                Instant.ofEpochMilli(each.getLastMillis())))
                        .toList(),
                response.getForgotten());
    }

    static Access.Token token(TokenDescription token) {
        return new Access.Token(
                token.getId(),
                token.getUser(),
                token.getName(),
                token.getSession(),
                Instant.ofEpochMilli(token.getCreatedMillis()),
                Instant.ofEpochMilli(token.getExpiresMillis()));
    }

    static AccessRule rule(Access.Rule rule) {
        return AccessRule.newBuilder()
                .setDeny(rule.isDenied())
                .setSubject(rule.subject())
                .setAddress(rule.address())
                .setKind(kind(rule.kind()))
                .setName(rule.name())
                .setPrefix(rule.isPrefix())
                .setNamespace(rule.namespace())
                .setOperation(operation(rule.operation()))
                .build();
    }

    static Access.Rule rule(AccessRule rule) {
        return new Access.Rule(
                rule.getDeny(),
                rule.getSubject(),
                rule.getAddress(),
                Access.Kind.valueOf(rule.getKind().name().substring(PREFIX.length())),
                rule.getName(),
                rule.getPrefix(),
                Access.Operation.valueOf(rule.getOperation().name().substring(PREFIX.length())),
                rule.getNamespace());
    }

    static AccessResourceKind kind(Access.Kind kind) {
        return AccessResourceKind.valueOf(PREFIX + kind.name());
    }

    static AccessOperation operation(Access.Operation operation) {
        return AccessOperation.valueOf(PREFIX + operation.name());
    }
}
