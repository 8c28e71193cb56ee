package io.millrace.broker.metadata.replica;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static io.millrace.broker.metadata.image.ClusterImageTest.formed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.restore.RestoreChanges;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.replay.Splits;
import io.millrace.replication.state.Retention;
import io.millrace.storage.index.MemoryRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The steps of a restore in the metadata. */
final class RestoreEntriesTest {
    private static final Path GOLDEN = Path.of("src/test/resources/golden/v3/restore.txt");
    private static final UUID FORMER = new UUID(1, 1);
    private static final UUID TOPIC = new UUID(2, 2);
    private static final UUID REPOSITORY = new UUID(3, 3);

    private final ClusterImage empty = changed(formed(2).raiseFormats(3));
    private final MetadataView view = new MetadataView(() -> {});
    private final List<String> written = new ArrayList<>();
    private final MetadataShard metadata = MetadataShard.inCluster(
            view,
            this::apply,
            Router.standalone(() -> ClusterImage.EMPTY, System::nanoTime),
            Duration.ofMinutes(1),
            System::nanoTime);
    private final RestoreEntries entries = new RestoreEntries(metadata, IdBytes.of(new UUID(4, 4)));

    RestoreEntriesTest() {
        view.offer(empty);
    }

    private MetadataChange apply(MetadataEntry.Builder builder) {
        MetadataEntry entry = builder.setFormat(1).build();
        assertThat(EntryDecision.excess(entry)).isNull();
        written.add("entry " + HexFormat.of().formatHex(entry.toByteArray()));
        EntryDecision.Decided decided = EntryDecision.decide(view.image(), entry.toByteArray());
        Outcome outcome = decided.outcomes().get(0);
        if (outcome instanceof Outcome.Refused refused) {
            throw refused.fault().asException();
        }
        view.offer(decided.image());
        return new MetadataChange(
                decided.image().version(), outcome instanceof Outcome.Changed changed ? changed.producerIds() : -1);
    }

    private static void begin(RestoreEntries restore) {
        restore.begin(
                RestoreRow.newBuilder()
                        .setId(restore.id())
                        .setRepository(IdBytes.of(REPOSITORY))
                        .setBackup(7)
                        .setProducerIdFloor(5_000)
                        .build(),
                List.of(REPOSITORY));
    }

    /** Returns a topic whose key ranges were split unevenly, for any shards. */
    private Topic backedUp(int partitions) {
        NewTopic wanted = new NewTopic(
                FORMER, Namespace.DEFAULT, "old", 1, 1, Placement.RANGES, Map.of(), Map.of(), List.of(), null);
        ClusterImage source = changed(TopicChanges.ready(changed(TopicChanges.create(empty, wanted)), FORMER));
        source = changed(TopicChanges.addPartitions(source, FORMER, partitions, Map.of()));
        Topic topic = Objects.requireNonNull(
                changed(TopicChanges.ready(source, FORMER)).topic(FORMER));
        List<Topic.Link> anywhere = List.of(new Topic.Link(RestoreChanges.ANY_SHARD, 0, 1_000_000));
        return topic.copiedAs(TOPIC, Namespace.DEFAULT.qualify("orders"))
                .withPartitions(topic.ranges().stream()
                        .map(keys -> new Topic.Partition(keys, List.of(), anywhere))
                        .toList());
    }

    private Topic topic() {
        return Objects.requireNonNull(metadata.image().topic(TOPIC));
    }

    @Test
    void bytesAreThoseOfTheThirdFormatAndReadBack() throws IOException {
        begin(entries);
        entries.addTopics(List.of(backedUp(3)));
        entries.report(1, "slow");
        ClusterImage running = metadata.image();
        entries.end(3, "");
        written.add("row "
                + HexFormat.of().formatHex(MetadataCodec.clusterRow(running).toByteArray()));
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(GOLDEN, written);
        }
        assertThat(written).isEqualTo(Files.readAllLines(GOLDEN));

        MemoryRows rows = new MemoryRows();
        MetadataRows.write(rows, ClusterImage.EMPTY, running);
        assertThat(MetadataRows.read(rows)).isEqualTo(running);
    }

    @Test
    void onlyTheEndOfTheRestoreMakesATopicLive() {
        TopicConfigs configs = new TopicConfigs(1 << 20, new Retention(1_000, 1_000, 0, 0));
        begin(entries);
        entries.addTopics(List.of(backedUp(3)));
        entries.addTopics(List.of(backedUp(3)));

        assertThat(TopicChanges.ready(metadata.image(), TOPIC)).isInstanceOf(Outcome.Unchanged.class);
        assertThat(TopicChanges.delete(metadata.image(), TOPIC)).isInstanceOf(Outcome.Refused.class);
        assertThat(configs.retention(topic()).isForever()).isTrue();

        entries.end(3, "");

        assertThat(topic().isPending()).isFalse();
        assertThat(configs.retention(topic()).isForever()).isFalse();
        assertThat(metadata.image().layout().epochFloor()).isEqualTo(1_000_000);
        ClusterImage grown = changed(TopicChanges.addPartitions(metadata.image(), TOPIC, 4, Map.of()));
        assertThat(Objects.requireNonNull(grown.topic(TOPIC)).formerIds()).containsExactly(FORMER);
    }

    @Test
    void aRestoredTopicKeepsItsSplitsAndItsShardsRepeatThem() {
        Splits splits = Splits.NONE.after(List.of(7L), List.of(0, 0), true);
        begin(entries);
        entries.addTopics(List.of(backedUp(3).withSplits(splits)));
        entries.end(3, "");

        assertThat(topic().splits()).isEqualTo(splits);
        assertThat(topic().isPending()).isTrue();
    }

    @Test
    void theLargestTopicFitsIntoAnEntryAndKeepsItsKeyRanges() {
        Topic large = backedUp(100_000);
        begin(entries);

        entries.addTopics(List.of(large));

        assertThat(topic().ranges()).isEqualTo(large.ranges());
        assertThat(metadata.image().topics().partitionsOfShards().values()).containsExactly(50_000, 50_000);
    }

    @Test
    void anErrorDeletesTheTopicsAndFencesLateSteps() {
        RestoreEntries next = new RestoreEntries(metadata, IdBytes.of(new UUID(5, 5)));
        begin(entries);
        entries.addTopics(List.of(backedUp(3)));
        assertThatThrownBy(() -> begin(next)).hasMessageContaining("Another restore is running");

        entries.end(0, "cancelled");

        assertThat(topic().state()).isEqualTo(Topic.State.DELETING);
        assertThatThrownBy(() -> entries.end(3, "")).hasMessageContaining("has ended");
        begin(entries);
        assertThat(metadata.image().backups().restore().getState()).isEqualTo(RestoreRow.State.FAILED);
    }

    @Test
    void aBrokerDropsTheProducerIdsThatItHadTaken() {
        ProducerIds ids = new ProducerIds(metadata);
        long floor = ids.next(Caller.BROKER) + 5_000;

        entries.begin(
                RestoreRow.newBuilder()
                        .setId(entries.id())
                        .setProducerIdFloor(floor)
                        .build(),
                List.of());

        assertThat(List.of(ids.next(Caller.BROKER), ids.next(Caller.BROKER))).containsExactly(floor, floor + 1);
    }

    @Test
    void theThirdFormatMovesProducerIdsToTheRangeOfTheCluster() {
        MetadataView old = new MetadataView(() -> {});
        old.offer(changed(formed(2).raiseFormats(2)));
        ProducerIds ids = new ProducerIds(MetadataShard.inCluster(
                old,
                entry -> {
                    Outcome.Changed taken = (Outcome.Changed) old.image()
                            .takeProducerIds(entry.getTakeProducerIds().getCount());
                    old.offer(taken.image());
                    return new MetadataChange(taken.image().version(), taken.producerIds());
                },
                Router.standalone(() -> ClusterImage.EMPTY, System::nanoTime),
                Duration.ofMinutes(1),
                System::nanoTime));
        assertThat(ids.next(Caller.BROKER)).isZero();

        old.offer(changed(old.image().raiseFormats(3)));

        assertThat(List.of(ids.next(Caller.BROKER), ids.next(Caller.BROKER))).containsExactly(2L << 34, (2L << 34) + 1);
    }

    @Test
    void anErasureIsPendingAgainUntilARestorePointHasTheRestoredTopics() {
        BackupState erased = BackupState.NONE
                .writingTo(REPOSITORY, 0)
                .begin(new BackupState.Begun(7, 7))
                .erased(FORMER)
                .begin(new BackupState.Begun(8, 8))
                .cleaned(List.of(FORMER), 8);
        assertThat(erased.erasures().pending()).isEmpty();
        view.offer(empty.next().backups(erased).build());

        begin(entries);
        assertThat(pendingAfterCleanup(8)).containsExactly(FORMER);
        entries.end(0, "");
        assertThat(pendingAfterCleanup(8)).containsExactly(FORMER);
        assertThat(pendingAfterCleanup(9)).isEmpty();
    }

    private Set<UUID> pendingAfterCleanup(long restorePoint) {
        return metadata.image()
                .backups()
                .cleaned(List.of(FORMER), restorePoint)
                .erasures()
                .pending()
                .keySet();
    }
}
