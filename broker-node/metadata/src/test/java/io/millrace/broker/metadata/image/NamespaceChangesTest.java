package io.millrace.broker.metadata.image;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.User;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.replica.MetadataRows;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.storage.Family;
import io.millrace.storage.index.MemoryRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class NamespaceChangesTest {
    private static final Path GOLDEN = Path.of("src", "test", "resources", "golden", "v2", "namespaces.txt");
    private static final Namespace ACME = new Namespace("acme");
    private static final UUID TOPIC = new UUID(2, 1);
    private static final User SHOP = new User("shop", User.Method.PASSWORD, Set.of(), false, List.of(), 0, ACME);
    private static final Rule RULE =
            new Rule(Rule.Effect.ALLOW, "role:shops", Rule.ANY, ACME, Resource.Kind.QUEUE, "q", false, Operation.READ);

    private static ClusterImage empty() {
        return changed(ClusterImageTest.formed(1).raiseFormats(2));
    }

    private static NewTopic orders(UUID id, Namespace namespace) {
        return new NewTopic(id, namespace, "orders", 1, 1, Placement.RANGES, Map.of(), Map.of(), List.of(), null);
    }

    private static ExchangeEntry exchange(String name) {
        return new ExchangeEntry(name, "direct", true, false, false, ByteString.EMPTY);
    }

    private static ClusterImage full() {
        ClusterImage image = changed(NamespaceChanges.put(empty(), ACME));
        image = changed(TopicChanges.create(image, orders(TOPIC, ACME)));
        image = changed(TopicChanges.create(image, orders(new UUID(2, 2), Namespace.DEFAULT)));
        image = changed(ExchangeChanges.put(image, ACME, exchange("x")));
        image = changed(ExchangeChanges.put(image, Namespace.DEFAULT, exchange("acme\0x")));
        image = changed(ExchangeChanges.bind(
                image, ACME, "amq.direct", new BindingEntry(BindingEntry.Target.exchange("x"), "k", ByteString.EMPTY)));
        image = changed(AccessChanges.putUser(image, SHOP, null));
        return changed(AccessChanges.putRules(image, List.of(RULE)));
    }

    private static ErrorCode refusal(Outcome outcome) {
        return ((Outcome.Refused) outcome).fault().code();
    }

    @Test
    void aNameBelongsToOneNamespace() {
        ClusterImage image = full();
        assertThat(image.topic(ACME.qualify("orders")))
                .isEqualTo(image.topic(ACME, TOPIC))
                .isNotNull();
        assertThat(image.topic(Namespace.DEFAULT, TOPIC)).isNull();
        assertThat(image.topic(Namespace.DEFAULT.qualify("acme\0orders"))).isNull();
        assertThat(image.exchanges(Namespace.DEFAULT).get("x")).isNull();
        assertThat(refusal(TopicChanges.create(image, orders(new UUID(2, 3), ACME))))
                .isEqualTo(ErrorCode.TOPIC_ALREADY_EXISTS);
    }

    @Test
    void nothingIsCreatedInANamespaceThatDoesNotExist() {
        assertThat(List.of(
                        TopicChanges.create(empty(), orders(TOPIC, ACME)),
                        ExchangeChanges.put(empty(), ACME, exchange("x")),
                        AccessChanges.putUser(empty(), SHOP, null),
                        AccessChanges.putRules(empty(), List.of(RULE))))
                .map(NamespaceChangesTest::refusal)
                .containsOnly(ErrorCode.UNKNOWN_NAMESPACE);
    }

    @Test
    void refusesBadNames() {
        for (String name : List.of("", ".", "..", "__own", "/a", "a b", "a\0b", "\u00e4", "a\n", "a".repeat(64))) {
            assertThat(refusal(NamespaceChanges.put(empty(), new Namespace(name))))
                    .as(name)
                    .isEqualTo(ErrorCode.INVALID_REQUEST);
        }
        assertThat(refusal(NamespaceChanges.remove(empty(), Namespace.DEFAULT))).isEqualTo(ErrorCode.INVALID_REQUEST);
    }

    @Test
    void onlyANamespaceWithoutTopicsAndUsersIsRemovedAndItsRulesGoWithIt() {
        ClusterImage withoutUser = changed(AccessChanges.removeUser(full(), "shop"));
        assertThat(refusal(NamespaceChanges.remove(withoutUser, ACME))).isEqualTo(ErrorCode.NAMESPACE_NOT_EMPTY);
        assertThat(refusal(NamespaceChanges.remove(changed(TopicChanges.delete(full(), TOPIC)), ACME)))
                .isEqualTo(ErrorCode.NAMESPACE_NOT_EMPTY);

        ClusterImage removed = changed(NamespaceChanges.remove(changed(TopicChanges.delete(withoutUser, TOPIC)), ACME));
        assertThat(changed(TopicChanges.gone(removed, TOPIC)).namespaces().all())
                .containsExactly(Namespace.DEFAULT);
        ClusterImage again = changed(NamespaceChanges.put(removed, ACME));
        assertThat(again.exchanges(ACME).stored()).isEmpty();
        assertThat(again.access().storedRules()).isEmpty();
    }

    @Test
    void aGroupIsStoredUnderItsNamespaceAndItsName() {
        assertThat(Namespace.DEFAULT.qualify("a/b").key()).isEqualTo("a/b");
        assertThat(ACME.qualify("a/b").key()).isEqualTo("acme\0a/b");
        assertThat(QualifiedName.ofKey("acme\0a/b")).isEqualTo(ACME.qualify("a/b"));
    }

    @Test
    void rowsAreThoseOfTheFirstReleaseWithNamespaces() throws IOException {
        HexFormat hex = HexFormat.of();
        MemoryRows written = new MemoryRows();
        MetadataRows.write(written, ClusterImage.EMPTY, full());
        List<String> lines = new ArrayList<>();
        written.scan(
                Family.COORDINATOR,
                new byte[0],
                new byte[] {(byte) 0xFF},
                (key, value) -> lines.add(hex.formatHex(key) + " " + hex.formatHex(value)));
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(GOLDEN, lines);
        }
        assertThat(lines).isEqualTo(Files.readAllLines(GOLDEN));
        assertThat(MetadataRows.read(written)).isEqualTo(full());
    }

    @Test
    void aNameMayContainSeparators() {
        for (String name : List.of("prod/eu", "prod:eu", "prod@eu")) {
            assertThat(NamespaceChanges.put(empty(), new Namespace(name)))
                    .isInstanceOf(ClusterImage.Outcome.Changed.class);
        }
    }
}
