package io.millrace.mirror.control;

import io.millrace.broker.group.GroupCore;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.internal.v1.LinkQuery;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceFiles;
import io.millrace.time.Time;
import java.time.Duration;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * What the control of links uses.
 *
 * @param states reads the state of mirrored partitions
 * @param target reads the groups of this cluster
 * @param nanos the machine's clock, for deadlines
 */
public record LinkServices(
        Topics topics,
        QueueAdmin queues,
        GroupCore groups,
        SourceFiles sources,
        PartitionStates states,
        TargetReads target,
        RandomGenerator random,
        Time time,
        LongSupplier nanos) {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /** Returns the services for a controller, whose changes are valid in one term. */
    LinkServices in(MetadataTerm term) {
        return new LinkServices(topics.in(term), queues.in(term), groups, sources, states, target, random, time, nanos);
    }

    public MetadataShard metadata() {
        return topics.metadata();
    }

    public ShardCommands commands() {
        return topics.commands();
    }

    public ClusterImage image() {
        return metadata().image();
    }

    /** Returns the deadline of a call to a shard that begins now. */
    public long deadline() {
        return nanos.getAsLong() + CALL_TIMEOUT.toNanos();
    }

    /** Faults: UNKNOWN_LINK; SHARD_UNAVAILABLE if this broker's metadata may be out of date. */
    public LinkEntry link(String name) {
        LinkEntry link = topics.partitions()
                .currentImage(LinkEntry.resource(name))
                .links()
                .get(name);
        if (link == null) {
            throw LinkEntry.unknown(name).asException();
        }
        return link;
    }

    /** Returns a topic of a link, by its name here. Faults: as {@link #link}, and UNKNOWN_TOPIC. */
    public Topic topic(String linkName, String name) {
        LinkEntry link = link(linkName);
        Topic topic = image().topic(link.namespace().qualify(name));
        Mirror mirror = topic == null ? null : topic.mirror();
        if (topic == null || mirror == null || !mirror.link().equals(linkName)) {
            throw LinkReport.unknownTopic(link, name);
        }
        return topic;
    }

    /** Returns the id of this cluster, as a link of another cluster sees it. */
    public String clusterId() {
        return clusterId(image());
    }

    private static String clusterId(ClusterImage image) {
        return IdBytes.text(Objects.requireNonNull(image.clusterId()));
    }

    /** Opens a link's source, which the caller closes. */
    public MirrorSource open(String link, String source) {
        return sources.open(source, query(image(), link));
    }

    /** Returns how a link names itself to a Millrace source. */
    public static LinkQuery query(ClusterImage image, String link) {
        return LinkQuery.newBuilder()
                .setLink(link)
                .setClusterId(clusterId(image))
                .build();
    }
}
