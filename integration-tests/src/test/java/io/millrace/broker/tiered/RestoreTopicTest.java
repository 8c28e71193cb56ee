package io.millrace.broker.tiered;

import static io.millrace.broker.fixture.TextRecords.committed;
import static io.millrace.broker.fixture.TextRecords.record;
import static io.millrace.broker.tiered.ExampleCluster.SOON;
import static io.millrace.broker.tiered.ExampleCluster.commit;
import static io.millrace.broker.tiered.ExampleCluster.position;
import static io.millrace.broker.tiered.ExampleCluster.send;
import static io.millrace.broker.tiered.RestoreClusterTest.awaitActive;
import static io.millrace.broker.tiered.RestoreClusterTest.restore;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.UnknownFieldSet;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.access.Caller;
import io.millrace.broker.clean.Erasures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.Replay;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.ErasureReceipt;
import io.millrace.client.admin.Restore;
import io.millrace.error.ErrorCode;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.format.SnapshotWriter;
import io.millrace.objects.store.DeletedObjects;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.replication.clean.Erasure.Target;
import io.millrace.replication.state.row.OffsetGaps;
import io.millrace.replication.state.snapshot.SnapshotMerge;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.ErasureProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The restore of one topic, and what a restore refuses. */
@Timeout(240)
@FullStage
class RestoreTopicTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final Restore COPY = Restore.topic("orders", "copy");
    private static final byte[] CUSTOMER = "customer".getBytes(UTF_8);

    @TempDir
    Path directory;

    private Path store;
    private FaultyStore faults;
    private TestBroker broker;
    private MillraceClient client;
    private Backups backups;

    @BeforeEach
    void start() throws IOException {
        store = Files.createDirectory(directory.resolve("store"));
        faults = new FaultyStore(new DirectoryStore(store));
        start("source", Time.system());
        client.admin().createTopic(NewTopic.of("orders", 1).configuredBy(Map.of("retention.millis", "3600000")));
    }

    private void start(String name, Time time) {
        broker = TestBroker.start(
                directory.resolve(name),
                time,
                any -> faults,
                "object-store.url=" + store,
                "backup.interval=1d",
                "storage.shards=1");
        client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
        backups = client.admin().backups();
        awaitActive(client);
    }

    @AfterEach
    void stop() {
        client.close();
        broker.close();
    }

    @Test
    void restoresAnEarlierStateBesideTheTopicAndThenInItsPlace() {
        client.queues().create("work", "orders", true, QueueSettings.DEFAULT);
        send(client, "orders", "a", "b");
        commit(client, "billing", ORDERS, 1);
        Instant earlier = backUp();
        send(client, "orders", "c");
        commit(client, "billing", ORDERS, 3);
        backUp();

        Restore.Plan plan = restore(backups, COPY.at(earlier));

        assertThat(plan.warnings()).singleElement().asString().contains("names are in use: work to work-restored.");
        assertThat(client.queues().describe("work-restored").partitions().get(0).pending())
                .isEqualTo(2);
        assertThat(committed(client, "copy")).containsExactly("a", "b");
        assertThat(position(client, "billing", new TopicPartition("copy", 0))).isOne();
        assertThat(position(client, "billing", ORDERS)).isEqualTo(3);
        assertThat(client.queues().describe("work").queue().topic()).isEqualTo("orders");
        assertRefused(() -> backups.plan(COPY), ErrorCode.TOPIC_ALREADY_EXISTS, "");

        client.queues().deleteWithTopic("work", true);
        client.groups().delete("billing", true);
        Instant beforeDeletion =
                Objects.requireNonNull(backups.status().newest()).time();
        backUp();
        Restore same = Restore.topic("orders", "orders");
        assertRefused(() -> backups.plan(same), ErrorCode.UNKNOWN_TOPIC, "--at");
        restore(backups, same.at(beforeDeletion));
        stop();
        start("source", Time.system());

        assertThat(committed(client, "orders")).containsExactly("a", "b", "c");
        assertThat(position(client, "billing", ORDERS)).isEqualTo(OffsetGaps.SIZE + 3);
        assertThat(client.queues().describe("work").partitions().get(0).pending())
                .isEqualTo(3);
    }

    @Test
    void clientsOfADeletedTopicAreToldHowToContinueAfterItsRestore() {
        try (Producer producer = client.newProducer();
                MillraceClient reader = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
                Consumer consumer = reader.newConsumer()) {
            producer.send(record("orders", "a")).join();
            consumer.assign("orders");
            SOON.until(() -> !consumer.poll(Duration.ofMillis(10)).isEmpty());
            Instant beforeDeletion = backUp();
            var _ = broker.admin()
                    .deleteTopic(
                            DeleteTopicRequest.newBuilder().setName("orders").build());
            restore(backups, Restore.topic("orders", "orders").at(beforeDeletion));

            assertThatThrownBy(() -> producer.send(record("orders", "b")).join())
                    .hasMessageContaining("it has a new ID: send the records again");
            producer.send(record("orders", "b")).join();
            assertRefused(() -> consumer.poll(Duration.ofMinutes(1)), ErrorCode.UNKNOWN_TOPIC, "");
            assertThat(committed(reader, "orders")).containsExactly("a", "b");
        }
    }

    @Test
    void recordsThatAreOlderThanTheirRetentionGetTheRestOfIt() {
        send(client, "orders", "a");
        backUp();
        stop();

        start("later", Time.of(InstantSource.offset(InstantSource.system(), Duration.ofDays(3)), System::nanoTime));
        restore(backups, COPY);

        assertThat(committed(client, "copy")).containsExactly("a");
    }

    @Test
    void completesATransactionThatHadCommittedAndAbortsAnother() {
        send(client, "orders", "a", "b");
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of("orders")
                    .partitions(ORDERS.partition())
                    .group("billing")
                    .follow());
            SOON.until(() -> client.transactions("t", Duration.ofMinutes(10))
                            .run(consumer, Duration.ofSeconds(1), (transaction, records) -> {
                                transaction.send(record("orders", "pending"));
                                transaction.flush();
                                backUp();
                            })
                    > 0);
        }
        Repository repository = repository();
        Manifest open = newest(repository);

        restore(backups, Restore.topic("orders", "aborted"));
        rewrite(repository, open, entries -> {
            SnapshotEntry.OpenTransaction transaction = entries.stream()
                    .filter(SnapshotEntry::hasOpenTransaction)
                    .findAny()
                    .orElseThrow()
                    .getOpenTransaction();
            entries.add(SnapshotEntry.newBuilder()
                    .setDecision(SnapshotEntry.CommitDecision.newBuilder()
                            .setProducerId(transaction.getProducerId())
                            .setNumber(transaction.getNumber()))
                    .build());
            return entries;
        });
        restore(backups, Restore.topic("orders", "committed"));

        send(client, "aborted", "later");
        assertThat(committed(client, "aborted")).containsExactly("a", "b", "later");
        assertThat(committed(client, "committed")).containsExactly("a", "b", "pending");
    }

    @Test
    void namesDamagedRangesAndSkipsThemOnlyOnRequest() throws IOException {
        for (String value : List.of("a", "b", "c", "d")) {
            send(client, "orders", value);
            backUp();
        }
        List<Repository.Listed> packs = repository().packs().toList();
        Files.delete(store.resolve(packs.get(1).key()));
        Files.write(store.resolve(packs.get(3).key()), new byte[10]);

        assertThat(backups.plan(COPY).damage())
                .containsExactly(
                        new Restore.Damage(
                                "orders", 0, 1, 1, "object " + packs.get(1).key() + " is missing"),
                        new Restore.Damage(
                                "orders", 0, 3, 3, "object " + packs.get(3).key() + " is truncated"));
        assertRefused(() -> restore(backups, COPY), ErrorCode.CORRUPT, "partition 0, offsets 1 to 1");
        assertThat(backups.status().restore()).isNull();
        assertThat(repository().lockIds()).isEmpty();

        restore(backups, COPY.skippingDamaged());
        assertThat(committed(client, "copy")).containsExactly("a", "c");
        send(client, "copy", "e");
        assertThat(committed(client, "copy")).containsExactly("a", "c", "e");
    }

    @Test
    void warnsOfTheArchivedPacksThatItNeeds() {
        client.admin().createTopic(NewTopic.of("other", 1));
        for (String topic : List.of("other", "orders")) {
            send(client, topic, "a");
            backUp();
        }
        faults.archive("/packs/");

        assertThat(backups.plan(COPY).warnings())
                .singleElement()
                .asString()
                .contains("archived: 1, such as "
                        + repository().packs().toList().get(1).key());
    }

    @Test
    void aPruneDeletesTheLockOfARestoreAndWhatItKept() {
        send(client, "orders", "a");
        client.admin().createTopic(NewTopic.of("other", 1));
        backUp();
        restore(backups, Restore.topic("other", "copy"));
        assertThat(repository().lockIds()).hasSize(1);
        client.admin().deleteTopic("orders");

        assertThat(backups.prune().locks()).isEmpty();
        assertThat(repository().packs()).isEmpty();
    }

    @Test
    void refusesASnapshotThatItCannotReadCompletely() throws IOException {
        send(client, "orders", "a");
        backUp();
        Repository repository = repository();
        Manifest sound = newest(repository);

        UnknownFieldSet newer = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();
        rewrite(repository, sound, entries -> {
            entries.set(1, entries.get(1).toBuilder().setUnknownFields(newer).build());
            return entries;
        });
        assertRefused(() -> backups.plan(COPY), ErrorCode.NEWER_FORMAT, "Upgrade");

        rewrite(repository, sound, entries -> entries.subList(0, 1));
        assertRefused(() -> backups.plan(COPY), ErrorCode.CORRUPT, "lack partitions of topic orders");

        String part = repository.snapshotKey(
                newest(repository).shards().get(0).full().get(0).id());
        Files.write(store.resolve(part), new byte[10]);
        assertRefused(() -> backups.plan(COPY.skippingDamaged()), ErrorCode.CORRUPT, part);
    }

    @Test
    void refusesARequestThatSelectsNothing() {
        Instant first = backUp();

        assertRefused(() -> backups.plan(COPY.from("../other")), ErrorCode.INVALID_REQUEST, "no repository");
        assertRefused(
                () -> backups.plan(COPY.at(first.minusSeconds(3_600))), ErrorCode.INVALID_REQUEST, "Its oldest one");
        assertRefused(() -> backups.plan(Restore.topic("orders", "a b")), ErrorCode.INVALID_TOPIC_NAME, "");
        assertRefused(backups::cancelRestore, ErrorCode.INVALID_REQUEST, "No restore is running");
    }

    @Test
    void bringsErasedRecordsBackOnlyOnRequest() {
        Restore before = COPY.at(backUpWithCustomer());
        client.admin().eraseKey("orders", CUSTOMER, progress -> {});
        assertThat(committed(client, "orders"))
                .as("a consumer reaches the log end")
                .isEmpty();

        assertRefused(() -> backups.plan(before), ErrorCode.INVALID_REQUEST, "--with-erased-records");
        backUp();
        stop();
        start("other", Time.system());
        Restore foreign = before.from(Repository.all(new DirectoryStore(store)).stream()
                .map(Repository::id)
                .filter(id -> !id.equals(backups.status().repository()))
                .findAny()
                .orElseThrow());
        assertRefused(() -> backups.plan(foreign), ErrorCode.INVALID_REQUEST, "--with-erased-records");

        restore(backups, foreign.withErasedRecords());
        assertThat(committed(client, "copy")).containsExactly("secret");
    }

    @Test
    void anErasureFromARestoredTopicCountsForItsOriginalAndOtherCopies() {
        Instant before = backUpWithCustomer();
        client.admin().deleteTopic("orders");
        restore(backups, Restore.topic("orders", "restored").at(before));
        restore(backups, Restore.topic("orders", "sibling").at(before));
        Restore sibling = Restore.topic("sibling", "copy").at(backUp());
        client.admin().eraseKey("restored", CUSTOMER, progress -> {});

        assertRefused(() -> backups.plan(sibling), ErrorCode.INVALID_REQUEST, "--with-erased-records");
        assertRefused(() -> backups.plan(COPY.at(before)), ErrorCode.INVALID_REQUEST, "--with-erased-records");
    }

    @Test
    void aReceiptIncludesWhatTheBucketKeeps() {
        Instant before = backUpWithCustomer();
        faults.keepDeleted(new DeletedObjects(Duration.ofDays(30), List.of("a lock")));

        var copies = Objects.requireNonNull(
                client.admin().eraseKey("orders", CUSTOMER, progress -> {}).backups());

        assertThat(copies.keptByBucket()).containsExactly("a lock");
        assertThat(copies.keptBy()).isEmpty();
        assertThat(copies.until()).isAfter(before.plus(Duration.ofDays(37)));
    }

    @Test
    void anErasureCountsForAFormerRepository() {
        Instant before = backUpWithCustomer();
        client.admin().eraseKey("orders", CUSTOMER, progress -> {});
        Restore former = COPY.from(repository().id()).at(before);
        backups.initRepository();

        assertRefused(() -> backups.plan(former), ErrorCode.INVALID_REQUEST, "--with-erased-records");

        backUp();
        Restore afterErasure = COPY.from(repository().id());
        backups.initRepository();
        assertThat(backups.plan(afterErasure).warnings()).noneMatch(one -> one.contains("were erased"));
    }

    @Test
    void anErasureOutlastsTheLossOfTheCluster() {
        Instant before = backUpWithCustomer();
        String source = repository().id();
        Restore lost = COPY.from(source);
        assertThat(client.admin().eraseKey("orders", CUSTOMER, progress -> {}).isComplete())
                .isTrue();
        stop();
        start("other", Time.system());

        assertRefused(() -> backups.plan(lost.at(before)), ErrorCode.INVALID_REQUEST, "--with-erased-records");
        assertThat(restore(backups, Restore.topic("orders", "orders").from(source))
                        .warnings())
                .isEmpty();
        assertThat(committed(client, "orders")).isEmpty();

        client.admin().eraseKey("orders", CUSTOMER, progress -> {});
        assertRefused(() -> backups.plan(lost), ErrorCode.INVALID_REQUEST, "--with-erased-records");
    }

    @Test
    void anErasureWithoutARestorePointIsIncomplete() {
        backUpWithCustomer();
        var _ = faults.readOnly();

        ErasureReceipt receipt = client.admin().eraseKey("orders", CUSTOMER, progress -> {});

        assertThat(receipt.isComplete()).isFalse();
        assertThat(receipt.problems()).singleElement().asString().contains("no restore point was taken");
        assertThat(committed(client, "orders")).isEmpty();
    }

    @Test
    void aRefusedErasureDoesNotCount() {
        Restore before = Restore.topic("orders", "copy").at(backUpWithCustomer());
        TopicPartition partition = new TopicPartition("orders", 0);

        assertRefused(
                () -> client.admin().eraseRecord(partition, 1_000_000, progress -> {}),
                ErrorCode.OFFSET_OUT_OF_RANGE,
                "out of range");

        assertThatCode(() -> backups.plan(before)).doesNotThrowAnyException();
    }

    @Test
    void anInterruptedErasureCountsForTheRestorePointsBeforeAndDuringIt() {
        client.admin().createTopic(NewTopic.of("people", 3));
        Restore people = Restore.topic("people", "copy");
        List<Instant> points = new ArrayList<>(List.of(backUp()));
        Erasures.Listener interrupting = new Erasures.Listener() {
            private int partitionsDone;

            @Override
            public void progress(ErasureProgress progress) {
                partitionsDone = progress.getPartitionsDone();
                if (partitionsDone == 0) {
                    points.add(backUp());
                }
            }

            @Override
            public boolean isCancelled() {
                return partitionsDone > 0;
            }

            @Override
            public void awaitCancellation(Duration timeout) {}
        };
        var core = broker.broker.core();
        var topic = core.partitions().topic(Caller.BROKER, "people");

        assertThatThrownBy(() ->
                        core.erasures().run(Caller.BROKER, topic, List.of(0, 1, 2), Target.key(CUSTOMER), interrupting))
                .hasMessageContaining("interrupted");

        for (Instant point : points) {
            assertRefused(() -> backups.plan(people.at(point)), ErrorCode.INVALID_REQUEST, "--with-erased-records");
        }
    }

    @Test
    void warnsOfAnErasureFromACopyThatWasDeleted() {
        Instant before = backUpWithCustomer();
        restore(backups, COPY.at(before));
        client.admin().eraseKey("copy", CUSTOMER, progress -> {});
        client.admin().deleteTopic("copy");

        assertThat(backups.plan(Restore.topic("orders", "again").at(before)).warnings())
                .singleElement()
                .asString()
                .contains("has since been deleted");
    }

    @Test
    void aDamagedRestorePointBlocksNoEarlierOne() throws IOException {
        Instant beforeErasure = backUpWithCustomer();
        client.admin().eraseKey("orders", CUSTOMER, progress -> {});
        send(client, "orders", "a");
        backUp();
        Instant beforeDamage = backUp().minusMillis(1);
        Restore lost = COPY.from(repository().id());
        String damaged = repository().manifestKey(newest(repository()).id());
        stop();
        Files.write(store.resolve(damaged), new byte[40]);
        start("other", Time.system());

        assertRefused(() -> backups.plan(lost), ErrorCode.CORRUPT, "--at " + beforeDamage);
        assertRefused(() -> backups.plan(lost.at(beforeErasure)), ErrorCode.INVALID_REQUEST, "--with-erased-records");
        assertThat(restore(backups, lost.at(beforeDamage)).warnings())
                .singleElement()
                .asString()
                .contains("may bring back erased records", damaged);
        assertThat(committed(client, "copy")).containsExactly("a");
    }

    @Test
    void aRepositoryWithoutItsDescriptionIsRestoredAndCanBeLeft() {
        send(client, "orders", "a");
        backUp();
        Repository damaged = repository();
        damaged.delete(damaged.id() + "/repository.json");
        stop();
        start("other", Time.system());

        assertThat(restore(backups, COPY).warnings()).singleElement().asString().contains("lacks repository.json");

        assertThat(committed(client, "copy")).containsExactly("a");
        stop();
        start("source", Time.system());
        backups.initRepository();
        send(client, "orders", "b");
        backUp();
        restore(backups, COPY);
        assertThat(committed(client, "copy")).containsExactly("a", "b");
    }

    private Instant backUpWithCustomer() {
        try (Producer producer = client.newProducer()) {
            producer.send(ProducerRecord.of("orders", CUSTOMER, "secret".getBytes(UTF_8)))
                    .join();
        }
        return backUp();
    }

    private Instant backUp() {
        return Objects.requireNonNull(backups.create().newest()).time();
    }

    private Repository repository() {
        return new Repository(new DirectoryStore(store), backups.status().repository());
    }

    private static Manifest newest(Repository repository) {
        return repository.manifest(
                repository.manifests(0).reduce((earlier, later) -> later).orElseThrow());
    }

    /** Replaces a restore point by one whose only shard has other entries. */
    private static void rewrite(Repository repository, Manifest manifest, UnaryOperator<List<SnapshotEntry>> change) {
        Manifest.ShardSnapshot shard = manifest.shards().get(0);
        List<SnapshotEntry> entries = new ArrayList<>();
        SnapshotMerge.merge(
                repository.readSnapshot(shard.full(), SnapshotEntry.parser()),
                repository.readSnapshot(shard.differential(), SnapshotEntry.parser()),
                entries::add);
        ManifestId id = manifest.id();
        AtomicLong random = new AtomicLong(repository.snapshotParts().count());
        SnapshotWriter writer =
                new SnapshotWriter(repository, () -> new ObjectId(id.number(), random.getAndIncrement()));
        change.apply(entries).forEach(writer::add);
        repository.delete(repository.manifestKey(id));
        repository.putManifest(new Manifest(
                id,
                manifest.repositories(),
                manifest.metadata(),
                List.of(new Manifest.ShardSnapshot(shard.shard(), writer.finish(), List.of()))));
    }

    static void assertRefused(ThrowingCallable call, ErrorCode code, String message) {
        assertThatThrownBy(call)
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(code));
    }
}
