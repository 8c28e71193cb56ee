package io.millrace.broker.metadata.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.DeletedUser;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.Secret;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.AccessRows;
import io.millrace.internal.v1.LoginMethod;
import io.millrace.internal.v1.ResourceKind;
import io.millrace.internal.v1.RuleEffect;
import io.millrace.internal.v1.RuleOperation;
import io.millrace.internal.v1.RuleRow;
import io.millrace.internal.v1.ScramMechanism;
import io.millrace.internal.v1.Sealed;
import io.millrace.internal.v1.TokenRow;
import io.millrace.internal.v1.UserRow;
import io.millrace.internal.v1.VerifierRow;
import io.millrace.protocol.RowGroups;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Converts users, tokens and rules to and from their rows. Pure. */
final class AccessCodec {
    private AccessCodec() {}

    /** Returns all rows in messages of about this size; there is at least one. */
    static List<AccessRows> parts(AccessImage access, int bytes) {
        List<Message> rows = new ArrayList<>();
        access.users().values().forEach(user -> rows.add(row(user)));
        access.deleted().values().forEach(user -> rows.add(row(user)));
        access.tokens().values().forEach(token -> rows.add(row(token)));
        access.storedRules().forEach(rule -> rows.add(row(rule)));
        return rows.isEmpty()
                ? List.of(AccessRows.getDefaultInstance())
                : RowGroups.of(rows, bytes).stream().map(AccessCodec::part).toList();
    }

    private static AccessRows part(List<Message> rows) {
        AccessRows.Builder part = AccessRows.newBuilder();
        for (Message row : rows) {
            if (row instanceof UserRow user) {
                part.addUsers(user);
            } else if (row instanceof TokenRow token) {
                part.addTokens(token);
            } else if (row instanceof RuleRow rule) {
                part.addRules(rule);
            }
        }
        return part.build();
    }

    static AccessImage image(AccessRows rows) {
        return image(rows.getUsersList(), rows.getTokensList(), rows.getRulesList());
    }

    static AccessImage image(Collection<UserRow> users, Collection<TokenRow> tokens, Collection<RuleRow> rules) {
        if (users.isEmpty() && tokens.isEmpty() && rules.isEmpty()) {
            return AccessImage.EMPTY;
        }
        Map<String, User> byName = new HashMap<>();
        Map<String, DeletedUser> deleted = new HashMap<>();
        for (UserRow row : users) {
            if (row.getDeleted()) {
                deleted.put(
                        row.getName(),
                        new DeletedUser(row.getName(), row.getCertificatesSinceMillis(), row.getDisabled()));
            } else {
                byName.put(row.getName(), user(row));
            }
        }
        Map<String, Token> byId = new HashMap<>();
        tokens.forEach(row -> byId.put(row.getId(), token(row)));
        return new AccessImage(byName, deleted, byId, new TreeSet<>(rules(rules)));
    }

    static UserRow row(User user) {
        return UserRow.newBuilder()
                .setName(user.name())
                .setMethod(
                        switch (user.method()) {
                            case PASSWORD -> LoginMethod.BY_PASSWORD;
                            case CERTIFICATE -> LoginMethod.BY_CERTIFICATE;
                            case OIDC -> LoginMethod.BY_OIDC;
                        })
                .addAllRoles(user.roles().stream().sorted().toList())
                .setAdministrator(user.isAdministrator())
                .setNamespace(user.namespace().stored())
                .setCertificatesSinceMillis(user.certificatesSinceMillis())
                .addAllVerifiers(verifierRows(user.verifiers()))
                .setDisabled(user.isDisabled())
                .build();
    }

    static UserRow row(DeletedUser user) {
        return UserRow.newBuilder()
                .setName(user.name())
                .setCertificatesSinceMillis(user.certificatesSinceMillis())
                .setDisabled(user.isDisabled())
                .setDeleted(true)
                .build();
    }

    static List<VerifierRow> verifierRows(List<ScramVerifier> verifiers) {
        return verifiers.stream()
                .map(verifier -> VerifierRow.newBuilder()
                        .setMechanism(
                                ScramMechanism.valueOf(verifier.mechanism().name()))
                        .setSalt(ByteString.copyFrom(verifier.salt()))
                        .setRounds(verifier.rounds())
                        .setStoredKey(sealed(verifier.storedKey()))
                        .setServerKey(sealed(verifier.serverKey()))
                        .build())
                .toList();
    }

    static List<ScramVerifier> verifiers(List<VerifierRow> rows) {
        return rows.stream().map(AccessCodec::verifier).toList();
    }

    static User user(UserRow row) {
        return new User(
                row.getName(),
                switch (row.getMethod()) {
                    case BY_PASSWORD -> User.Method.PASSWORD;
                    case BY_CERTIFICATE -> User.Method.CERTIFICATE;
                    case BY_OIDC -> User.Method.OIDC;
                    case UNRECOGNIZED -> throw unknown("login method");
                },
                Set.copyOf(row.getRolesList()),
                row.getAdministrator(),
                verifiers(row.getVerifiersList()),
                row.getCertificatesSinceMillis(),
                Namespace.ofStored(row.getNamespace()),
                row.getDisabled());
    }

    private static ScramVerifier verifier(VerifierRow row) {
        if (row.getMechanism() == ScramMechanism.UNRECOGNIZED) {
            throw unknown("mechanism");
        }
        if (row.getRounds() < ScramVerifier.MIN_ROUNDS || row.getRounds() > ScramVerifier.MAX_ROUNDS) {
            throw new IllegalArgumentException("invalid iteration count of a SCRAM verifier: " + row.getRounds());
        }
        return new ScramVerifier(
                ScramVerifier.Mechanism.valueOf(row.getMechanism().name()),
                row.getSalt().toByteArray(),
                row.getRounds(),
                secret(row.getStoredKey()),
                secret(row.getServerKey()));
    }

    static TokenRow row(Token token) {
        return TokenRow.newBuilder()
                .setId(token.id())
                .setUser(token.user())
                .setName(token.name())
                .setSession(token.isSession())
                .setCreatedMillis(token.createdMillis())
                .setExpiresMillis(token.expiresMillis())
                .setHash(sealed(token.hash()))
                .setParent(token.parent())
                .build();
    }

    static Token token(TokenRow row) {
        return new Token(
                row.getId(),
                row.getUser(),
                row.getName(),
                row.getSession(),
                row.getCreatedMillis(),
                row.getExpiresMillis(),
                secret(row.getHash()),
                row.getParent());
    }

    static List<RuleRow> rows(Collection<Rule> rules) {
        return rules.stream().map(AccessCodec::row).toList();
    }

    static List<Rule> rules(Collection<RuleRow> rows) {
        return rows.stream().map(AccessCodec::rule).toList();
    }

    static RuleRow row(Rule rule) {
        return RuleRow.newBuilder()
                .setEffect(RuleEffect.valueOf(rule.effect().name()))
                .setSubject(rule.subject())
                .setAddress(rule.address())
                .setNamespace(rule.namespace().stored())
                .setKind(ResourceKind.valueOf(rule.kind().name()))
                .setName(rule.name())
                .setPrefix(rule.isPrefix())
                .setOperation(RuleOperation.valueOf(rule.operation().name()))
                .build();
    }

    private static Rule rule(RuleRow row) {
        if (row.getEffect() == RuleEffect.UNRECOGNIZED
                || row.getKind().getNumber() <= 0
                || row.getOperation().getNumber() <= 0) {
            throw unknown("value in a rule");
        }
        return new Rule(
                Rule.Effect.valueOf(row.getEffect().name()),
                row.getSubject(),
                row.getAddress(),
                Namespace.ofStored(row.getNamespace()),
                Resource.Kind.valueOf(row.getKind().name()),
                row.getName(),
                row.getPrefix(),
                Operation.valueOf(row.getOperation().name()));
    }

    private static Sealed sealed(Secret secret) {
        return Sealed.newBuilder()
                .setValue(ByteString.copyFrom(secret.reveal()))
                .build();
    }

    private static Secret secret(Sealed sealed) {
        return new Secret(sealed.getValue().toByteArray());
    }

    private static IllegalArgumentException unknown(String what) {
        return new IllegalArgumentException("unknown " + what);
    }
}
