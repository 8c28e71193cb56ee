package io.millrace.broker.tiered;

import static io.millrace.broker.tiered.StoredBackups.await;
import static io.millrace.broker.tiered.StoredBackups.backUp;
import static io.millrace.broker.tiered.StoredBackups.publish;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Quotas;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.format.Repository;
import io.millrace.storage.index.ExtentRow;
import io.millrace.testing.FullStage;
import io.millrace.tiered.read.BlockVerification;
import io.millrace.tiered.read.StoredBlocks;
import io.millrace.tiered.repository.OverlappedReads;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.restore.Verifications;
import io.millrace.v1.AlterTopicConfigRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a broker treats offloaded blocks in comparison with local ones. */
@FullStage
final class OffloadedBlocksTest {
    private static final int LEADER_EPOCH_POSITION = 12;

    @TempDir
    Path directory;

    private StoredBackups store;
    private TestBroker broker;

    @BeforeEach
    void start() {
        store = new StoredBackups(directory.resolve("store"));
        broker = store.start(directory.resolve("data"), "storage.shards=1");
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    private Place place(String topic) {
        return broker.broker.core().partitions().place(Caller.BROKER, null, topic, 0);
    }

    private List<ExtentRow> blocks(String topic) {
        return place(topic).shard().blockIndex().all(place(topic).status().handle());
    }

    /** The broker recalls the blocks of a topic that does not allow offloading. */
    private void offload(String topic) {
        set(topic, "offload", "on");
        assertThat(place(topic).shard().blockCommands().evict(blocks(topic))).isPositive();
    }

    @Test
    void blocksThatExpireSoonAreNotMergedAndLocalOnesComeFirst() {
        broker.createTopic("orders", 1);
        setRetention(Duration.ofMinutes(5));
        for (int i = 1; i <= 32; i++) {
            publish(broker, "orders", "key", "record");
            backUp(broker);
            if (i == 16) {
                offload("orders");
            }
        }
        assertThat(blocks("orders")).hasSize(32);

        setRetention(Duration.ofDays(7));
        publish(broker, "orders", "key", "record");
        backUp(broker);

        List<ExtentRow> blocks = blocks("orders");
        assertThat(blocks).extracting(ExtentRow::baseOffset).containsExactly(0L, 16L, 32L);
        assertThat(blocks.get(1).location().position())
                .isLessThan(blocks.get(0).location().position());
    }

    @Test
    void onlyBlocksThatWereReadBackIntactAreOffloaded() throws IOException {
        List<String> topics = List.of("wrong-record", "wrong-epoch", "intact");
        for (String topic : topics) {
            broker.createTopic(topic, 1);
            publish(broker, topic, "key", topic);
        }
        Repository repository = store.repository(backUp(broker).getRepository());
        flipBit(repository, "wrong-record", blocks("wrong-record").get(0).length() - 2);
        flipBit(repository, "wrong-epoch", LEADER_EPOCH_POSITION);

        FaultyStore.Rule refused = store.faults.fail(FaultyStore.Operation.GET, "/packs/");
        topics.forEach(topic -> set(topic, "local.retention.bytes", 0));
        await().until(() -> refused.hits() > 0);
        assertThat(topics).noneMatch(this::isOffloaded);

        refused.end();
        await().until(() -> isOffloaded("intact") && broker.metric("millrace_object_store_damaged_blocks_total") == 2);
        assertThat(topics).filteredOn(this::isOffloaded).containsExactly("intact");

        assertThat(store.records(backUp(broker))).contains(topics);
        await().until(() -> topics.stream().allMatch(this::isOffloaded));
    }

    @Test
    void severalPacksAreReadBackAtOnce() {
        broker.createTopic("orders", 1);
        for (int i = 0; i < 4; i++) {
            publish(broker, "orders", "key", "record");
            backUp(broker);
        }
        FaultyStore.Rule held = store.faults.hold(FaultyStore.Operation.GET, "/packs/");
        try {
            set("orders", "local.retention.bytes", 0);
            await().until(() -> held.hits() >= 4);
            assertThat(isOffloaded("orders")).isFalse();
        } finally {
            held.end();
        }
        await().until(() ->
                blocks("orders").stream().allMatch(place("orders").shard().blockIndex()::isOffloaded));
    }

    /** Leaves this many offloaded blocks of the topic orders, each in its own pack. */
    private void offloadBlocks(int count) {
        broker.createTopic("orders", 1);
        setRetention(Duration.ofMinutes(5)); // prevents merges
        for (int i = 0; i < count; i++) {
            publish(broker, "orders", "key", "record");
            backUp(broker);
        }
        offload("orders");
        setRetention(Duration.ofDays(7));
    }

    /** Runs an action on another thread, and holds its requests for packs until four are in flight. */
    private void assertOverlaps(FaultyStore.Operation operation, Runnable action) {
        FaultyStore.Rule held = store.faults.hold(operation, "/packs/");
        CompletableFuture<?> done = CompletableFuture.runAsync(action, task -> new Thread(task).start());
        try {
            await().until(() -> held.hits() >= 4);
        } finally {
            held.end();
        }
        assertThat(done).succeedsWithin(Duration.ofMinutes(1));
    }

    @Test
    void aMergeReadsSeveralBlocksAtOnce() {
        offloadBlocks(16);
        publish(broker, "orders", "key", "record");

        assertOverlaps(FaultyStore.Operation.GET, () -> backUp(broker));

        assertThat(blocks("orders")).extracting(ExtentRow::baseOffset).containsExactly(0L, 16L);
    }

    @Test
    void aRepackReadsSeveralBlocksAtOnce() {
        offloadBlocks(4);

        assertOverlaps(FaultyStore.Operation.GET, () -> {
            var _ = broker.broker.tieredStorage().init(Caller.BROKER);
            await().until(() -> {
                backUp(broker);
                return blocks("orders").stream()
                        .allMatch(block -> block.location().pack().repository() == 2);
            });
        });
    }

    /** The blocks exceed the size of one entry, so the recall borrows memory, and commits them in two parts. */
    @Test
    void aRecallReadsSeveralBlocksAtOnce() {
        broker.createTopic("orders", 1);
        for (int i = 0; i < 4; i++) {
            publish(broker, "orders", "key", "x".repeat(600_000));
            publish(broker, "orders", "key", "y".repeat(600_000));
            backUp(broker);
        }
        offload("orders");
        long bytes = blocks("orders").stream().mapToLong(ExtentRow::length).sum();

        assertOverlaps(FaultyStore.Operation.GET, () -> set("orders", "offload", "off"));

        await().until(() -> broker.metric("millrace_offload_recalled_bytes_total") == (double) bytes);
        assertThat(isOffloaded("orders")).isFalse();
        await().until(() -> broker.metric("millrace_offload_buffer_bytes") == 0);
    }

    @Test
    void allShardsUploadAtOnceIfTheMemorySuffices() {
        broker.close();
        broker = store.start(directory.resolve("large"), "storage.shards=4", "limits.bytes-in-flight=384MiB");
        for (int i = 0; i < 4; i++) {
            broker.createTopic("topic-" + i, 1);
            publish(broker, "topic-" + i, "key", "record");
        }

        assertOverlaps(FaultyStore.Operation.PUT, () -> backUp(broker));
    }

    @Test
    void verificationsReadAhead() {
        broker.createTopic("orders", 1);
        for (int i = 0; i < 10; i++) {
            publish(broker, "orders", "key", "x".repeat(900_000));
        }
        backUp(broker);
        assertThat(blocks("orders")).hasSize(3);
        var metadata = broker.broker.core().metadata();
        Repositories repositories = new Repositories(store.faults, store.root.toString(), metadata::image);
        List<Runnable> ahead = new ArrayList<>();
        OverlappedReads reads = new OverlappedReads((bytes, read) -> ahead.add(read));

        Verifications backups = new Verifications(metadata, repositories, reads, InstantSource.system());
        assertThat(backups.verify("", null, 0, (bytes, total) -> {}).getDamagedRanges())
                .isZero();
        assertThat(ahead).hasSize(2);

        ahead.clear();
        var shard = place("orders").shard();
        BlockVerification deep = new BlockVerification(StoredBlocks.of(repositories), reads);
        deep.run(shard, shard.table().all().toList(), true, bytes -> true, damage -> {});
        assertThat(deep.damagedBlocks()).isZero();
        assertThat(ahead).hasSize(2);
    }

    @Test
    void verificationsRepeatFailedRequests() {
        broker.createTopic("orders", 1);
        for (int i = 0; i < 3; i++) {
            publish(broker, "orders", "key", "record");
            backUp(broker);
        }
        var metadata = broker.broker.core().metadata();
        FaultyStore faults = new FaultyStore(store.faults);
        Repositories repositories = new Repositories(faults, store.root.toString(), metadata::image);
        OverlappedReads reads = new OverlappedReads((bytes, read) -> true);
        List<FaultyStore.Rule> rules = new ArrayList<>(List.of(
                faults.fail(FaultyStore.Operation.LIST, "/packs/", 1),
                faults.fail(FaultyStore.Operation.GET, "/packs/", 1),
                faults.fail(FaultyStore.Operation.GET, "repository.json", 1)));

        Verifications backups = new Verifications(metadata, repositories, reads, InstantSource.system());
        var verified = backups.verify("", null, 0, (bytes, total) -> {});
        assertThat(verified.getRecords()).isEqualTo(3);
        assertThat(verified.getDamagedRanges()).isZero();

        var shard = place("orders").shard();
        for (ExtentRow block : blocks("orders")) {
            String pack = Repositories.objectId(block.location().pack()).toString();
            rules.add(faults.fail(FaultyStore.Operation.GET, pack, 1));
            rules.add(faults.fail(FaultyStore.Operation.HEAD, pack, 1));
        }
        BlockVerification deep = new BlockVerification(StoredBlocks.of(repositories), reads);
        deep.run(shard, shard.table().all().toList(), true, bytes -> true, damage -> {});
        assertThat(deep.damagedBlocks()).isZero();
        assertThat(rules).allMatch(rule -> rule.hits() == 1);
    }

    private void flipBit(Repository repository, String topic, int positionInBlock) throws IOException {
        var location = blocks(topic).get(0).location();
        Path pack = store.root.resolve(repository.packKey(Repositories.objectId(location.pack())));
        byte[] bytes = Files.readAllBytes(pack);
        bytes[location.position() + positionInBlock] ^= 1;
        Files.write(pack, bytes);
    }

    private boolean isOffloaded(String topic) {
        return blocks(topic).stream().anyMatch(place(topic).shard().blockIndex()::isOffloaded);
    }

    private void setRetention(Duration retention) {
        set("orders", "retention.millis", retention.toMillis());
    }

    private void set(String topic, String setting, Object value) {
        var _ = broker.admin()
                .alterTopicConfig(AlterTopicConfigRequest.newBuilder()
                        .setName(topic)
                        .putSet(setting, String.valueOf(value))
                        .build());
    }

    @Test
    void offloadedBytesCountForAQuotaButNotForTheBalancer() {
        for (String topic : List.of("offloaded", "local")) {
            broker.createTopic(topic, 1);
            publish(broker, topic, "key", topic);
        }
        backUp(broker);
        offload("offloaded");
        long local = place("local").status().bytes();
        long all = local + place("offloaded").status().bytes();

        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort())) {
            Quotas quotas = client.admin().quotas();
            quotas.set(Quotas.Entity.NAMESPACE, "default", Map.of(Quotas.Kind.STORED_BYTES, 1L << 30));
            await().untilAsserted(() -> assertThat(client.admin()
                            .balancing()
                            .describe()
                            .shards()
                            .get(0)
                            .bytes())
                    .isEqualTo(local));
            await().untilAsserted(() -> assertThat(quotas.list().get(0).used()).hasValue(all));
        }
    }
}
