package io.millrace.broker.produce;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * The partitions of a {@link JointRequest}, which must be in one shard. Pure. Every fault concerns the whole request.
 */
final class JointLayout {
    private final JointRequest request;
    private final SortedMap<Integer, List<Integer>> records = new TreeMap<>();

    /** The names of the request's partitions, by shard. */
    private final SortedMap<Integer, SortedSet<String>> shards = new TreeMap<>();

    private final Set<PartitionId> colocationKeys = new HashSet<>();
    private final Map<UUID, Topic> topics = new HashMap<>();

    private JointLayout(JointRequest request) {
        this.request = request;
    }

    /**
     * Finds the partitions of a request. Faults: INVALID_REQUEST, UNKNOWN_PARTITION, DIFFERENT_SHARDS, and those of
     * finding a topic.
     *
     * @param topics finds a topic by its name, or throws
     */
    static JointLayout of(JointRequest request, Function<String, Topic> topics) {
        JointLayout layout = new JointLayout(request);
        request.positions().forEach(commit -> layout.add(topics.apply(commit.topic()), commit.partition()));
        if (!request.records().isEmpty() || !request.expectedEnds().isEmpty()) {
            layout.spread(topics.apply(request.topic()));
        }
        layout.check();
        return layout;
    }

    private void add(Topic topic, int partition) {
        shards.computeIfAbsent(Partitions.shardOf(topic, partition), shard -> new TreeSet<>())
                .add(topic.name() + "/" + partition);
        colocationKeys.add(topic.colocationKey(partition));
        topics.put(topic.id(), topic);
    }

    private void spread(Topic topic) {
        List<Integer> open = open(topic);
        NumberedRequest numbered = request.numbered();
        int turn = numbered == null ? 0 : numbered.sequence();
        RecordRouter router = new RecordRouter(topic);
        for (int i = 0; i < request.records().size(); i++) {
            Integer found = router.partition(request.records().get(i));
            if (found == null && open.isEmpty()) {
                throw apart(
                        topic.resource(),
                        "no partition of " + topic.name() + " is in the same shard as the rest of the request, "
                                + shards);
            }
            int partition = found == null ? open.get(Math.floorMod(turn, open.size())) : found;
            add(topic, partition);
            records.computeIfAbsent(partition, number -> new ArrayList<>()).add(i);
        }
        for (int partition : request.expectedEnds().keySet()) {
            if (!records.containsKey(partition)) {
                throw Faults.invalid(
                        Topic.resource(topic.name(), partition),
                        "The request has an expected end offset for this partition, but no records for it. If partitions were added, their key may have another partition now.");
            }
        }
    }

    /**
     * Returns the partitions for records without a key or partition. These are the partitions with a condition, or else
     * those colocated with the positions, or else those in their shard.
     */
    private List<Integer> open(Topic topic) {
        if (!request.expectedEnds().isEmpty()) {
            return request.expectedEnds().keySet().stream().sorted().toList();
        }
        List<Integer> inShard = IntStream.range(0, topic.partitions().size())
                .filter(number -> shards.containsKey(Partitions.shardOf(topic, number)))
                .boxed()
                .toList();
        List<Integer> colocated = inShard.stream()
                .filter(number -> colocationKeys.contains(topic.colocationKey(number)))
                .toList();
        return colocated.isEmpty() ? inShard : colocated;
    }

    private void check() {
        if (shards.isEmpty()) {
            throw Faults.invalid("", "The request is empty.");
        }
        if (shards.size() > 1) {
            throw apart("topic/" + request.topic(), "this request spans several: " + shards);
        }
    }

    private static FaultException apart(String resource, String what) {
        return Faults.failed(
                ErrorCode.DIFFERENT_SHARDS,
                resource,
                "An atomic write must stay within one shard, but " + what
                        + ". The partitions of one topic can be in different shards, so send one request for each key. To write"
                        + " a key to several topics, colocate the topics when you create them.");
    }

    /** Returns the records of each partition, by their indexes in the request. */
    SortedMap<Integer, List<Integer>> records() {
        return Collections.unmodifiableSortedMap(records);
    }

    int shard() {
        return shards.firstKey();
    }

    /** Returns the request's topics if a reassignment could separate its partitions; otherwise none. */
    List<Topic> togetherByChance() {
        return colocationKeys.size() > 1 ? List.copyOf(topics.values()) : List.of();
    }
}
