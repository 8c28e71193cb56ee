package io.millrace.tiered.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.DeletedUser;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.Secret;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.name.Namespace;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RestoredAccessTest {
    private static final AccessImage BEFORE = AccessImage.EMPTY
            .withUser(user("ann", false))
            .withUser(user("bob", true))
            .withTokens(tokens(token("1", "ann"), token("2", "ann"), token("3", "bob")));

    private static User user(String name, boolean isAdministrator) {
        return new User(name, User.Method.PASSWORD, Set.of(), isAdministrator, List.of());
    }

    private static Token token(String id, String user) {
        return new Token(id, user, "", false, 0, Long.MAX_VALUE, new Secret(new byte[32]), "");
    }

    private static Map<String, Token> tokens(Token... all) {
        return Arrays.stream(all).collect(Collectors.toMap(Token::id, token -> token));
    }

    private static Rule rule(Rule.Effect effect, String topic) {
        return new Rule(effect, "user:ann", Rule.ANY, Resource.Kind.TOPIC, topic, false, Operation.READ);
    }

    private static RestoredAccess restore(AccessImage earlier, AccessImage later) {
        return new RestoredAccess(earlier, RestoredAccess.agreed(earlier, later));
    }

    @Test
    void unchangedAccessIsRestoredWhole() {
        assertThat(restore(BEFORE, BEFORE).restored()).isEqualTo(BEFORE);
    }

    @Test
    void deletedUsersAndRevokedTokensStayOutAndLaterOnesAreNotAdded() {
        RestoredAccess access = restore(
                BEFORE,
                BEFORE.withoutUser("bob")
                        .withUser(user("intruder", true))
                        .withTokens(tokens(token("1", "ann"), token("4", "intruder"))));

        assertThat(access.restored().users()).containsOnlyKeys("ann");
        assertThat(access.restored().tokens()).containsOnlyKeys("1");
        assertThat(access.deletedUsers()).containsExactly("bob");
        assertThat(access.revokedTokens()).containsExactlyInAnyOrder("2 of ann", "3 of bob");
    }

    @Test
    void aChangedUserIsDisabledAndHasTheLesserRights() {
        RestoredAccess access =
                restore(BEFORE, BEFORE.withUser(user("ann", true)).withUser(user("bob", false)));

        assertThat(access.restored().users().values())
                .hasSize(2)
                .allMatch(user -> user.isDisabled() && !user.isAdministrator());
        assertThat(access.restored().tokens()).isEmpty();
        assertThat(access.changedUsers()).containsExactlyInAnyOrder("ann", "bob");
    }

    @Test
    void aRuleAllowsOnlyIfBothHaveItAndDeniesIfEitherHasIt() {
        Rule kept = rule(Rule.Effect.ALLOW, "kept");
        Rule removed = rule(Rule.Effect.ALLOW, "removed");
        Rule earlier = rule(Rule.Effect.DENY, "earlier");
        Rule later = rule(Rule.Effect.DENY, "later");

        RestoredAccess access = restore(
                BEFORE.withRules(new TreeSet<>(List.of(kept, removed, earlier))),
                BEFORE.withRules(new TreeSet<>(List.of(kept, rule(Rule.Effect.ALLOW, "added"), later))));

        assertThat(access.restored().storedRules()).containsExactlyInAnyOrder(kept, earlier, later);
        assertThat(access.removedRules()).containsExactly(removed);
        assertThat(access.addedRules()).containsExactly(later);
    }

    @Test
    void laterRestrictionsOfExternalNamesAreKept() {
        User disabled = new User("eve", User.Method.OIDC, Set.of(), false, List.of(), 0, Namespace.DEFAULT, true);

        AccessImage restored = RestoredAccess.agreed(
                BEFORE, BEFORE.withUser(disabled).withoutUser("bob").withDeleted(new DeletedUser("bob", 7, false)));

        assertThat(restored.isDisabled("eve")).isTrue();
        assertThat(restored.certificatesSinceMillis("bob")).isEqualTo(7);
    }
}
