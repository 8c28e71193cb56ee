package io.millrace.broker.metadata.replica;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static io.millrace.broker.metadata.image.ClusterImageTest.formed;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.NamespaceChanges;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.link.Mirror.State;
import io.millrace.broker.metadata.mirror.MirrorChanges.Shape;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.MirrorCommand;
import io.millrace.replay.Splits;
import io.millrace.storage.index.MemoryRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Links and the modes of topics as entries, as rows and between brokers. */
final class MirrorEntriesTest {
    private static final Path GOLDEN = Path.of("src/test/resources/golden/v3/mirrors.txt");
    private static final UUID ID = new UUID(2, 1);
    private static final LinkEntry LINK = new LinkEntry(
            "old", "kafka", "cluster-a", Namespace.DEFAULT, List.of("orders*"), List.of("*"), "west.", false);
    private static final Mirror.Origin ORIGIN = new Mirror.Origin("cluster-a", new UUID(7, 7), "orders");
    private static final Map<String, String> WEEK = Map.of("retention.millis", "604800000");

    private final List<String> written = new ArrayList<>();
    private ClusterImage image = changed(formed(2).raiseFormats(3));

    private static Shape shape(int partitions, Map<String, String> config, int epochBase) {
        return new Shape(KeyRange.divide(partitions), config, epochBase, Splits.NONE);
    }

    private static MirrorCommand creation() {
        return MirrorCommands.create(ID, "old", ORIGIN, Placement.MODULO, shape(2, WEEK, 1_000_005));
    }

    private Outcome decide(MirrorCommand command) {
        byte[] entry = MetadataEntry.newBuilder()
                .setFormat(1)
                .setMirror(command)
                .build()
                .toByteArray();
        written.add("entry " + HexFormat.of().formatHex(entry));
        return EntryDecision.decide(image, entry).outcomes().get(0);
    }

    /** The command must change the image once, and not again. The result must survive the rows and the stream. */
    private void apply(MirrorCommand command) {
        ClusterImage before = image;
        image = changed(decide(command));
        assertThat(decide(command)).isInstanceOf(Outcome.Unchanged.class);
        MemoryRows rows = new MemoryRows();
        MetadataRows.write(rows, ClusterImage.EMPTY, image);
        assertThat(MetadataRows.read(rows)).isEqualTo(image);
        ImageParts stream = new ImageParts();
        ImageParts.split(before, ClusterImage.EMPTY).forEach(stream::add);
        assertThat(ImageParts.split(image, before).stream().map(stream::add).toList())
                .endsWith(image);
    }

    private static ErrorCode code(Outcome outcome) {
        assertThat(outcome).isInstanceOf(Outcome.Refused.class);
        return ((Outcome.Refused) outcome).fault().code();
    }

    private Topic topic() {
        return Objects.requireNonNull(image.topic(ID));
    }

    private void confirm() {
        image = changed(TopicChanges.ready(
                image, ID, topic().partitions().size(), topic().mode().version()));
    }

    private void mirror() {
        apply(MirrorCommands.putLink(LINK, null));
        apply(creation());
        confirm();
    }

    @Test
    void bytesAreThoseOfTheThirdFormat() throws IOException {
        mirror();
        apply(MirrorCommands.follow(topic(), shape(3, Map.of(), 2_000_000)));
        apply(MirrorCommands.fail(topic(), "diverged"));
        apply(MirrorCommands.promote(topic(), true));
        written.add("row "
                + HexFormat.of().formatHex(MetadataCodec.clusterRow(image).toByteArray()));
        written.add("row "
                + HexFormat.of().formatHex(MetadataCodec.topicRow(topic()).toByteArray()));
        confirm();
        apply(MirrorCommands.setReadOnly(topic(), true));
        confirm();
        apply(MirrorCommands.adopt(topic(), "old", ORIGIN, 3_000_000, ""));
        var _ = decide(MirrorCommands.removeLink("old"));

        List<String> distinct = written.stream().distinct().toList();
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(GOLDEN, distinct);
        }
        assertThat(distinct).isEqualTo(Files.readAllLines(GOLDEN));
    }

    @Test
    void aMirrorFollowsItsSourceAndItsEpochBasesOnlyRise() {
        mirror();
        assertThat(topic().name()).isEqualTo("west.orders");
        long version = topic().mode().version();

        apply(MirrorCommands.follow(topic(), shape(3, Map.of("retention.millis", "1000"), 1_000_005)));
        assertThat(topic().config()).containsEntry("retention.millis", "1000");
        assertThat(topic().partitions())
                .extracting(Topic.Partition::epochBase)
                .containsExactly(1_000_005, 1_000_005, 1_000_005);
        assertThat(topic().mode().version())
                .as("a new version would interrupt the copy")
                .isEqualTo(version);

        assertThat(decide(MirrorCommands.follow(topic(), shape(2, Map.of(), 7))))
                .isInstanceOf(Outcome.Unchanged.class);

        apply(MirrorCommands.follow(topic(), shape(3, Map.of(), 1_600_000)));
        assertThat(topic().partitions()).extracting(Topic.Partition::epochBase).containsOnly(1_600_000);
        assertThat(topic().mode().version()).isEqualTo(version + 1);
    }

    @Test
    void aMirrorTakesTheSplitsOfItsSourceAndKeepsThem() {
        mirror();
        Splits splits = Splits.NONE.after(List.of(7L, 9L), List.of(0, 1), false);

        apply(MirrorCommands.follow(topic(), new Shape(KeyRange.divide(4), Map.of(), 0, splits)));

        assertThat(topic().splits()).isEqualTo(splits);
        assertThat(decide(MirrorCommands.follow(topic(), shape(2, Map.of(), 0))))
                .isInstanceOf(Outcome.Unchanged.class);
    }

    @Test
    void clientsChangeOnlyWhatAMirrorDoesNotCopy() {
        mirror();

        assertThat(code(ClusterImageTest.altered(image, ID, Map.of("retention.millis", "1000"))))
                .isEqualTo(ErrorCode.READ_ONLY_TOPIC);
        assertThat(code(TopicChanges.addPartitions(image, ID, 3, Map.of()))).isEqualTo(ErrorCode.READ_ONLY_TOPIC);
        assertThat(code(decide(MirrorCommands.setReadOnly(topic(), false)))).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(ClusterImageTest.altered(image, ID, Map.of("backup", "off"))).isInstanceOf(Outcome.Changed.class);
    }

    @Test
    void onlyTheConfirmationOfItsOwnVersionCompletesAPromotion() {
        mirror();
        long before = topic().mode().version();
        apply(MirrorCommands.promote(topic(), false));

        assertThat(TopicChanges.ready(image, ID, 2, before)).isInstanceOf(Outcome.Unchanged.class);
        assertThat(topic().isPending()).isTrue();
        confirm();

        assertThat(topic().mode().is(State.PROMOTED)).isTrue();
        assertThat(topic().isPending()).isFalse();
    }

    @Test
    void aFormerControllerCannotChangeATopicAfterTheDecisionToPromoteIt() {
        mirror();
        Topic seen = topic();
        apply(MirrorCommands.promote(seen, false));

        assertThat(List.of(
                        MirrorCommands.follow(seen, shape(3, Map.of(), 9_000_000)),
                        MirrorCommands.fail(seen, "deleted"),
                        MirrorCommands.fail(seen, ""),
                        MirrorCommands.adopt(seen, "old", ORIGIN, 1, "")))
                .extracting(command -> code(decide(command)))
                .containsOnly(ErrorCode.FENCED);
    }

    @Test
    void aPausedOrDeletedLinkCreatesNoTopic() {
        assertThat(code(decide(creation()))).isEqualTo(ErrorCode.FENCED);
        apply(MirrorCommands.putLink(LINK.withPaused(true), null));
        assertThat(code(decide(creation()))).isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void aFailedTopicNeedsAFailover() {
        mirror();
        apply(MirrorCommands.fail(topic(), "diverged"));

        assertThat(code(decide(MirrorCommands.promote(topic(), false)))).isEqualTo(ErrorCode.FENCED);
        apply(MirrorCommands.promote(topic(), true));
        assertThat(topic().mode().isFailover()).isTrue();
    }

    @Test
    void aFailoverOfAReadOnlyTopicNeedsOneGapAndAPromotionNone() {
        image = changed(image.raiseFormats(5));
        mirror();
        apply(MirrorCommands.promote(topic(), false));
        assertThat(topic().mode().needsGap()).isFalse();
        confirm();
        apply(MirrorCommands.setReadOnly(topic(), true));
        confirm();
        apply(MirrorCommands.adopt(topic(), "old", ORIGIN, 3_000_000, "diverged"));
        confirm();

        apply(MirrorCommands.promote(topic(), true));
        assertThat(topic().mode().needsGap()).isTrue();
        confirm();
        assertThat(topic().mode().needsGap()).isFalse();
    }

    @Test
    void aFailoverIsRememberedWhileTheTopicIsReadOnly() {
        mirror();
        apply(MirrorCommands.promote(topic(), true));
        confirm();

        apply(MirrorCommands.setReadOnly(topic(), true));

        assertThat(topic().mode().isFailover()).isTrue();
    }

    @Test
    void aLinkIsDeletedOnlyAfterItsTopicsArePromotedAndTheyKeepTheirOrigin() {
        mirror();
        assertThat(code(decide(MirrorCommands.removeLink("old")))).isEqualTo(ErrorCode.INVALID_REQUEST);
        apply(MirrorCommands.promote(topic(), false));
        assertThat(code(decide(MirrorCommands.removeLink("old")))).isEqualTo(ErrorCode.INVALID_REQUEST);
        confirm();

        apply(MirrorCommands.removeLink("old"));

        assertThat(topic().mirror()).isEqualTo(new Mirror("", ORIGIN, State.PROMOTED, ""));
    }

    @Test
    void concurrentChangesOfALinkDoNotOverwriteEachOther() {
        apply(MirrorCommands.putLink(LINK, null));
        LinkEntry other = LINK.withSourceClusterId("cluster-b");
        assertThat(code(decide(MirrorCommands.putLink(other, null)))).isEqualTo(ErrorCode.LINK_ALREADY_EXISTS);

        apply(MirrorCommands.putLink(LINK.withPaused(true), LINK));
        assertThat(code(decide(MirrorCommands.putLink(other, LINK)))).isEqualTo(ErrorCode.INVALID_REQUEST);

        apply(MirrorCommands.removeLink("old"));
        assertThat(code(decide(MirrorCommands.putLink(other, LINK)))).isEqualTo(ErrorCode.UNKNOWN_LINK);
    }

    @Test
    void aTopicThatWasWritableAfterItsComparisonIsNotAdopted() {
        mirror();
        apply(MirrorCommands.promote(topic(), false));
        confirm();
        apply(MirrorCommands.setReadOnly(topic(), true));
        confirm();
        MirrorCommand adoption = MirrorCommands.adopt(topic(), "old", ORIGIN, 3_000_000, "");

        apply(MirrorCommands.setReadOnly(topic(), false));
        apply(MirrorCommands.setReadOnly(topic(), true));
        confirm();

        assertThat(code(decide(adoption))).isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void aTopicThatReplacesAMirrorDoesNotGetLowerEpochs() {
        mirror();
        image = changed(TopicChanges.gone(changed(TopicChanges.delete(image, ID)), ID));

        assertThat(image.layout().epochFloor()).isEqualTo(1_000_005);
    }

    @Test
    void aNamespaceIsKeptWhileALinkCopiesIntoIt() {
        Namespace shop = new Namespace("shop");
        image = changed(NamespaceChanges.put(image, shop));
        apply(MirrorCommands.putLink(
                new LinkEntry("old", "kafka", "a", shop, List.of("*"), List.of(), "", false), null));

        assertThat(code(NamespaceChanges.remove(image, shop))).isEqualTo(ErrorCode.NAMESPACE_NOT_EMPTY);
    }
}
