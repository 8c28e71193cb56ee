package io.millrace.broker.tiered;

import static io.millrace.broker.fixture.TextRecords.record;
import static io.millrace.broker.tiered.ExampleCluster.SOON;
import static io.millrace.broker.tiered.RestoreTopicTest.assertRefused;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.common.base.Throwables;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.client.Consumer;
import io.millrace.client.CorruptDataException;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PoisonException;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Restore;
import io.millrace.error.ErrorCode;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.testing.DiskUse;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Damages each object of a repository in turn. A restore is then exact, or names what is missing. */
@Timeout(600)
@FullStage
final class DamagedRepositoryTest {
    private static final List<String> TOPICS = List.of("jobs", "ledger", "moved", "prices");
    private static final TopicPartition MOVED = new TopicPartition("moved", 0);

    @TempDir
    Path directory;

    private StoredBackups store;
    private BackedUpBroker target;
    private Repository repository;
    private Manifest newest;

    /** The packs that the newest restore point uses. */
    private List<String> usedPacks;

    private Content first;
    private Content second;
    private final Set<Outcome> outcomes = new HashSet<>();

    private enum Harm {
        REMOVED,
        TRUNCATED,
        CHANGED;

        void apply(Path file) throws IOException {
            byte[] bytes = Files.readAllBytes(file);
            bytes[bytes.length / 2] ^= 1;
            switch (this) {
                case REMOVED -> Files.delete(file);
                case TRUNCATED -> Files.write(file, Arrays.copyOf(bytes, bytes.length / 2));
                case CHANGED -> Files.write(file, bytes);
            }
        }
    }

    private enum Outcome {
        EXACT,
        EARLIER_POINT,
        REFUSED,
        SKIPPED,
        UNREADABLE
    }

    private record Value(String topic, long offset, String text) {
        boolean isIn(List<Restore.Damage> ranges) {
            return ranges.stream()
                    .anyMatch(range -> range.topic().equals(topic)
                            && range.firstOffset() <= offset
                            && offset <= range.lastOffset());
        }
    }

    /**
     * What clients find after a restore.
     *
     * @param backlog what the queue delivers; null: it has unreadable records, and would wait for them
     * @param unreadable the ranges that reads have reported
     */
    private record Content(
            List<Value> committed,
            long position,
            long deadLetters,
            @Nullable List<Value> backlog,
            List<Restore.Damage> unreadable) {}

    @BeforeEach
    void backUpAndRestoreWithoutDamage() {
        store = new StoredBackups(directory.resolve("store"));
        try (BackedUpBroker source = new BackedUpBroker(store, directory.resolve("source"), "storage.shards=2")) {
            takeFirstBackup(source);
            takeSecondBackup(source);
            var status = StoredBackups.status(source.broker);
            repository = store.repository(status.getRepository());
            newest = store.newest(status);
            usedPacks = store.blocks(status).stream()
                    .map(block -> repository.packKey(new ObjectId(block.getPackNumber(), block.getPackRandom())))
                    .toList();
        }
        target = new BackedUpBroker(store, directory.resolve("target"), "defaults.offload=on");
        RestoreClusterTest.awaitActive(target.client);
        first = restore(Restore.cluster().at(Instant.ofEpochMilli(newest.id().timeMillis() - 1)));
        second = restore(Restore.cluster());

        assertThat(first.committed())
                .extracting(Value::text)
                .containsExactly("done", "poison", "waiting", "paid", "a", "b", "tea 2", "milk 1");
        assertThat(first.backlog()).extracting(Value::text).containsExactly("waiting");
        assertThat(second.committed())
                .extracting(Value::text)
                .containsExactly(
                        "done",
                        "poison",
                        "waiting",
                        "later",
                        "paid",
                        "refunded",
                        "plain",
                        "a",
                        "b",
                        "c",
                        "milk 1",
                        "tea 3");
        assertThat(second.backlog()).extracting(Value::text).containsExactly("waiting", "later");
        assertThat(List.of(first.position(), second.position(), second.deadLetters()))
                .containsExactly(1L, 2L, 1L);
    }

    @AfterEach
    void stop() {
        target.close();
    }

    /** The abort marker of its open transaction goes into a later pack. */
    private static void takeFirstBackup(BackedUpBroker source) {
        MillraceClient client = source.client;
        source.send("jobs", "done", "poison");
        client.queues().create("work", "jobs", true, QueueSettings.DEFAULT);
        try (QueueWorker _ = client.work("work").handle(message -> {
            if (text(message.value()).equals("poison")) {
                throw new PoisonException("cannot parse");
            }
        })) {
            SOON.until(() -> queue(client).acked() == 1 && queue(client).dead() == 1);
        }
        source.send("jobs", "waiting");
        source.send("moved", "a", "b");
        ExampleCluster.commit(client, "billing", MOVED, 1);
        client.admin()
                .createTopic(NewTopic.of("prices", 1)
                        .configuredBy(Map.of("cleanup.policy", "compact", "max.compaction.lag.millis", "0")));
        setPrices(source, "tea 1", "tea 2", "milk 1");
        client.admin().createTopic(NewTopic.of("ledger", 1));
        client.transactions("teller").run(transaction -> transaction.send(record("ledger", "paid")));
        assertThatIllegalStateException()
                .isThrownBy(() -> client.transactions("teller", Duration.ofMinutes(10))
                        .run(transaction -> {
                            transaction.send(record("ledger", "aborted"));
                            transaction.flush();
                            source.backups.create();
                            throw new IllegalStateException("aborts the transaction");
                        }));
    }

    private static void takeSecondBackup(BackedUpBroker source) {
        MillraceClient client = source.client;
        source.send("jobs", "later");
        new Reassigner(source.broker).move("moved", 0);
        source.send("moved", "c");
        ExampleCluster.commit(client, "billing", MOVED, 2);
        setPrices(source, "tea 3");
        client.transactions("teller").run(transaction -> transaction.send(record("ledger", "refunded")));
        client.transactions("teller", Duration.ofMinutes(10)).run(transaction -> {
            transaction.send(record("ledger", "open"));
            transaction.flush();
            source.send("ledger", "plain");
            source.backups.create();
        });
    }

    /** Returns after the compaction. */
    private static void setPrices(BackedUpBroker source, String... prices) {
        for (String price : prices) {
            StoredBackups.publish(source.broker, "prices", price.split(" ")[0], price);
        }
        SOON.until(() -> source.read("prices").size() == 2);
    }

    @Test
    void aRestoreIsExactOrNamesWhatIsMissing() throws IOException {
        List<String> failures = new ArrayList<>();
        for (Path file : DiskUse.files(store.root.resolve(repository.id()), any -> true)) {
            String key = store.root.relativize(file).toString();
            byte[] intact = Files.readAllBytes(file);
            for (Harm harm : Harm.values()) {
                harm.apply(file);
                try {
                    outcomes.add(check(key, harm));
                } catch (AssertionError | RuntimeException e) {
                    failures.add(key + " was " + harm + ": " + Throwables.getStackTraceAsString(e));
                }
                Files.write(file, intact);
            }
        }

        assertThat(failures).isEmpty();
        assertThat(outcomes).containsExactlyInAnyOrder(Outcome.values());
    }

    private Outcome check(String key, Harm harm) {
        boolean isManifest = key.equals(repository.manifestKey(newest.id()));
        if (isManifest && harm == Harm.REMOVED) {
            for (Restore.Plan plan : List.of(target.backups.plan(Restore.cluster()), target.backups.verify())) {
                assertThat(plan.warnings())
                        .anyMatch(one -> one.contains("backup " + newest.id().number()) && one.contains("no manifest"));
            }
            assertThat(restore(Restore.cluster())).isEqualTo(first);
            return Outcome.EARLIER_POINT;
        }
        if (isManifest || newest.parts().stream().anyMatch(part -> key.equals(repository.snapshotKey(part.id())))) {
            assertRefused(() -> target.backups.plan(Restore.cluster()), ErrorCode.CORRUPT, key);
            assertRefused(target.backups::verify, ErrorCode.CORRUPT, key);
            assertRefused(() -> target.restore(Restore.cluster()), ErrorCode.CORRUPT, key);
            assertRefused(() -> target.restore(Restore.cluster().skippingDamaged()), ErrorCode.CORRUPT, key);
            assertThat(target.client.admin().listTopics()).isEmpty();
            return Outcome.REFUSED;
        }
        if (usedPacks.contains(key)) {
            return checkPack(key, harm);
        }
        Restore.Plan verified = target.backups.verify();
        assertThat(verified.damage()).isEmpty();
        if (key.endsWith("repository.json")) {
            assertThat(verified.warnings()).anyMatch(one -> one.contains("repository.json"));
        }
        assertThat(restore(Restore.cluster())).isEqualTo(second);
        return Outcome.EXACT;
    }

    /** The harm may have hit only the index, or a block that compaction has replaced. */
    private Outcome checkPack(String key, Harm harm) {
        List<Restore.Damage> skipped = target.backups.plan(Restore.cluster()).damage();
        List<Restore.Damage> verified = target.backups.verify().damage();
        assertThat(verified)
                .containsAll(skipped)
                .allMatch(range -> range.cause().contains(key));
        if (!skipped.isEmpty()) {
            assertRefused(() -> target.restore(Restore.cluster()), ErrorCode.CORRUPT, key);
        }

        Content found = restore(
                skipped.isEmpty() ? Restore.cluster() : Restore.cluster().skippingDamaged());

        assertThat(found.committed()).isEqualTo(without(without(second.committed(), skipped), found.unreadable()));
        assertThat(found.position()).isEqualTo(second.position());
        assertThat(found.deadLetters()).isEqualTo(second.deadLetters());
        if (found.backlog() != null) {
            assertThat(found.backlog()).isEqualTo(without(Objects.requireNonNull(second.backlog()), skipped));
        }
        if (harm != Harm.CHANGED) {
            assertThat(verified).isNotEmpty();
            assertThat(found.unreadable())
                    .as("damage that the plan did not name")
                    .isEmpty();
            return skipped.isEmpty() ? Outcome.EXACT : Outcome.SKIPPED;
        }
        if (verified.stream().noneMatch(range -> range.cause().contains("fails its checksum"))) {
            assertThat(found).isEqualTo(second);
            return Outcome.EXACT;
        }
        assertThat(found.unreadable())
                .isNotEmpty()
                .allMatch(range -> Stream.of(range.firstOffset(), range.lastOffset())
                        .allMatch(offset -> new Value(range.topic(), offset, "").isIn(verified)));
        return Outcome.UNREADABLE;
    }

    private static List<Value> without(List<Value> values, List<Restore.Damage> ranges) {
        return values.stream().filter(value -> !value.isIn(ranges)).toList();
    }

    /** Restores, reads and deletes the topics. The blocks of each restore have new rows, which no read buffer has. */
    private Content restore(Restore restore) {
        target.restore(restore);
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + target.broker.broker.grpcPort())) {
            List<Restore.Damage> unreadable = new ArrayList<>();
            List<Value> committed = new ArrayList<>();
            TOPICS.forEach(topic -> read(client, topic, committed, unreadable));
            List<Value> backlog =
                    unreadable.stream().anyMatch(range -> range.topic().equals("jobs")) ? null : drain(client);
            return new Content(
                    committed,
                    ExampleCluster.position(client, "billing", MOVED),
                    queue(client).dead(),
                    backlog,
                    unreadable);
        } finally {
            deleteTopics();
        }
    }

    private void deleteTopics() {
        target.client.queues().delete("work", true);
        TOPICS.forEach(target.client.admin()::deleteTopic);
        SOON.until(() -> target.broker.broker.core().metadata().image().topics().size() == 0);
    }

    private static void read(MillraceClient client, String topic, List<Value> values, List<Restore.Damage> unreadable) {
        TopicPartition partition = new TopicPartition(topic, 0);
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            long end = Objects.requireNonNull(
                    consumer.endOffsets(List.of(partition)).get(partition));
            SOON.until(() -> {
                try {
                    consumer.poll(Duration.ofMillis(10))
                            .forEach(one -> values.add(new Value(topic, one.offset(), text(one.value()))));
                } catch (CorruptDataException e) {
                    unreadable.add(new Restore.Damage(topic, 0, e.corruptFrom(), e.resumeAt() - 1, ""));
                    consumer.seek(partition, e.resumeAt());
                }
                return consumer.position(partition) >= end;
            });
        }
    }

    private static List<Value> drain(MillraceClient client) {
        Map<Long, Value> handled = new ConcurrentSkipListMap<>();
        try (QueueWorker _ = client.work("work")
                .handle(message ->
                        handled.put(message.offset(), new Value("jobs", message.offset(), text(message.value()))))) {
            SOON.untilAsserted(() ->
                    assertThat(queue(client)).matches(state -> state.problem().isEmpty() && state.pending() == 0));
        }
        return List.copyOf(handled.values());
    }

    private static QueueDescription.Partition queue(MillraceClient client) {
        return client.queues().describe("work").partitions().get(0);
    }

    private static String text(byte @Nullable [] value) {
        return new String(Objects.requireNonNull(value), UTF_8);
    }
}
