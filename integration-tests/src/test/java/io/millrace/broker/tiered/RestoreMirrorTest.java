package io.millrace.broker.tiered;

import static io.millrace.broker.fixture.TextRecords.committed;
import static io.millrace.broker.tiered.ExampleCluster.SOON;
import static io.millrace.broker.tiered.ExampleCluster.send;
import static io.millrace.broker.tiered.RestoreClusterTest.awaitActive;
import static io.millrace.broker.tiered.RestoreClusterTest.restore;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.mirror.MirrorChanges;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.name.Namespace;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.TopicDescription;
import io.millrace.client.admin.Restore;
import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchHeader;
import io.millrace.record.Compression;
import io.millrace.replay.Splits;
import io.millrace.replication.read.MirrorStatus;
import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.mode.WriteMode;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A mirror keeps its records, its epochs and its only writer. The link has no source file, so the test copies batches. */
@FullStage
@Timeout(240)
class RestoreMirrorTest {
    private static final String TOPIC = "orders";

    @TempDir
    Path directory;

    private TestBroker broker;
    private Core core;
    private MillraceClient client;

    @BeforeEach
    void start() throws IOException {
        start("first");
    }

    private void start(String name) throws IOException {
        Path store = Files.createDirectories(directory.resolve("store"));
        broker = TestBroker.start(
                directory.resolve(name), "object-store.url=" + store, "backup.interval=1d", "storage.shards=2");
        core = broker.broker.core();
        client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
        awaitActive(client);
    }

    @AfterEach
    void stop() {
        client.close();
        broker.close();
    }

    @Test
    void aMirrorSurvivesAMoveARestartAndARestore() throws IOException {
        createMirror(1, Splits.NONE);
        copy(500, 3, "a");
        copy(501, 4, "b");
        new Reassigner(broker).move(TOPIC, 0);
        stop();
        start();
        copy(510, 4, "c");
        int advertised = advertisedEpoch();
        client.admin().backups().create();

        restore(client.admin().backups(), Restore.topic(TOPIC, "alone"));
        awaitMode("alone", WriteMode.READ_ONLY);
        assertThat(committed(client, "alone")).containsExactly("a", "b", "c");
        assertThatThrownBy(() -> send(client, "alone", "x")).hasStackTraceContaining("The topic is read-only");

        stop();
        start("second");
        restore(client.admin().backups(), Restore.cluster());
        awaitMode(TOPIC, WriteMode.MIRROR);
        assertThat(core.partitions().image().links().values()).singleElement().matches(LinkEntry::paused);
        assertThat(advertisedEpoch()).isGreaterThan(advertised);
        assertThatThrownBy(() -> send(client, TOPIC, "x")).hasStackTraceContaining("The topic is a mirror");
        copy(511, 5, "d");

        assertThat(client.admin().mirrors().failOverAll("old").isComplete()).isTrue();
        send(client, TOPIC, "local");
        assertThat(committed(client, TOPIC)).containsExactly("a", "b", "c", "d", "local");
        assertThat(status(TOPIC).promotionOffset()).isEqualTo(512);
        assertThat(place(TOPIC).shard().epochs(place(TOPIC).id()))
                .containsExactly(
                        new EpochStart(3, 500),
                        new EpochStart(4, 501),
                        new EpochStart(5, 511),
                        new EpochStart(advertisedEpoch(), 512));
    }

    @Test
    void aCopyOfAMirrorDoesNotWaitForRecordsThatItLacks() {
        createMirror(2, Splits.NONE.after(List.of(900L), List.of(0), false));
        copy(500, 3, "a");
        client.admin().backups().create();

        restore(client.admin().backups(), Restore.topic(TOPIC, "alone"));
        assertThat(client.admin().describeTopic("alone").splits())
                .containsExactly(new TopicDescription.Split(1, 0, 501));
    }

    private void createMirror(int partitions, Splits splits) {
        LinkEntry link = new LinkEntry("old", "absent", "kafka", Namespace.DEFAULT, List.of("*"), List.of(), "", false);
        core.metadata().changeMirrors(MirrorCommands.putLink(link, null));
        core.metadata()
                .changeMirrors(MirrorCommands.create(
                        new UUID(1, 2),
                        link.name(),
                        new Mirror.Origin(link.sourceClusterId(), null, TOPIC),
                        Placement.MODULO,
                        new MirrorChanges.Shape(KeyRange.divide(partitions), Map.of(), 1_000_000, splits)));
        awaitMode(TOPIC, WriteMode.MIRROR);
    }

    private void awaitMode(String topic, WriteMode mode) {
        SOON.ignoreExceptionsMatching(Failures::isRetriable)
                .until(() -> !place(topic).topic().isPending() && status(topic).mode() == mode);
    }

    private void copy(long offset, int epoch, String value) {
        BatchBuilder builder = new BatchBuilder(256);
        builder.append(1000, null, value.getBytes(UTF_8));
        ByteBuffer batch = builder.build(Compression.NONE);
        BatchHeader.writeOffsetAndEpoch(batch, 0, offset, epoch);
        Place place = place(TOPIC);
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        core.appends()
                .mirrored(
                        place,
                        batch,
                        null,
                        place.status().logEnd(),
                        place.topic().mode().version(),
                        deadlineNanos)
                .join();
    }

    private int advertisedEpoch() {
        return client.admin().describeTopic(TOPIC).partitions().get(0).leaderEpoch();
    }

    private Place place(String topic) {
        return core.partitions().place(Caller.BROKER, null, topic, 0);
    }

    private MirrorStatus status(String topic) {
        return place(topic).shard().mirrors().status(place(topic).id());
    }
}
