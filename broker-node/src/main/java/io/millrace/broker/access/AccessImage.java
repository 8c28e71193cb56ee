package io.millrace.broker.access;

import io.millrace.broker.name.Namespace;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** All users, tokens and rules at one moment, as part of the cluster's metadata. Immutable and pure. */
public final class AccessImage {
    public static final AccessImage EMPTY = new AccessImage(Map.of(), Map.of(), new TreeSet<>());

    private final Map<String, User> users;
    private final Map<String, Token> tokens;
    private final SortedSet<Rule> stored;
    private final Rules rules;

    /**
     * @param users by name
     * @param tokens by id
     */
    public AccessImage(Map<String, User> users, Map<String, Token> tokens, SortedSet<Rule> rules) {
        this(Map.copyOf(users), Map.copyOf(tokens), new TreeSet<>(rules), new Rules(rules));
    }

    private AccessImage(Map<String, User> users, Map<String, Token> tokens, SortedSet<Rule> stored, Rules rules) {
        this.users = users;
        this.tokens = tokens;
        this.stored = stored;
        this.rules = rules;
    }

    public Map<String, User> users() {
        return users;
    }

    public Map<String, Token> tokens() {
        return tokens;
    }

    /** Returns the rules in a stable order. */
    public Set<Rule> storedRules() {
        return Collections.unmodifiableSortedSet(stored);
    }

    public Rules rules() {
        return rules;
    }

    public @Nullable User user(String name) {
        return users.get(name);
    }

    public AccessImage withUser(User user) {
        Map<String, User> next = new HashMap<>(users);
        next.put(user.name(), user);
        return new AccessImage(Map.copyOf(next), tokens, stored, rules);
    }

    /** Removes a user, its tokens and its rules. */
    public AccessImage withoutUser(String name) {
        Map<String, User> nextUsers = new HashMap<>(users);
        nextUsers.remove(name);
        Map<String, Token> nextTokens = new HashMap<>(tokens);
        nextTokens.values().removeIf(token -> token.user().equals(name));
        SortedSet<Rule> nextRules = new TreeSet<>(stored);
        nextRules.removeIf(rule -> rule.subject().equals("user:" + name));
        return new AccessImage(nextUsers, nextTokens, nextRules);
    }

    /** Removes the rules of a namespace. */
    public AccessImage withoutRules(Namespace namespace) {
        SortedSet<Rule> next = new TreeSet<>(stored);
        return next.removeIf(rule -> rule.namespace().equals(namespace)) ? withRules(next) : this;
    }

    public AccessImage withTokens(Map<String, Token> next) {
        return new AccessImage(users, Map.copyOf(next), stored, rules);
    }

    public AccessImage withRules(SortedSet<Rule> next) {
        return new AccessImage(users, tokens, next);
    }

    @Override
    public boolean equals(Object other) {
        return this == other
                || (other instanceof AccessImage that
                        && users.equals(that.users)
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
