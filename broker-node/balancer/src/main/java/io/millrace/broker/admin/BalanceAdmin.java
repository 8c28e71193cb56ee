package io.millrace.broker.admin;

import com.google.common.collect.Lists;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.load.LoadSurvey;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.layout.Layout;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.scale.Colocation;
import io.millrace.broker.metadata.scale.ReassignmentChanges;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.v1.MoveTopicResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The operator's control over which shards have which partitions. Each call can be repeated. Thread safe; blocks, and
 * fails as {@link MetadataShard} does.
 */
public record BalanceAdmin(MetadataShard metadata, Partitions partitions, LoadSurvey survey) {
    private static final int TOPICS_PER_ENTRY = 1_000;

    public LoadSurvey.Reports reports(Caller caller) {
        caller.require(Operation.DESCRIBE, Resource.CLUSTER);
        return survey.reports(metadata.image());
    }

    public void setBalancing(Caller caller, boolean isOn) {
        caller.change(Operation.ALTER, Resource.CLUSTER)
                .with("balance " + (isOn ? "on" : "off"))
                .run(() -> metadata.scale().setBalancing(isOn));
    }

    /** Returns the number of topics that have changed. */
    public int setBalance(Caller caller, String topic, Balance balance) {
        return caller.change(Operation.ALTER_CONFIGS, Resource.topic(topic))
                .with("balance " + balance.text())
                .get(() -> set(List.of(partitions.topic(caller, topic)), balance));
    }

    /** As {@link #setBalance}, for the topics of all namespaces. */
    public int setBalanceOfAll(Caller caller, Balance balance) {
        return caller.change(Operation.ALTER, Resource.CLUSTER)
                .with("balance " + balance.text() + " for all topics")
                .get(() -> set(partitions.currentImage("cluster").topics().all(), balance));
    }

    private int set(List<Topic> topics, Balance balance) {
        Lists.partition(topics.stream().map(Topic::id).toList(), TOPICS_PER_ENTRY)
                .forEach(some -> metadata.scale().setBalance(some, balance));
        return (int) topics.stream().filter(topic -> topic.balance() != balance).count();
    }

    public void colocate(Caller caller, String topic, String beside) {
        caller.change(Operation.ALTER, Resource.topic(topic))
                .and(caller.change(Operation.ALTER, Resource.topic(beside)))
                .with("colocate " + topic + " with " + beside)
                .run(() -> metadata.scale()
                        .colocate(
                                partitions.topic(caller, topic).id(),
                                partitions.topic(caller, beside).id()));
    }

    /**
     * Starts the next reassignment of a move, if its shards are free. The caller repeats this until the move is done.
     *
     * @param numbers empty: all partitions
     * @param previous the reassignment of the previous call; INVALID_REQUEST if it was cancelled
     */
    public MoveTopicResponse move(Caller caller, String name, List<Integer> numbers, int target, long previous) {
        Change change = caller.change(Operation.ALTER, Resource.CLUSTER);
        ClusterImage image = metadata.image();
        Topic topic = partitions.topic(caller, name);
        MoveTopicResponse waiting =
                MoveTopicResponse.newBuilder().setReassignment(previous).build();
        if (!topic.equals(image.topic(topic.id())) || previous > image.version()) {
            return waiting;
        }
        checkNotCancelled(image, topic, previous);
        Map<Integer, List<PartitionId>> bySource = new TreeMap<>();
        for (int number : partitions.numbers(topic, numbers)) {
            bySource.computeIfAbsent(Partitions.shardOf(topic, number), shard -> new ArrayList<>())
                    .add(new PartitionId(topic.id(), number));
        }
        bySource.remove(target);
        Reassignment running = image.layout().reassignmentOf(target);
        if (bySource.isEmpty()) {
            return waiting.toBuilder()
                    .setDone(running == null || !running.hasTopic(topic.id()))
                    .build();
        }
        ReassignmentChanges.checkTarget(image, target).ifPresent(why -> {
            throw Faults.invalid("shard/" + target, why);
        });
        bySource.keySet().removeIf(source -> image.layout().reassignmentOf(source) != null);
        if (running != null || bySource.isEmpty()) {
            return waiting;
        }
        Map.Entry<Integer, List<PartitionId>> next =
                bySource.entrySet().iterator().next();
        Reassignment.Request request = new Reassignment.Request(
                next.getKey(), target, firstGroups(image, next.getValue()), List.of(), Reassignment.Reason.MANUAL);
        return change.with("move partitions of topic " + name + " from shard " + request.source() + " to " + target)
                .get(() -> MoveTopicResponse.newBuilder()
                        .setReassignment(begin(image, request))
                        .build());
    }

    private static void checkNotCancelled(ClusterImage image, Topic topic, long reassignment) {
        for (Layout.Cancellation one : image.layout().cancellations()) {
            if (one.id() == reassignment) {
                throw Faults.invalid(topic.resource(), one.message());
            }
        }
    }

    /** Returns as many whole groups as fit into one reassignment. */
    private static List<PartitionId> firstGroups(ClusterImage image, List<PartitionId> wanted) {
        List<PartitionId> chosen = new ArrayList<>();
        for (List<PartitionId> group : Colocation.groups(image, wanted).values()) {
            if (chosen.isEmpty() || chosen.size() + group.size() <= Reassignment.MAX_PARTITIONS) {
                chosen.addAll(group);
            }
        }
        return chosen;
    }

    /** Returns the id of the reassignment; 0: a concurrent change was first, so the next call tries again. */
    private long begin(ClusterImage image, Reassignment.Request request) {
        if (ReassignmentChanges.begin(image, request) instanceof ClusterImage.Outcome.Refused refused) {
            throw refused.fault().asException();
        }
        try {
            Layout layout = metadata.scale().begin(request).layout();
            Reassignment begun = layout.reassignmentOf(request.source());
            return begun != null
                    ? begun.id()
                    : layout.cancellations().stream()
                            .filter(one -> one.id() > image.version() && one.source() == request.source())
                            .mapToLong(Layout.Cancellation::id)
                            .max()
                            .orElse(0);
        } catch (FaultException e) {
            if (e.fault().code() != ErrorCode.INVALID_REQUEST) {
                throw e;
            }
            return 0;
        }
    }
}
