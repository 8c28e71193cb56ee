package io.millrace.tiered.restore;

import com.google.common.collect.Sets;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.DeletedUser;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.restore.RestoreChanges;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The users, tokens and rules that the restore of a cluster brings back. It grants only what the restore point and all
 * later metadata agree on, and keeps the restrictions of each. The newest metadata alone may have an intruder's user.
 * Immutable.
 *
 * @param stored the access at the restore point
 */
record RestoredAccess(AccessImage stored, AccessImage restored) {
    /**
     * @param newest the newest intact restore point of the same repository
     * @param own this cluster's metadata. It is later than the cluster's own restore points. It also counts as later
     *     than those of a repository from which it has received its access, because it may have revoked some since
     */
    static RestoredAccess of(RestorePoint point, RestorePoint newest, ClusterImage own) {
        AccessImage stored = point.image().access();
        AccessImage agreed = agreed(stored, newest.image().access());
        boolean isOwnLater = point.isOf(own)
                || RestoreChanges.sources(own.backups().restore())
                        .contains(IdBytes.of(UUID.fromString(point.repository().id())));
        return new RestoredAccess(stored, isOwnLater ? agreed(agreed, own.access()) : agreed);
    }

    static AccessImage agreed(AccessImage earlier, AccessImage later) {
        Map<String, User> users = new HashMap<>();
        Map<String, DeletedUser> deleted = new HashMap<>(earlier.deleted());
        later.deleted().forEach((name, user) -> deleted.merge(name, user, RestoredAccess::stricter));
        SortedSet<Rule> rules = new TreeSet<>(Sets.union(earlier.storedRules(), later.storedRules()));
        rules.removeIf(rule -> rule.effect() == Rule.Effect.ALLOW
                && !(earlier.storedRules().contains(rule) && later.storedRules().contains(rule)));
        for (User now : later.users().values()) {
            User before = earlier.user(now.name());
            if (before != null) {
                users.put(now.name(), before.equals(now) ? now : disabled(before, now));
            } else {
                // A certificate or an identity provider can prove the name of a user that is not restored.
                rules.addAll(later.denials(now));
                DeletedUser restrictions = DeletedUser.of(now);
                if (restrictions != null) {
                    deleted.merge(now.name(), restrictions, RestoredAccess::stricter);
                }
            }
        }
        Map<String, Token> tokens = new HashMap<>(earlier.tokens());
        tokens.values()
                .removeIf(token -> !later.tokens().containsKey(token.id())
                        || !Objects.equals(earlier.user(token.user()), later.user(token.user())));
        return new AccessImage(users, deleted, Map.of(), rules).withTokens(tokens);
    }

    private static User disabled(User before, User now) {
        return new User(
                now.name(),
                now.method(),
                Sets.intersection(before.roles(), now.roles()),
                before.isAdministrator() && now.isAdministrator(),
                List.of(),
                Math.max(before.certificatesSinceMillis(), now.certificatesSinceMillis()),
                before.namespace(),
                true);
    }

    private static DeletedUser stricter(DeletedUser one, DeletedUser other) {
        return new DeletedUser(
                one.name(),
                Math.max(one.certificatesSinceMillis(), other.certificatesSinceMillis()),
                one.isDisabled() || other.isDisabled());
    }

    List<String> deletedUsers() {
        return List.copyOf(
                Sets.difference(stored.users().keySet(), restored.users().keySet()));
    }

    List<String> changedUsers() {
        return restored.users().values().stream()
                .filter(user -> !user.equals(stored.user(user.name())))
                .map(User::name)
                .toList();
    }

    /** Returns the tokens that are left out, except those of logins. */
    List<String> revokedTokens() {
        return stored.tokens().values().stream()
                .filter(token -> !token.isSession() && !restored.tokens().containsKey(token.id()))
                .map(token -> token.id() + " of " + token.user())
                .toList();
    }

    List<Rule> removedRules() {
        return List.copyOf(Sets.difference(stored.storedRules(), restored.storedRules()));
    }

    List<Rule> addedRules() {
        return List.copyOf(Sets.difference(restored.storedRules(), stored.storedRules()));
    }
}
