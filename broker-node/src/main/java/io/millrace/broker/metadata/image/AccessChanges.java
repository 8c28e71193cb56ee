package io.millrace.broker.metadata.image;

import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Changes the users, tokens and rules in a {@link ClusterImage}. Pure; the limits are part of the storage format. */
public final class AccessChanges {
    static final int MAX_USERS = 10_000;
    static final int MAX_RULES = 10_000;

    /** Maximum number of sessions of a user, and of its other tokens. */
    static final int MAX_TOKENS = 100;

    private AccessChanges() {}

    /**
     * Creates or replaces a user. A change that was derived from an outdated user is refused: it would undo another one.
     *
     * @param replaced the user from which the new one was derived; null: the user must not exist yet
     */
    public static Outcome putUser(ClusterImage image, User user, @Nullable User replaced) {
        AccessImage access = image.access();
        User known = access.user(user.name());
        String fault = user.fault();
        if (fault == null && known != null && !known.equals(replaced) && !known.equals(user)) {
            fault = replaced == null
                    ? "A user of this name exists."
                    : "The user is not changed, because another change came first. Try again.";
        }
        if (fault == null && replaced != null && known == null) {
            fault = "There is no such user.";
        }
        if (fault == null && known == null && access.users().size() >= MAX_USERS) {
            fault = "There are " + MAX_USERS + " users, which is the maximum.";
        }
        if (fault == null && known != null && !user.isAdministrator() && isLastAdministrator(access, known)) {
            fault = "This is the last administrator. Create another one first.";
        }
        if (fault != null) {
            return refused("user/" + user.name(), fault);
        }
        if (!image.namespaces().contains(user.namespace())) {
            return new Outcome.Refused(user.namespace().unknown());
        }
        if (user.equals(known)) {
            return new Outcome.Unchanged();
        }
        AccessImage next = access.withUser(user);
        if (known != null && !known.verifiers().equals(user.verifiers())) {
            Map<String, Token> kept = new HashMap<>(access.tokens());
            kept.values().removeIf(token -> token.isSession() && token.user().equals(user.name()));
            next = next.withTokens(kept);
        }
        return changed(image, next);
    }

    /** Removes a user with its tokens and its rules. */
    public static Outcome removeUser(ClusterImage image, String name) {
        User known = image.access().user(name);
        if (known == null) {
            return refused("user/" + name, "There is no such user.");
        }
        return isLastAdministrator(image.access(), known)
                ? refused("user/" + name, "This is the last administrator. Create another one first.")
                : changed(image, image.access().withoutUser(name));
    }

    private static boolean isLastAdministrator(AccessImage access, User user) {
        return user.isAdministrator()
                && access.users().values().stream()
                                .filter(User::isAdministrator)
                                .count()
                        == 1;
    }

    /**
     * Adds a token. Removes those that had expired when it was made, and the oldest session where there are too many.
     *
     * @param checked for a session, the verifiers that accepted the password: they must still be the user's
     */
    public static Outcome putToken(ClusterImage image, Token token, List<ScramVerifier> checked) {
        AccessImage access = image.access();
        if (token.equals(access.tokens().get(token.id()))) {
            return new Outcome.Unchanged();
        }
        User user = access.user(token.user());
        if (user == null) {
            return refused("user/" + token.user(), "There is no such user.");
        }
        if (token.isSession() && !user.verifiers().equals(checked)) {
            return new Outcome.Refused(Fault.of(
                    ErrorCode.UNAUTHENTICATED,
                    "",
                    "The login is not valid, because the password has just changed. Log in with the new one."));
        }
        Map<String, Token> next = new HashMap<>(access.tokens());
        next.values().removeIf(each -> each.isExpired(token.createdMillis()));
        List<Token> alike = next.values().stream()
                .filter(each -> each.user().equals(token.user()) && each.isSession() == token.isSession())
                .sorted(Comparator.comparingLong(Token::createdMillis).thenComparing(Token::id))
                .toList();
        if (alike.size() >= MAX_TOKENS) {
            if (!token.isSession()) {
                return refused("user/" + token.user(), "The user has " + MAX_TOKENS + " tokens. Revoke some first.");
            }
            next.remove(alike.get(0).id());
        }
        next.put(token.id(), token);
        return changed(image, access.withTokens(next));
    }

    public static Outcome removeToken(ClusterImage image, String id) {
        Map<String, Token> next = new HashMap<>(image.access().tokens());
        return next.remove(id) == null
                ? new Outcome.Unchanged()
                : changed(image, image.access().withTokens(next));
    }

    public static Outcome putRules(ClusterImage image, Collection<Rule> rules) {
        for (Rule rule : rules) {
            String fault = rule.fault();
            if (fault != null) {
                return refused("rules", fault);
            }
            if (!image.namespaces().contains(rule.namespace())) {
                return new Outcome.Refused(rule.namespace().unknown());
            }
        }
        NavigableSet<Rule> next = new TreeSet<>(image.access().storedRules());
        if (!next.addAll(rules)) {
            return new Outcome.Unchanged();
        }
        return next.size() > MAX_RULES
                ? refused("rules", "There are at most " + MAX_RULES + " rules. Use prefixes and roles.")
                : changed(image, image.access().withRules(next));
    }

    public static Outcome removeRules(ClusterImage image, Collection<Rule> rules) {
        NavigableSet<Rule> next = new TreeSet<>(image.access().storedRules());
        rules.forEach(next::remove); // removeAll would search the list for each stored rule
        return next.size() == image.access().storedRules().size()
                ? new Outcome.Unchanged()
                : changed(image, image.access().withRules(next));
    }

    private static Outcome changed(ClusterImage image, AccessImage next) {
        if (image.formats() < Formats.SECOND) {
            return refused("cluster", "Users, tokens and rules need formats " + Formats.SECOND + ".");
        }
        return new Outcome.Changed(image.withAccess(next), -1);
    }

    private static Outcome refused(String resource, String message) {
        return new Outcome.Refused(Fault.of(ErrorCode.INVALID_REQUEST, resource, message));
    }
}
