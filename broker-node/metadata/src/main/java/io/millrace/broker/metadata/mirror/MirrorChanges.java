package io.millrace.broker.metadata.mirror;

import com.google.common.base.Ascii;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.Formats.Capability;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.link.Mirror.State;
import io.millrace.broker.metadata.link.TopicMode;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replay.Splits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Changes links and the modes of topics in a {@link ClusterImage}. Pure; changes are idempotent. The changes that a link
 * makes to a topic are refused with FENCED once the topic is no longer its mirror, so a former controller can do no harm.
 */
public final class MirrorChanges {
    /** Part of the storage format. */
    static final int MAX_LINKS = 64;

    private MirrorChanges() {}

    /**
     * The properties that a mirror takes from its source.
     *
     * @param ranges of all partitions
     * @param config the copied settings
     * @param epochBase the minimum for all partitions
     * @param splits apply unchanged, because a mirror has the offsets of its source
     */
    public record Shape(List<KeyRange> ranges, Map<String, String> config, int epochBase, Splits splits) {
        public Shape {
            ranges = List.copyOf(ranges);
            config = Map.copyOf(config);
        }
    }

    /** Returns the topics that a link mirrors or has mirrored, in the order of their names. */
    public static List<Topic> topicsOf(ClusterImage image, String link) {
        return image.topics().all().stream()
                .filter(topic -> topic.state() != Topic.State.DELETING && belongsTo(topic, link))
                .sorted(Comparator.comparing(Topic::name))
                .toList();
    }

    private static boolean belongsTo(Topic topic, String link) {
        Mirror mirror = topic.mirror();
        return mirror != null && mirror.link().equals(link);
    }

    /** @param replaced the link that the change is based on; null: the link is new */
    static Outcome putLink(ClusterImage image, LinkEntry link, @Nullable LinkEntry replaced) {
        LinkEntry known = image.links().get(link.name());
        if (link.equals(known)) {
            return new Outcome.Unchanged();
        }
        Fault fault = replaced == null ? creationFault(image, link) : alterationFault(link, replaced, known);
        if (fault != null) {
            return new Outcome.Refused(fault);
        }
        SortedMap<String, LinkEntry> links = new TreeMap<>(image.links());
        links.put(link.name(), link);
        return Outcome.changed(image.next().links(links).build());
    }

    /** Returns why a link cannot be created; null: it can. */
    public static @Nullable Fault creationFault(ClusterImage image, LinkEntry link) {
        if (image.links().containsKey(link.name())) {
            return Fault.of(
                    ErrorCode.LINK_ALREADY_EXISTS,
                    link.resource(),
                    "A link with this name already exists. Choose another name, or change it with: millrace mirror alter");
        }
        if (!image.namespaces().contains(link.namespace())) {
            return link.namespace().unknown();
        }
        if (image.links().size() >= MAX_LINKS) {
            return Fault.of(
                    ErrorCode.INVALID_REQUEST,
                    link.resource(),
                    "A cluster can have " + MAX_LINKS + " links. Delete one, or add patterns to an existing link.");
        }
        return link.fault();
    }

    private static @Nullable Fault alterationFault(LinkEntry link, LinkEntry replaced, @Nullable LinkEntry known) {
        if (known == null) {
            return LinkEntry.unknown(link.name());
        }
        return known.equals(replaced)
                ? link.fault()
                : Fault.of(ErrorCode.INVALID_REQUEST, link.resource(), "The link was changed meanwhile. Try again.");
    }

    /** Promoted topics keep their origin, by which a link in the other direction recognizes them. */
    static Outcome removeLink(ClusterImage image, String name) {
        if (!image.links().containsKey(name)) {
            return new Outcome.Unchanged();
        }
        TopicSet topics = image.topics();
        for (Topic topic : topicsOf(image, name)) {
            if (!topic.mode().is(State.PROMOTED)) {
                return Outcome.refused(
                        ErrorCode.INVALID_REQUEST,
                        LinkEntry.resource(name),
                        "The link still mirrors topic " + topic.name() + ". Promote its topics or fail them over. To"
                                + " discard them instead, pause the link and delete them.");
            }
            topics = topics.with(topic.withMode(
                    topic.mode().with(new Mirror("", mirror(topic).origin(), State.PROMOTED, ""))));
        }
        SortedMap<String, LinkEntry> links = new TreeMap<>(image.links());
        links.remove(name);
        return Outcome.changed(image.next().topics(topics).links(links).build());
    }

    /** Creates a mirror in state CREATING. */
    static Outcome create(ClusterImage image, UUID id, Mirror mirror, Placement placement, Shape shape) {
        LinkEntry link = image.links().get(mirror.link());
        if (link == null || !mayCopy(link, mirror.origin())) {
            return fenced(id);
        }
        NewTopic wanted = new NewTopic(
                id,
                link.namespace(),
                link.target(mirror.origin().name()).name(),
                shape.ranges().size(),
                image.replication(),
                placement,
                shape.config(),
                Map.of(),
                List.of(),
                null);
        return TopicChanges.create(
                image,
                wanted,
                topic -> shaped(topic, shape.ranges(), shape.epochBase())
                        .withSplits(shape.splits())
                        .withMode(topic.mode().next(mirror, false)));
    }

    private static boolean mayCopy(LinkEntry link, Mirror.Origin origin) {
        return !link.paused() && link.sourceClusterId().equals(origin.clusterId()) && link.matchesTopic(origin.name());
    }

    /** Adds partitions, replaces settings and raises epoch bases, as far as the shape requires it. */
    static Outcome follow(ClusterImage image, UUID id, Shape shape) {
        Topic before = live(image, id);
        if (before == null || !before.mode().isMirroring()) {
            return fenced(id);
        }
        ClusterImage grown = image;
        if (shape.ranges().size() > before.partitions().size()) {
            int count = shape.ranges().size();
            Outcome outcome = shape.splits().of(count - 1) == null
                    ? TopicChanges.grow(image, before, count, Map.of())
                    : TopicChanges.growInOrder(image, before, count);
            if (!(outcome instanceof Outcome.Changed changed)) {
                return outcome;
            }
            grown = changed.image();
        }
        Topic topic = Objects.requireNonNull(grown.topic(id));
        Map<String, String> config = new HashMap<>(topic.config());
        config.putAll(shape.config());
        List<KeyRange> ranges = shape.ranges().size() > before.partitions().size() ? shape.ranges() : topic.ranges();
        // A broker of the source whose metadata is old lacks the newest partitions and their splits.
        boolean hasSplits =
                shape.ranges().size() == ranges.size() && !shape.splits().isEmpty();
        Topic next = shaped(topic, ranges, shape.epochBase())
                .withSplits(hasSplits ? shape.splits() : topic.splits())
                .withConfig(config, topic.foreignConfig());
        boolean isRaised = before.partitions().stream().anyMatch(one -> one.epochBase() < shape.epochBase());
        return next.equals(before)
                ? new Outcome.Unchanged()
                : Outcome.changed(grown.next()
                        .topics(grown.topics()
                                .with(isRaised ? next.withMode(next.mode().next(next.mirror(), false)) : next))
                        .build());
    }

    private static Topic shaped(Topic topic, List<KeyRange> ranges, int epochBase) {
        List<Topic.Partition> partitions = new ArrayList<>();
        for (Topic.Partition partition : topic.partitions()) {
            Topic.Link link = new Topic.Link(partition.shard(), 0, Math.max(epochBase, partition.epochBase()));
            partitions.add(new Topic.Partition(ranges.get(partitions.size()), partition.parents(), List.of(link)));
        }
        return topic.withPartitions(partitions);
    }

    /** Counts an erasure, unless the topic has the count of its source. A repetition costs its mirrors another sweep. */
    static Outcome countErasure(ClusterImage image, UUID id) {
        Topic topic = live(image, id);
        return topic == null || topic.mode().isMirrored()
                ? new Outcome.Unchanged()
                : with(image, topic.withErasures(topic.erasures() + 1));
    }

    static Outcome followErasures(ClusterImage image, UUID id, long count) {
        Topic topic = live(image, id);
        return topic == null || !topic.mode().isMirroring() ? fenced(id) : with(image, topic.withErasures(count));
    }

    /** Stops the copy of a topic. An empty reason continues it. */
    static Outcome fail(ClusterImage image, UUID id, String reason) {
        Topic topic = live(image, id);
        if (topic == null || !topic.mode().isMirrored() || topic.mode().readOnly()) {
            return fenced(id);
        }
        return with(image, topic.withMode(topic.mode().with(failedIf(mirror(topic), reason))));
    }

    private static Mirror failedIf(Mirror mirror, String reason) {
        return mirror.in(
                reason.isEmpty() ? State.MIRRORING : State.FAILED,
                Ascii.truncate(reason, Mirror.MAX_REASON_LENGTH, "..."));
    }

    /**
     * Turns a read-only topic into a mirror. With a reason it becomes a FAILED one, which stays read-only.
     *
     * @param version of the mode in which the caller has compared the topic with its source
     */
    static Outcome adopt(ClusterImage image, UUID id, long version, Mirror mirror, int epochBase) {
        Topic topic = live(image, id);
        LinkEntry link = image.links().get(mirror.link());
        Mirror next = failedIf(mirror, mirror.reason());
        if (topic != null && next.equals(topic.mirror())) {
            return new Outcome.Unchanged();
        }
        if (topic == null
                || link == null
                || !mayCopy(link, mirror.origin())
                || !topic.mode().readOnly()
                || topic.isPending()
                || topic.mode().version() != version) {
            return fenced(id);
        }
        Topic adopted = shaped(topic, topic.ranges(), epochBase)
                .withMode(topic.mode().next(next, next.state() == State.FAILED));
        boolean copiesShares = next.state() == State.MIRRORING && image.has(Capability.COPIED_SHARE_GROUPS);
        return with(image, copiesShares ? withCopiedShares(adopted, link) : adopted);
    }

    /** After a failback, the progress of share groups is replaced by that of the source, as positions are. */
    private static Topic withCopiedShares(Topic topic, LinkEntry link) {
        Map<String, QueueEntry> queues = new HashMap<>(topic.queues());
        queues.replaceAll(
                (name, queue) -> !queue.group().isEmpty() && link.matchesGroup(queue.group()) ? queue.asCopy() : queue);
        return topic.withQueues(queues);
    }

    /** Decides a promotion. It is complete when the shards have applied the new mode. */
    static Outcome promote(ClusterImage image, UUID id, boolean isFailover) {
        Topic topic = live(image, id);
        if (topic == null || topic.mirror() == null || (topic.mode().is(State.FAILED) && !isFailover)) {
            return fenced(id);
        }
        if (!topic.mode().isMirrored()) {
            return new Outcome.Unchanged();
        }
        Mirror next = mirror(topic).in(State.PROMOTING, "");
        TopicMode mode = topic.mode().next(next, false).asFailover(isFailover);
        return with(image, topic.withMode(mode.needingGap(isFailover && image.has(Capability.OFFSET_GAPS))));
    }

    static Outcome setReadOnly(ClusterImage image, UUID id, boolean readOnly) {
        Topic topic = live(image, id);
        if (topic == null) {
            return Outcome.refused(ErrorCode.UNKNOWN_TOPIC, "topic/" + id, "There is no such topic.");
        }
        TopicMode mode = topic.mode();
        if (mode.isPromoting()) {
            return Outcome.refused(
                    ErrorCode.TOPIC_NOT_READY, topic.resource(), "The topic is being promoted. Try again.");
        }
        if (mode.isMirrored()) {
            return Outcome.refused(
                    ErrorCode.INVALID_REQUEST,
                    topic.resource(),
                    "The topic is a mirror, to which only its link writes. To make it writable, run: millrace mirror promote "
                            + mirror(topic).link() + " " + topic.name());
        }
        return mode.readOnly() == readOnly
                ? new Outcome.Unchanged()
                : with(image, topic.withMode(mode.next(mode.mirror(), readOnly).asFailover(mode.isFailover())));
    }

    /** Adds a link of a backup, paused: the operator decides whether the restored cluster copies. A link that the cluster has stays. */
    public static Outcome restoreLink(ClusterImage image, LinkEntry link) {
        return image.links().containsKey(link.name())
                ? new Outcome.Unchanged()
                : putLink(image, link.withPaused(true), null);
    }

    private static @Nullable Topic live(ClusterImage image, UUID id) {
        Topic topic = image.topic(id);
        return topic != null && topic.state() == Topic.State.LIVE ? topic : null;
    }

    private static Mirror mirror(Topic topic) {
        return Objects.requireNonNull(topic.mirror());
    }

    private static Outcome with(ClusterImage image, Topic topic) {
        return topic.equals(image.topic(topic.id()))
                ? new Outcome.Unchanged()
                : Outcome.changed(
                        image.next().topics(image.topics().with(topic)).build());
    }

    private static Outcome fenced(UUID id) {
        return Outcome.refused(ErrorCode.FENCED, "topic/" + id, "The topic or its link was changed meanwhile.");
    }
}
