package io.millrace.broker.access;

import io.millrace.broker.name.Namespace;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** All users, tokens and rules at one moment, as part of the cluster's metadata. Immutable and pure. */
public final class AccessImage {
    public static final AccessImage EMPTY = new AccessImage(Map.of(), Map.of(), Map.of(), new TreeSet<>());

    private final Map<String, User> users;
    private final Map<String, DeletedUser> deleted;
    private final Map<String, Token> tokens;
    private final SortedSet<Rule> stored;
    private final Rules rules;

    /**
     * @param users by name
     * @param deleted by name; none has the name of a user
     * @param tokens by id
     */
    public AccessImage(
            Map<String, User> users,
            Map<String, DeletedUser> deleted,
            Map<String, Token> tokens,
            SortedSet<Rule> rules) {
        this(Map.copyOf(users), Map.copyOf(deleted), Map.copyOf(tokens), new TreeSet<>(rules), new Rules(rules));
    }

    private AccessImage(
            Map<String, User> users,
            Map<String, DeletedUser> deleted,
            Map<String, Token> tokens,
            SortedSet<Rule> stored,
            Rules rules) {
        this.users = users;
        this.deleted = deleted;
        this.tokens = tokens;
        this.stored = stored;
        this.rules = rules;
    }

    public Map<String, User> users() {
        return users;
    }

    public Map<String, DeletedUser> deleted() {
        return deleted;
    }

    public Map<String, Token> tokens() {
        return tokens;
    }

    /** Returns the rules in a stable order. */
    public Set<Rule> storedRules() {
        return Collections.unmodifiableSortedSet(stored);
    }

    /** Returns a hash of the rules that apply to a user. */
    public int rulesHash(User user) {
        Set<String> subjects = user.subjects();
        return stored.stream()
                .filter(rule -> subjects.contains(rule.subject()) || CertificateName.in(rule) != null)
                .mapToInt(rule -> rule.toString().hashCode())
                .sum();
    }

    public Rules rules() {
        return rules;
    }

    public @Nullable User user(String name) {
        return users.get(name);
    }

    /** Whether no credential of this name is valid. */
    public boolean isDisabled(String name) {
        User user = users.get(name);
        DeletedUser earlier = deleted.get(name);
        return user == null ? earlier != null && earlier.isDisabled() : user.isDisabled();
    }

    /** Returns the time before which the certificates of a new user of this name are revoked; 0: none is. */
    public long certificatesSinceMillis(String name) {
        DeletedUser earlier = deleted.get(name);
        return earlier == null ? 0 : earlier.certificatesSinceMillis();
    }

    /** Adds or replaces a user. It also replaces a deleted user of its name. */
    public AccessImage withUser(User user) {
        Map<String, User> next = new HashMap<>(users);
        next.put(user.name(), user);
        Map<String, DeletedUser> nextDeleted = new HashMap<>(deleted);
        nextDeleted.remove(user.name());
        return new AccessImage(Map.copyOf(next), Map.copyOf(nextDeleted), tokens, stored, rules);
    }

    /** Removes a user, its tokens and its rules. */
    public AccessImage withoutUser(String name) {
        Map<String, User> nextUsers = new HashMap<>(users);
        nextUsers.remove(name);
        Map<String, Token> nextTokens = new HashMap<>(tokens);
        nextTokens.values().removeIf(token -> token.user().equals(name));
        SortedSet<Rule> nextRules = new TreeSet<>(stored);
        nextRules.removeIf(rule -> rule.subject().equals("user:" + name));
        return new AccessImage(nextUsers, deleted, nextTokens, nextRules);
    }

    public AccessImage withDeleted(DeletedUser user) {
        Map<String, DeletedUser> next = new HashMap<>(deleted);
        next.put(user.name(), user);
        return new AccessImage(users, Map.copyOf(next), tokens, stored, rules);
    }

    /**
     * Returns the DENY rules that must stay after the deletion of a user, as rules for its name. A user of an identity
     * provider logs in without its row, so those of the roles in the row count too.
     */
    public List<Rule> denials(User user) {
        String own = "user:" + user.name();
        Set<String> subjects = user.method() == User.Method.OIDC ? user.subjects() : Set.of(own);
        return stored.stream()
                .filter(rule -> rule.effect() == Rule.Effect.DENY)
                .filter(rule -> !rule.subject().equals(Rule.ANY) && subjects.contains(rule.subject()))
                .map(rule -> rule.withSubject(own))
                .toList();
    }

    /** Removes the rules of a namespace. */
    public AccessImage withoutRules(Namespace namespace) {
        SortedSet<Rule> next = new TreeSet<>(stored);
        return next.removeIf(rule -> rule.namespace().equals(namespace)) ? withRules(next) : this;
    }

    /** Replaces the tokens. A token whose parent is missing is removed, too. */
    public AccessImage withTokens(Map<String, Token> next) {
        Map<String, Token> kept = new HashMap<>(next);
        boolean hasChanged;
        do {
            hasChanged =
                    kept.values().removeIf(token -> !token.parent().isEmpty() && !kept.containsKey(token.parent()));
        } while (hasChanged);
        return new AccessImage(users, deleted, Map.copyOf(kept), stored, rules);
    }

    public AccessImage withRules(SortedSet<Rule> next) {
        return new AccessImage(users, deleted, tokens, next);
    }

    @Override
    public boolean equals(Object other) {
        return this == other
                || (other instanceof AccessImage that
                        && users.equals(that.users)
                        && deleted.equals(that.deleted)
                        && tokens.equals(that.tokens)
                        && stored.equals(that.stored));
    }

    @Override
    public int hashCode() {
        return 31 * users.hashCode() + stored.hashCode();
    }

    /** Returns the sizes only. */
    @Override
    public String toString() {
        return users.size() + " users, " + tokens.size() + " tokens, " + stored.size() + " rules";
    }
}
