package io.millrace.mirror.control;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static io.millrace.broker.metadata.image.ClusterImageTest.formed;

import com.google.common.collect.Maps;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.MirrorCommand;
import io.millrace.internal.v1.MirrorPartitionState;
import io.millrace.internal.v1.TopicDetails;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceSettings;
import io.millrace.mirror.source.SourceTopic;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A link with one mirror, {@code orders}, which has one partition. */
final class Links {
    static final LinkEntry LINK =
            new LinkEntry("old", "kafka", "a", Namespace.DEFAULT, List.of("*"), List.of("*"), "", false);
    static final UUID ID = new UUID(5, 5);
    static final UUID SOURCE_ID = new UUID(7, 7);
    static final SourcePartition PARTITION = new SourcePartition("orders", 0);
    static final SourceSettings WEEK = new SourceSettings(Map.of("retention.millis", "604800000"), Map.of());
    static final SourceTopic ORDERS = source("orders", SOURCE_ID, 1, 3, null);

    private Links() {}

    static SourceTopic source(
            String name, @Nullable UUID id, int partitions, int epoch, @Nullable TopicDetails details) {
        return new SourceTopic(name, id, Collections.nCopies(partitions, new SourceTopic.Leader(1, epoch)), details);
    }

    static SourceCluster cluster(SourceTopic... topics) {
        return new SourceCluster("a", Maps.uniqueIndex(List.of(topics), SourceTopic::name), Map.of());
    }

    static ClusterImage mirroring(SourceTopic source) {
        ClusterImage linked = changed(MirrorCommands.decide(
                changed(formed(1).raiseFormats(Formats.OLDEST)), MirrorCommands.putLink(LINK, null)));
        Mirror.Origin origin = new Mirror.Origin("a", source.id(), source.name());
        return after(
                linked,
                MirrorCommands.create(
                        ID,
                        "old",
                        origin,
                        Placement.MODULO,
                        new LinkPlan(LINK, linked, cluster(source)).initialShape(source, WEEK)));
    }

    /** Returns the image after the command, and after the shards have applied it. */
    static ClusterImage after(ClusterImage image, MirrorCommand command) {
        ClusterImage next = changed(MirrorCommands.decide(image, command));
        return topic(next).isPending() ? changed(TopicChanges.ready(next, ID)) : next;
    }

    static Topic topic(ClusterImage image) {
        return Objects.requireNonNull(image.topic(ID));
    }

    static MirrorPartitionState.Builder state(long logEnd) {
        return MirrorPartitionState.newBuilder().setLogEnd(logEnd).setLastEpoch(3);
    }

    static Map<UUID, SortedMap<Integer, MirrorPartitionState>> states(MirrorPartitionState.Builder state) {
        return Map.of(ID, new TreeMap<>(Map.of(0, state.build())));
    }
}
