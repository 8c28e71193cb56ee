package io.millrace.broker.metadata.image;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.Secret;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.replica.MetadataRows;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.storage.Family;
import io.millrace.storage.index.MemoryRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class AccessChangesTest {
    private static final Path GOLDEN = Path.of("src", "test", "resources", "golden", "v2", "access.txt");
    private static final User ANN = withPassword(user("ann", true, "ops"), 1);

    private static ClusterImage current() {
        return changed(ClusterImageTest.formed(1).raiseFormats(2));
    }

    private static User user(String name, boolean isAdministrator, String... roles) {
        return new User(name, User.Method.PASSWORD, Set.of(roles), isAdministrator, List.of());
    }

    private static User withPassword(User user, int first) {
        byte[] salt = new byte[16];
        salt[0] = (byte) first;
        ScramVerifier verifier = new ScramVerifier(
                ScramVerifier.Mechanism.SCRAM_SHA_256,
                salt,
                10_000,
                new Secret(new byte[32]),
                new Secret(new byte[32]));
        return new User(user.name(), user.method(), user.roles(), user.isAdministrator(), List.of(verifier));
    }

    private static Token token(String id, String user, boolean isSession, long created) {
        return new Token(id, user, "ci", isSession, created, created + 1_000, new Secret(new byte[32]), "");
    }

    private static Rule rule(String subject, String prefix) {
        return new Rule(Rule.Effect.ALLOW, subject, Rule.ANY, Resource.Kind.TOPIC, prefix, true, Operation.READ);
    }

    private static ClusterImage full() {
        ClusterImage image = changed(AccessChanges.putUser(current(), ANN, null));
        image = changed(AccessChanges.putUser(image, user("ci", false), null));
        image = changed(AccessChanges.putToken(image, token("0011223344556677", "ci", false, 5), List.of()));
        return changed(AccessChanges.putRules(image, List.of(rule("user:ci", "orders-"), rule("role:ops", ""))));
    }

    @Test
    void aUserLeavesWithItsTokensAndRules() {
        ClusterImage image = changed(AccessChanges.removeUser(full(), "ci"));
        assertThat(image.access().users()).containsOnlyKeys("ann");
        assertThat(image.access().tokens()).isEmpty();
        assertThat(image.access().storedRules()).containsExactly(rule("role:ops", ""));
    }

    @Test
    void theLastAdministratorStays() {
        assertThat(AccessChanges.removeUser(full(), "ann")).isInstanceOf(Outcome.Refused.class);
        assertThat(AccessChanges.putUser(full(), user("ann", false), ANN)).isInstanceOf(Outcome.Refused.class);
        ClusterImage two = changed(AccessChanges.putUser(full(), user("bob", true), null));
        assertThat(changed(AccessChanges.removeUser(two, "ann")).access().users())
                .containsOnlyKeys("bob", "ci");
    }

    @Test
    void aNewPasswordEndsTheSessionsButNotTheTokens() {
        ClusterImage image = changed(AccessChanges.putToken(full(), token("a", "ann", true, 10), ANN.verifiers()));
        image = changed(AccessChanges.putToken(image, token("b", "ann", false, 10), List.of()));
        image = changed(AccessChanges.putUser(image, withPassword(user("ann", true), 2), ANN));
        assertThat(image.access().tokens()).containsOnlyKeys("0011223344556677", "b");
    }

    @Test
    void aPasswordThatHasChangedSinceItsCheckGivesNoSession() {
        ClusterImage image = changed(AccessChanges.putUser(full(), withPassword(ANN, 2), ANN));
        Outcome outcome = AccessChanges.putToken(image, token("a", "ann", true, 10), ANN.verifiers());
        assertThat(((Outcome.Refused) outcome).fault().code()).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void aNewPasswordDoesNotUndoADemotion() {
        ClusterImage two = changed(AccessChanges.putUser(full(), user("bob", true), null));
        User demoted = withPassword(user("ann", false), 1);
        ClusterImage image = changed(AccessChanges.putUser(two, demoted, ANN));
        Outcome outcome = AccessChanges.putUser(image, withPassword(ANN, 2), ANN);
        assertThat(((Outcome.Refused) outcome).fault().message()).contains("because of a concurrent change");
        assertThat(AccessChanges.putUser(image, demoted, ANN)).as("a retry").isInstanceOf(Outcome.Unchanged.class);
    }

    @Test
    void theOldestSessionGivesWayAndExpiredTokensLeave() {
        ClusterImage image = full();
        for (int i = 0; i < AccessChanges.MAX_TOKENS + 1; i++) {
            image = changed(AccessChanges.putToken(image, token("s" + i, "ci", true, 100 + i), List.of()));
        }
        assertThat(image.access().tokens())
                .hasSize(AccessChanges.MAX_TOKENS + 1)
                .doesNotContainKey("s0")
                .containsKeys("s1", "0011223344556677");
        image = changed(AccessChanges.putToken(image, token("late", "ci", true, 5_000), List.of()));
        assertThat(image.access().tokens()).containsOnlyKeys("late");
    }

    private static String text(ClusterImage image) {
        StringBuilder text = new StringBuilder();
        MemoryRows rows = new MemoryRows();
        MetadataRows.write(rows, ClusterImage.EMPTY, image);
        rows.scan(Family.COORDINATOR, new byte[0], new byte[] {(byte) 0xFF}, (key, value) -> {
            text.append(HexFormat.of().formatHex(key))
                    .append(' ')
                    .append(HexFormat.of().formatHex(value))
                    .append('\n');
            return true;
        });
        return text.toString();
    }

    @Test
    void rowsAreThoseOfTheFirstReleaseWithUsers() throws IOException {
        assertRows(GOLDEN, full());
    }

    private static void assertRows(Path golden, ClusterImage image) throws IOException {
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.createDirectories(golden.getParent());
            Files.writeString(golden, text(image));
        }
        assertThat(golden).hasContent(text(image));
        MemoryRows rows = new MemoryRows();
        for (String line : Files.readAllLines(golden)) {
            String[] words = line.split(" ");
            rows.put(
                    Family.COORDINATOR,
                    HexFormat.of().parseHex(words[0]),
                    HexFormat.of().parseHex(words[1]));
        }
        assertThat(MetadataRows.read(rows)).isEqualTo(image);
    }

    @Test
    void removedRowsLeaveTheStore() {
        ClusterImage before = full();
        MemoryRows rows = new MemoryRows();
        MetadataRows.write(rows, ClusterImage.EMPTY, before);
        ClusterImage after = changed(AccessChanges.removeUser(before, "ci"));
        after = changed(AccessChanges.removeRules(after, List.of(rule("role:ops", ""))));
        MetadataRows.write(rows, before, after);
        assertThat(MetadataRows.read(rows)).isEqualTo(after);
    }

    private static ClusterImage third() {
        return changed(full().raiseFormats(3));
    }

    private static Token child(String id, String parent) {
        return new Token(id, "ci", "", false, 5, 1_005, new Secret(new byte[32]), parent);
    }

    private static User external(String name, User.Method method, long since, boolean isDisabled, String... roles) {
        return new User(name, method, Set.of(roles), false, List.of(), since, Namespace.DEFAULT, isDisabled);
    }

    private static Rule denial(String subject, String group) {
        return new Rule(Rule.Effect.DENY, subject, Rule.ANY, Resource.Kind.GROUP, group, false, Operation.READ);
    }

    private static ClusterImage createdAndDeleted(ClusterImage image, User user) {
        return changed(AccessChanges.removeUser(changed(AccessChanges.putUser(image, user, null)), user.name()));
    }

    @Test
    void entriesOfFormats2AreAppliedAsTheirReleaseDid() {
        Rule misspelt =
                new Rule(Rule.Effect.DENY, "user:bob", "10.0.0.256", Resource.Kind.TOPIC, "t", false, Operation.READ);
        assertThat(misspelt.fault()).contains("IP address");
        ClusterImage image = changed(AccessChanges.putRules(full(), List.of(misspelt)));
        image = createdAndDeleted(image, external("bob", User.Method.CERTIFICATE, 7, false));
        assertThat(image.access()).isEqualTo(full().access());
    }

    @Test
    void tokensLeaveWithTheirAncestors() {
        ClusterImage image = changed(AccessChanges.putToken(third(), child("a", "0011223344556677"), List.of()));
        image = changed(AccessChanges.putToken(image, child("b", "a"), List.of()));
        image = changed(AccessChanges.putToken(image, child("own", ""), List.of()));
        image = changed(AccessChanges.removeToken(image, "0011223344556677"));
        assertThat(image.access().tokens()).containsOnlyKeys("own");
        assertThat(AccessChanges.putToken(image, child("late", "a"), List.of())).isInstanceOf(Outcome.Refused.class);
    }

    @Test
    void denialsOutlastTheirUserAndTheRolesInItsRow() {
        ClusterImage image = changed(AccessChanges.putRules(
                third(), List.of(denial("user:bob", "a"), denial("role:guest", "b"), rule("user:bob", ""))));
        image = createdAndDeleted(image, external("bob", User.Method.OIDC, 0, false, "guest"));
        assertThat(image.access().storedRules())
                .filteredOn(rule -> rule.subject().equals("user:bob"))
                .containsExactly(denial("user:bob", "a"), denial("user:bob", "b"));
    }

    @Test
    void aDisabledNameStaysDisabledUntilItIsCreatedAgain() {
        ClusterImage image = createdAndDeleted(third(), external("bob", User.Method.OIDC, 0, true));
        assertThat(image.access().isDisabled("bob")).isTrue();
        image = changed(AccessChanges.putUser(image, external("bob", User.Method.OIDC, 0, false), null));
        assertThat(image.access().isDisabled("bob")).isFalse();
        assertThat(image.access().deleted()).isEmpty();
    }

    @Test
    void aNewUserCannotForgetTheRevocationOfADeletedOne() {
        ClusterImage image = createdAndDeleted(third(), external("app", User.Method.CERTIFICATE, 7, false));
        assertThat(AccessChanges.putUser(image, external("app", User.Method.CERTIFICATE, 0, false), null))
                .isInstanceOf(Outcome.Refused.class);
        assertThat(AccessChanges.putUser(image, external("app", User.Method.CERTIFICATE, 7, false), null))
                .isInstanceOf(Outcome.Changed.class);
    }

    @Test
    void theLastAdministratorCannotBeDisabled() {
        User disabled = new User("ann", ANN.method(), ANN.roles(), true, ANN.verifiers(), 0, Namespace.DEFAULT, true);
        assertThat(AccessChanges.putUser(third(), disabled, ANN)).isInstanceOf(Outcome.Refused.class);
    }

    @Test
    void theNamesInAllRulesAreBounded() {
        List<Rule> rules = IntStream.rangeClosed(0, AccessChanges.MAX_RULE_CHARACTERS / 32_000)
                .mapToObj(i -> denial("user:u" + i, "g".repeat(32_000)))
                .toList();
        assertThat(AccessChanges.putRules(third(), rules.subList(0, 2))).isInstanceOf(Outcome.Changed.class);
        assertThat(AccessChanges.putRules(third(), rules)).isInstanceOf(Outcome.Refused.class);
    }

    @Test
    void rowsOfFormats3() throws IOException {
        ClusterImage image = createdAndDeleted(third(), external("app", User.Method.CERTIFICATE, 7, false));
        image = changed(AccessChanges.putUser(image, external("auth0|1", User.Method.OIDC, 0, true), null));
        image = changed(AccessChanges.putToken(image, child("a", "0011223344556677"), List.of()));
        image = changed(AccessChanges.putRules(image, List.of(denial("role:Sales Team", "billing/eu"))));
        assertRows(Path.of("src", "test", "resources", "golden", "v3", "access.txt"), image);
    }
}
