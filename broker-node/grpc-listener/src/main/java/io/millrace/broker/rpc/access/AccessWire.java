package io.millrace.broker.rpc.access;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.RuleMarker;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.name.Namespace;
import io.millrace.protocol.Faults;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.AccessRule;
import io.millrace.v1.ListUnreadyClientsResponse;
import io.millrace.v1.LoginMethod;
import io.millrace.v1.TokenDescription;
import io.millrace.v1.UnreadyReason;
import io.millrace.v1.UserDescription;
import java.util.List;

/** Converts users, tokens and rules to and from messages. */
final class AccessWire {
    private static final String PREFIX = "ACCESS_";

    private AccessWire() {}

    static User.Method method(LoginMethod method) {
        return switch (method) {
            case PASSWORD -> User.Method.PASSWORD;
            case CERTIFICATE -> User.Method.CERTIFICATE;
            case OIDC -> User.Method.OIDC;
            case UNRECOGNIZED -> throw Faults.invalid("", "Unknown authentication method.");
        };
    }

    static UserDescription user(User user, int tokens) {
        return UserDescription.newBuilder()
                .setName(user.name())
                .setMethod(LoginMethod.valueOf(user.method().name()))
                .addAllRoles(user.roles().stream().sorted().toList())
                .setAdministrator(user.isAdministrator())
                .setHasPassword(user.hasPassword())
                .setTokens(tokens)
                .setDisabled(user.isDisabled())
                .setNamespace(user.namespace().name())
                .setCertificatesSinceMillis(user.certificatesSinceMillis())
                .build();
    }

    static ListUnreadyClientsResponse unready(UnreadyClients.Look look) {
        ListUnreadyClientsResponse.Builder response = ListUnreadyClientsResponse.newBuilder()
                .setSinceMillis(look.sinceMillis())
                .setForgotten(look.forgotten());
        for (UnreadyClients.Calls each : look.clients()) {
            response.addClientsBuilder()
                    .setAddress(each.client().address())
                    .setClientId(each.client().name())
                    .setUser(each.client().user())
                    .setReason(
                            switch (each.client().reason()) {
                                case PLAINTEXT -> UnreadyReason.UNREADY_PLAINTEXT;
                                case NO_LOGIN -> UnreadyReason.UNREADY_NO_LOGIN;
                                case NO_RULE -> UnreadyReason.UNREADY_NO_RULE;
                            })
                    .setCalls(each.count())
                    .setLastMillis(each.lastMillis());
        }
        return response.build();
    }

    static TokenDescription token(Token token) {
        return TokenDescription.newBuilder()
                .setId(token.id())
                .setUser(token.user())
                .setName(token.name())
                .setSession(token.isSession())
                .setParent(token.parent())
                .setCreatedMillis(token.createdMillis())
                .setExpiresMillis(token.expiresMillis())
                .build();
    }

    /** @param current the namespace of the call */
    static AccessRule rule(Rule rule, Namespace current) {
        boolean isImplied = rule.namespace().equals(current) || !rule.kind().isInNamespace();
        return AccessRule.newBuilder()
                .setNamespace(isImplied ? "" : rule.namespace().name())
                .setDeny(rule.effect() == Rule.Effect.DENY)
                .setSubject(rule.subject())
                .setAddress(rule.address().equals(Rule.ANY) ? "" : rule.address())
                .setKind(AccessResourceKind.valueOf(PREFIX + rule.kind().name()))
                .setName(rule.name())
                .setPrefix(rule.isPrefix())
                .setOperation(AccessOperation.valueOf(PREFIX + rule.operation().name()))
                .build();
    }

    static List<Rule> rules(List<AccessRule> rules, Namespace current) {
        return rules.stream().map(rule -> rule(rule, current)).toList();
    }

    private static Rule rule(AccessRule rule, Namespace current) {
        Rule converted = new Rule(
                rule.getDeny() ? Rule.Effect.DENY : Rule.Effect.ALLOW,
                rule.getSubject(),
                rule.getAddress().isEmpty() ? Rule.ANY : rule.getAddress(),
                rule.getNamespace().isEmpty() ? current : new Namespace(rule.getNamespace()),
                kind(rule.getKind()),
                rule.getName(),
                rule.getPrefix(),
                operation(rule.getOperation()));
        if (RuleMarker.of(converted) != null) {
            throw Faults.invalid("rules", "The address in a rule must be an IP address or *.");
        }
        return converted;
    }

    static Resource.Kind kind(AccessResourceKind kind) {
        if (kind == AccessResourceKind.UNRECOGNIZED || kind.getNumber() == 0) {
            throw Faults.invalid("", "The resource type is missing or unknown.");
        }
        return Resource.Kind.valueOf(kind.name().substring(PREFIX.length()));
    }

    static Operation operation(AccessOperation operation) {
        if (operation == AccessOperation.UNRECOGNIZED || operation.getNumber() == 0) {
            throw Faults.invalid("", "The operation is missing or unknown.");
        }
        return Operation.valueOf(operation.name().substring(PREFIX.length()));
    }
}
