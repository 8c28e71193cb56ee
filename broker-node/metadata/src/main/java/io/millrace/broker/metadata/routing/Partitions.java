package io.millrace.broker.metadata.routing;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.cluster.LeaderTable.Leader;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the shard of a partition from the topic and number in a client's request. Thread safe; its only state is the
 * newest image.
 *
 * <p>Faults: UNKNOWN_TOPIC, UNKNOWN_PARTITION, TOPIC_NOT_READY, NOT_LEADER, SHARD_UNAVAILABLE.
 *
 * @param shards by id; null for a shard that is not open here
 */
public record Partitions(Supplier<ClusterImage> images, IntFunction<@Nullable Shard> shards, Routes routes) {
    private static final String UNKNOWN_NAME = "There is no such topic. List the topics, or create it first.";
    private static final String UNKNOWN_ID = "There is no such topic. If it was deleted, and then restored or created"
            + " again, it has a new ID: send the records again, or restart the consumer.";

    /** An existing partition, and the shard that stores it. */
    public record Place(Topic topic, PartitionId id, Shard shard) {
        public String resource() {
            return Topic.resource(topic.name(), id.number());
        }

        /** Returns the status after the last applied entry. */
        public PartitionStatus status() {
            PartitionStatus status = shard.partition(id);
            if (status == null) {
                throw Faults.failed(
                        ErrorCode.TOPIC_NOT_READY,
                        resource(),
                        "The partition is not available: it is being created, deleted or moved. Try again.");
            }
            return status;
        }
    }

    public ClusterImage image() {
        return images.get();
    }

    /**
     * Returns the metadata for a decision that is stored. The image is up to date, so that what it does not contain
     * does not exist.
     *
     * @throws io.millrace.error.FaultException SHARD_UNAVAILABLE: this broker may have old metadata, as after a start
     */
    public ClusterImage currentImage(String resource) {
        if (!routes.isCurrent()) {
            throw Faults.unavailable(resource, "This broker's metadata may be out of date. Try again.");
        }
        return images.get();
    }

    /** Returns a topic that is LIVE. It needs current metadata after a start, when the image may lack partitions. */
    public Topic topic(Caller caller, String name) {
        caller.requireTopic(Operation.DESCRIBE, name);
        if (routes.isStarting()) {
            var _ = currentImage(Topic.resource(name));
        }
        return live(find(current -> current.topic(caller.qualify(name)), name), name);
    }

    /** Returns a topic in any state. */
    public Topic anyTopic(Caller caller, String name) {
        caller.requireTopic(Operation.DESCRIBE, name);
        return find(current -> current.topic(caller.qualify(name)), name);
    }

    /** Returns a partition, by the topic's id where it is given, else by its name. */
    public Place place(Caller caller, @Nullable UUID topicId, String name, int number) {
        return place(live(caller, Operation.DESCRIBE, topicId, name), number);
    }

    /** As {@link #place(Caller, UUID, String, int)}, but a replica that {@code serves} need not be the leader. */
    public Place placeToRead(Caller caller, @Nullable UUID topicId, String name, int number, Predicate<Shard> serves) {
        Topic topic = withPartition(live(caller, Operation.DESCRIBE, topicId, name), number);
        Shard own = replica(shardOf(topic, number));
        return own != null && serves.test(own)
                ? new Place(topic, new PartitionId(topic.id(), number), own)
                : place(topic, number);
    }

    /**
     * As {@link #place(Caller, UUID, String, int)}, for records to be written. They may wait in a shard that this broker will
     * lead in a moment.
     */
    public Place placeToWrite(Caller caller, @Nullable UUID topicId, String name, int number) {
        return placeToWrite(live(caller, Operation.WRITE, topicId, name), number);
    }

    public Place placeToWrite(Topic known, int number) {
        Topic topic = withPartition(known, number);
        int shard = shardOf(topic, number);
        return routes.takesWrites(shard)
                ? new Place(topic, new PartitionId(topic.id(), number), open(shard))
                : place(topic, number);
    }

    /** Checks the right to a topic that is requested by its id as soon as its name is known. */
    private Topic live(Caller caller, Operation operation, @Nullable UUID topicId, String name) {
        if (topicId == null) {
            caller.requireTopic(operation, name);
        }
        Topic topic = live(caller.namespace(), topicId, name);
        if (topicId != null) {
            if (!caller.mayOrReport(Operation.DESCRIBE, Resource.topic(topic.name()))) {
                throw unknown(topicId.toString(), UNKNOWN_ID);
            }
            caller.requireTopic(operation, topic.name());
        }
        return topic;
    }

    private Topic live(Namespace namespace, @Nullable UUID topicId, String name) {
        String called = topicId == null || !name.isEmpty() ? name : topicId.toString();
        return live(
                find(
                        current -> topicId == null
                                ? current.topic(namespace.qualify(name))
                                : current.topic(namespace, topicId),
                        called,
                        topicId == null ? UNKNOWN_NAME : UNKNOWN_ID),
                called);
    }

    private Topic find(Function<ClusterImage, @Nullable Topic> look, String name) {
        return find(look, name, UNKNOWN_NAME);
    }

    private Topic find(Function<ClusterImage, @Nullable Topic> look, String name, String ifUnknown) {
        Topic seen = look.apply(images.get());
        if (seen != null) {
            return seen;
        }
        // The first image may be older than the result of isCurrent.
        Topic topic = look.apply(currentImage(Topic.resource(name)));
        if (topic == null) {
            throw unknown(name, ifUnknown);
        }
        return topic;
    }

    private static FaultException unknown(String name, String message) {
        return Faults.failed(ErrorCode.UNKNOWN_TOPIC, Topic.resource(name), message);
    }

    /** Returns a partition of any namespace, for the broker's own work. */
    public Place place(PartitionId id) {
        String name = id.topic().toString();
        return place(live(find(current -> current.topic(id.topic()), name), name), id.number());
    }

    public Place place(Topic known, int number) {
        Topic topic = withPartition(known, number);
        int shard = shardOf(topic, number);
        return new Place(topic, new PartitionId(topic.id(), number), led(shard, Topic.resource(topic.name(), number)));
    }

    /** Returns the current state of a topic if it lacks a partition, since only that shows that there is none. */
    private Topic withPartition(Topic topic, int number) {
        return number < topic.partitions().size()
                ? topic
                : asOf(currentImage(Topic.resource(topic.name(), number)), topic);
    }

    /** Returns the shard of a partition, led by any broker. */
    public static int shardOf(Topic topic, int number) {
        if (number < 0 || number >= topic.partitions().size()) {
            throw Faults.failed(
                    ErrorCode.UNKNOWN_PARTITION,
                    Topic.resource(topic.name(), number),
                    "There is no such partition. The topic has partitions 0 to "
                            + (topic.partitions().size() - 1) + ".");
        }
        return topic.partitions().get(number).shard();
    }

    /**
     * Returns the shard of a partition that another shard has named, if the image has that partition. After a start, the
     * image can be older than the shards, and lack a topic or its added partitions.
     */
    public static OptionalInt findShard(ClusterImage image, PartitionId id) {
        Topic topic = image.topic(id.topic());
        return topic == null || id.number() >= topic.partitions().size()
                ? OptionalInt.empty()
                : OptionalInt.of(shardOf(topic, id.number()));
    }

    /** Returns whether the image has a partition, and places it in this shard. */
    public static boolean isIn(ClusterImage image, PartitionId id, int shard) {
        return findShard(image, id).equals(OptionalInt.of(shard));
    }

    /** Returns the id of an existing partition. */
    public static PartitionId idOf(Topic topic, int number) {
        var _ = shardOf(topic, number);
        return new PartitionId(topic.id(), number);
    }

    /** As {@link #shardOf(Topic, int)}. Faults: UNKNOWN_PARTITION, also if the topic was deleted. */
    public static int shardOf(ClusterImage image, PartitionId id) {
        Topic topic = image.topic(id.topic());
        if (topic == null) {
            throw Faults.failed(ErrorCode.UNKNOWN_PARTITION, "partition/" + id, "The partition's topic was deleted.");
        }
        return shardOf(topic, id.number());
    }

    /** Returns a topic with the shards that an image names for it; unchanged if it was deleted. */
    public static Topic asOf(ClusterImage image, Topic topic) {
        return Objects.requireNonNullElse(image.topic(topic.id()), topic);
    }

    /** Returns the given numbers, or those of all partitions of the topic where none is given. */
    public List<Integer> numbers(Topic topic, List<Integer> numbers) {
        return numbers.isEmpty()
                ? IntStream.range(0, topic.partitions().size()).boxed().toList()
                : numbers;
    }

    /** Returns the home shard of a group, which stores the group's data by its name. */
    public int home(QualifiedName group) {
        return home(images.get(), group);
    }

    static int home(ClusterImage current, QualifiedName group) {
        if (current.slots().isEmpty()) {
            throw Faults.unavailable(GroupName.resource(group.name()), "The cluster is not formed yet. Try again.");
        }
        return current.homeShard(group);
    }

    /** Returns a shard that this broker leads. */
    public Shard shard(int id) {
        return led(id, "shard/" + id);
    }

    private Shard led(int id, String resource) {
        Fault elsewhere = routes.elsewhere(id, resource);
        if (elsewhere != null) {
            throw elsewhere.asException();
        }
        return open(id);
    }

    private Shard open(int id) {
        Shard shard = shards.apply(id);
        if (shard == null) {
            throw Faults.unavailable(
                    "shard/" + id, "The shard is not open on this broker; see /readyz for the reason.");
        }
        return shard;
    }

    /** Returns this broker's replica of a shard, which may lag behind its leader; null: it has none. */
    public @Nullable Shard replica(int id) {
        return shards.apply(id);
    }

    /** Whether the image is up to date, so that what it does not contain does not exist. */
    public boolean isCurrent() {
        return routes.isCurrent();
    }

    /** Returns the leader of a shard. */
    public Leader leader(int shard) {
        return routes.leader(shard);
    }

    /** As {@link Routes#listen}. */
    public void listen(Runnable listener) {
        routes.listen(listener);
    }

    public void unlisten(Runnable listener) {
        routes.unlisten(listener);
    }

    private static Topic live(Topic topic, String name) {
        if (topic.state() == Topic.State.DELETING) {
            throw unknown(name, UNKNOWN_NAME);
        }
        if (topic.state() == Topic.State.CREATING) {
            throw Faults.failed(ErrorCode.TOPIC_NOT_READY, topic.resource(), "The topic is being created. Try again.");
        }
        return topic;
    }

    /**
     * Runs a request for all partitions of a shard that this broker leads. It fails unless the sender's metadata shows
     * which partitions those are.
     *
     * @param route with version 0, the request is not checked
     */
    public <T> CompletableFuture<T> covering(Route route, Function<Shard, CompletableFuture<T>> request) {
        Shard led = shard(route.shard());
        long version = route.metadataVersion() == 0 ? Long.MAX_VALUE : route.metadataVersion();
        led.reassignments().checkRouting(version);
        return request.apply(led).thenApply(result -> {
            led.reassignments().checkRouting(version); // A reassignment may have ended meanwhile.
            return result;
        });
    }

    /**
     * Precedes a read in a shard that this broker leads. A former leader may lack what has moved to its shard, and would
     * answer that it does not exist. So a replica that lacks the last move must commit a barrier first.
     *
     * @param isConfirmed whether a former leader must not answer at all
     */
    public CompletableFuture<Shard> readable(CallScope scope, Route route, boolean isConfirmed) {
        Shard led = shard(route.shard());
        if (!isConfirmed && led.reassignments().hasApplied(route.arrivalVersion())) {
            return CompletableFuture.completedFuture(led);
        }
        return scope.resumeByDeadline(
                        led.execute(new ShardCommand.ReadBarrier(), scope.deadlineNanos()), "shard/" + led.id())
                .thenApply(committed -> led);
    }
}
