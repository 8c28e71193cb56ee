package io.millrace.broker.metadata.image;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.BindingEntry.Target;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.broker.metadata.replica.MetadataRows;
import io.millrace.broker.name.Namespace;
import io.millrace.storage.Family;
import io.millrace.storage.index.MemoryRows;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class ExchangeChangesTest {
    private static final Path GOLDEN = Path.of("src", "test", "resources", "golden", "v2", "exchanges.txt");
    private static final UUID TOPIC = new UUID(2, 1);

    private static ClusterImage current() {
        ClusterImage image = changed(ClusterImageTest.formed(1).raiseFormats(2));
        image = changed(TopicChanges.create(image, ClusterImageTest.topic(1, "orders", 1)));
        return changed(TopicChanges.ready(image, TOPIC));
    }

    private static QueueEntry queue(String name) {
        return new QueueEntry(
                new UUID(3, name.hashCode()), name, QueueEntry.State.CREATING, true, QueueEntry.Settings.DEFAULT);
    }

    private static ClusterImage withQueue(ClusterImage image, String name) {
        return changed(QueueChanges.put(image, TOPIC, queue(name)));
    }

    private static ExchangeEntry exchange(String name, boolean autoDelete) {
        return new ExchangeEntry(name, "direct", true, autoDelete, false, ByteString.copyFromUtf8("arguments"));
    }

    private static BindingEntry to(Target target, String key) {
        return new BindingEntry(target, key, ByteString.EMPTY);
    }

    /** Messages reach the queue through two exchanges that are there for it alone. */
    private static ClusterImage full() {
        ClusterImage image = withQueue(current(), "q");
        image = changed(ExchangeChanges.put(image, Namespace.DEFAULT, exchange("first", true)));
        image = changed(ExchangeChanges.put(image, Namespace.DEFAULT, exchange("second", true)));
        image = changed(ExchangeChanges.bind(image, Namespace.DEFAULT, "second", to(Target.queue("q"), "k")));
        image = changed(ExchangeChanges.bind(image, Namespace.DEFAULT, "first", to(Target.exchange("second"), "")));
        return changed(ExchangeChanges.bind(image, Namespace.DEFAULT, "amq.topic", to(Target.queue("q"), "a.#")));
    }

    private static String refused(Outcome outcome) {
        return ((Outcome.Refused) outcome).fault().toString();
    }

    @Test
    void aQueueTakesItsBindingsAndTheExchangesThatWereThereForIt() {
        ClusterImage image =
                changed(QueueChanges.remove(full(), TOPIC, queue("q").id()));
        assertThat(image.exchanges(Namespace.DEFAULT).stored()).containsOnlyKeys("amq.topic");
        assertThat(image.exchanges(Namespace.DEFAULT).bindings()).isZero();
        ClusterImage topicGone = changed(TopicChanges.gone(changed(TopicChanges.delete(full(), TOPIC)), TOPIC));
        assertThat(topicGone.exchanges(Namespace.DEFAULT).bindings()).isZero();
    }

    @Test
    void anExchangeLeavesWithItsBindings() {
        ClusterImage image = changed(ExchangeChanges.remove(full(), Namespace.DEFAULT, "second", false));
        assertThat(image.exchanges(Namespace.DEFAULT).stored())
                .as("its last binding led there")
                .containsOnlyKeys("amq.topic");
        assertThat(refused(ExchangeChanges.remove(full(), Namespace.DEFAULT, "second", true)))
                .contains("in use");
        assertThat(ExchangeChanges.remove(image, Namespace.DEFAULT, "second", true))
                .isInstanceOf(Outcome.Unchanged.class);
    }

    @Test
    void changesAreIdempotentAndNeedBothEnds() {
        ClusterImage image = full();
        assertThat(ExchangeChanges.put(image, Namespace.DEFAULT, exchange("first", true)))
                .isInstanceOf(Outcome.Unchanged.class);
        assertThat(refused(ExchangeChanges.put(image, Namespace.DEFAULT, exchange("first", false))))
                .contains("exists");
        assertThat(ExchangeChanges.bind(image, Namespace.DEFAULT, "second", to(Target.queue("q"), "k")))
                .isInstanceOf(Outcome.Unchanged.class);
        assertThat(refused(ExchangeChanges.bind(image, Namespace.DEFAULT, "none", to(Target.queue("q"), "k"))))
                .contains("no such exchange");
        assertThat(refused(ExchangeChanges.bind(image, Namespace.DEFAULT, "first", to(Target.queue("none"), "k"))))
                .contains("UNKNOWN_QUEUE");
        assertThat(refused(ExchangeChanges.bind(image, Namespace.DEFAULT, "first", to(Target.exchange("none"), "k"))))
                .contains("no such exchange");
        assertThat(refused(ExchangeChanges.bind(
                        image, Namespace.DEFAULT, "first", to(Target.queue("q"), "k".repeat(256)))))
                .contains("too long");
        ClusterImage unbound =
                changed(ExchangeChanges.unbind(image, Namespace.DEFAULT, "amq.topic", to(Target.queue("q"), "a.#")));
        assertThat(Objects.requireNonNull(unbound.exchanges(Namespace.DEFAULT).get("amq.topic"))
                        .bindings())
                .isEmpty();
        assertThat(ExchangeChanges.unbind(unbound, Namespace.DEFAULT, "amq.topic", to(Target.queue("q"), "a.#")))
                .isInstanceOf(Outcome.Unchanged.class);
    }

    @Test
    void thereAreLimits() {
        ExchangeSet many = ExchangeSet.EMPTY;
        ExchangeEntry full = exchange("full", false);
        Set<BindingEntry> bindings = new HashSet<>();
        for (int i = 0; i < ExchangeChanges.MAX_BINDINGS; i++) {
            bindings.add(to(Target.queue("q"), "k" + i));
        }
        ClusterImage image = withQueue(current(), "q")
                .withNamespaces(
                        NamespaceSet.ONLY_DEFAULT.with(Namespace.DEFAULT, many.with(full.withBindings(bindings))));
        assertThat(refused(ExchangeChanges.bind(
                        image, Namespace.DEFAULT, "amq.direct", to(Target.queue("q"), "one more"))))
                .contains("maximum");
    }

    /** Random changes: after each, the rows that differ, and the parts of the stream, lead to the same image. */
    @Seeds(30)
    void rowsFollowTheImage(long seed) {
        Random random = new Random(seed);
        ClusterImage image = current();
        MemoryRows rows = new MemoryRows();
        MetadataRows.write(rows, ClusterImage.EMPTY, image);
        ImageParts stream = new ImageParts();
        AtomicReference<@Nullable ClusterImage> streamed = new AtomicReference<>();
        ImageParts.split(image, ClusterImage.EMPTY).forEach(stream::add);
        for (int step = 0; step < 200; step++) {
            String exchange = random.nextInt(5) == 0 ? "amq.fanout" : "x" + random.nextInt(4);
            Namespace namespace = List.of(Namespace.DEFAULT, new Namespace("x"), new Namespace("y"))
                    .get(random.nextInt(3));
            String queue = "q" + random.nextInt(3);
            Target target = random.nextInt(3) == 0 ? Target.exchange("x" + random.nextInt(4)) : Target.queue(queue);
            BindingEntry binding = to(target, "k" + random.nextInt(2));
            Outcome outcome = switch (random.nextInt(11)) {
                case 0, 1 ->
                    ExchangeChanges.put(image, namespace, exchange("x" + random.nextInt(4), random.nextBoolean()));
                case 2 -> ExchangeChanges.remove(image, namespace, "x" + random.nextInt(4), random.nextBoolean());
                case 3 -> QueueChanges.put(image, TOPIC, queue(queue));
                case 4 -> QueueChanges.remove(image, TOPIC, queue(queue).id());
                case 5 -> ExchangeChanges.unbind(image, namespace, exchange, binding);
                case 6, 7 -> NamespaceChanges.put(image, namespace);
                case 8 -> NamespaceChanges.remove(image, namespace);
                default -> ExchangeChanges.bind(image, namespace, exchange, binding);
            };
            if (outcome instanceof Outcome.Changed next) {
                MetadataRows.write(rows, image, next.image());
                ImageParts.split(next.image(), image).forEach(part -> streamed.set(stream.add(part)));
                assertThat(streamed.get()).isEqualTo(next.image());
                image = next.image();
                assertThat(MetadataRows.read(rows)).isEqualTo(image);
            }
        }
    }

    @Test
    void rowsAreThoseOfTheFirstReleaseWithExchanges() throws IOException {
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.writeString(GOLDEN, text(full()));
        }
        assertThat(GOLDEN).hasContent(text(full()));
        MemoryRows rows = new MemoryRows();
        for (String line : Files.readAllLines(GOLDEN)) {
            String[] words = line.split(" ");
            rows.put(
                    Family.COORDINATOR,
                    HexFormat.of().parseHex(words[0]),
                    HexFormat.of().parseHex(words[1]));
        }
        assertThat(MetadataRows.read(rows)).isEqualTo(full());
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
}
