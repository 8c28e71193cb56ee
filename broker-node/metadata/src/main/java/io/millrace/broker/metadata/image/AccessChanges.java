package io.millrace.broker.metadata.image;

import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.DeletedUser;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.Formats.Capability;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.error.ErrorCode;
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
    public static final int MAX_RULES = 10_000;

    /** Maximum number of characters in the names of all rules. */
    static final int MAX_RULE_CHARACTERS = 4 << 20;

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
                    ? "A user with this name already exists."
                    : "Cannot update the user because of a concurrent change. Try again.";
        }
        if (fault == null
                && known == null
                && user.certificatesSinceMillis() < access.certificatesSinceMillis(user.name())) {
            fault = "Cannot create the user, because a user with this name has just been deleted. Try again.";
        }
        if (fault == null && replaced != null && known == null) {
            fault = "There is no such user.";
        }
        if (fault == null && known == null && access.users().size() >= MAX_USERS) {
            fault = "The maximum number of users (" + MAX_USERS + ") has been reached.";
        }
        if (fault == null && known != null && !isAdministrator(user) && isLastAdministrator(access, known)) {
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

    /**
     * Removes a user with its tokens and its rules. What restricts its name stays: the DENY rules, the
     * revocation of certificates, and that it is disabled.
     */
    public static Outcome removeUser(ClusterImage image, String name) {
        AccessImage access = image.access();
        User known = access.user(name);
        if (known == null) {
            return refused("user/" + name, "There is no such user.");
        }
        if (isLastAdministrator(access, known)) {
            return refused("user/" + name, "This is the last administrator. Create another one first.");
        }
        AccessImage next = access.withoutUser(name);
        if (!image.has(Capability.DELETED_USERS)) {
            return changed(image, next);
        }
        DeletedUser deleted = DeletedUser.of(known);
        if (deleted != null && access.deleted().size() >= MAX_USERS) {
            return refused(
                    "user/" + name,
                    "Cannot delete the user: the cluster already stores the maximum number of revocations for"
                            + " deleted users ("
                            + MAX_USERS + "). Disable the user instead.");
        }
        NavigableSet<Rule> rules = new TreeSet<>(next.storedRules());
        rules.addAll(access.denials(known));
        return changedRules(
                image.withoutQuotas(QuotaEntity.ofUser(name)),
                deleted == null ? next : next.withDeleted(deleted),
                rules);
    }

    private static boolean isLastAdministrator(AccessImage access, User user) {
        return isAdministrator(user)
                && access.users().values().stream()
                                .filter(AccessChanges::isAdministrator)
                                .count()
                        == 1;
    }

    private static boolean isAdministrator(User user) {
        return user.isAdministrator() && !user.isDisabled();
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
            return Outcome.refused(
                    ErrorCode.UNAUTHENTICATED,
                    "",
                    "Login failed because the password has just changed. Log in with the new password.");
        }
        if (!token.parent().isEmpty() && !access.tokens().containsKey(token.parent())) {
            return Outcome.refused(
                    ErrorCode.UNAUTHENTICATED,
                    "",
                    "Cannot create the token, because the login session has ended. Log in again.");
        }
        Map<String, Token> next = new HashMap<>(access.tokens());
        next.values().removeIf(each -> each.isExpired(token.createdMillis()));
        List<Token> alike = next.values().stream()
                .filter(each -> each.user().equals(token.user()) && each.isSession() == token.isSession())
                .sorted(Comparator.comparingLong(Token::createdMillis).thenComparing(Token::id))
                .toList();
        if (alike.size() >= MAX_TOKENS) {
            if (!token.isSession()) {
                return refused(
                        "user/" + token.user(),
                        "The user already has the maximum of " + MAX_TOKENS + " tokens. Revoke some first.");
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
            String fault = rule.formatFault();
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
        return changedRules(image, image.access(), next);
    }

    private static Outcome changedRules(ClusterImage image, AccessImage access, NavigableSet<Rule> rules) {
        if (rules.size() > MAX_RULES) {
            return refused(
                    "rules",
                    "The cluster allows at most " + MAX_RULES
                            + " ACL rules. Use prefixes and roles to reduce their number.");
        }
        if (rules.stream().mapToLong(rule -> rule.name().length()).sum() > MAX_RULE_CHARACTERS) {
            return refused(
                    "rules",
                    "The names in all ACL rules must not exceed " + MAX_RULE_CHARACTERS
                            + " characters in total. Use prefixes.");
        }
        return changed(image, access.withRules(rules));
    }

    public static Outcome removeRules(ClusterImage image, Collection<Rule> rules) {
        NavigableSet<Rule> next = new TreeSet<>(image.access().storedRules());
        rules.forEach(next::remove); // removeAll would search the list for each stored rule
        return next.size() == image.access().storedRules().size()
                ? new Outcome.Unchanged()
                : changed(image, image.access().withRules(next));
    }

    private static Outcome changed(ClusterImage image, AccessImage next) {
        return Outcome.changed(image.withAccess(next));
    }

    private static Outcome refused(String resource, String message) {
        return Outcome.refused(ErrorCode.INVALID_REQUEST, resource, message);
    }
}
