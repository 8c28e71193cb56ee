package io.millrace.broker.group;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.name.Namespace;
import io.millrace.error.Fault;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads the positions of groups in all shards, one group after the other. One call to a leader serves many groups, and a
 * leader that does not answer is not asked again until the metadata changes. Used by one thread; blocks.
 */
final class PositionSurvey {
    private static final int MAX_GROUPS_AT_ONCE = 256;

    private final GroupPositions positions;
    private final List<UUID> groups;
    private final Deque<Found> fetched = new ArrayDeque<>();
    private final Map<Integer, Fault> silent = new HashMap<>();
    private long silentVersion;
    private int done;
    private int atOnce = MAX_GROUPS_AT_ONCE;

    /**
     * The positions of one group.
     *
     * @param image the metadata by which the shards were asked
     * @param silent the faults of the shards that have not answered
     */
    record Found(ClusterImage image, List<PositionStanding> standings, Map<Integer, Fault> silent) {
        /** Returns the fault of a partition's shard; null: it has answered. */
        @Nullable
        Fault fault(PartitionId partition) {
            return silent.isEmpty() ? null : silent.get(Partitions.shardOf(image, partition));
        }

        /**
         * Throws the fault of a silent shard if the group may read a further topic, of which no shard has answered.
         *
         * @param read the topics that the group is known to read
         */
        void requireAllTopics(Namespace namespace, Set<UUID> read) {
            for (Topic topic :
                    silent.isEmpty() ? List.<Topic>of() : image.topics().all()) {
                if (topic.namespace().equals(namespace)
                        && !read.contains(topic.id())
                        && topic.partitions().stream().allMatch(one -> silent.containsKey(one.shard()))) {
                    throw Objects.requireNonNull(fault(new PartitionId(topic.id(), 0)))
                            .asException();
                }
            }
        }
    }

    PositionSurvey(GroupPositions positions, List<UUID> groups) {
        this.positions = positions;
        this.groups = groups;
    }

    /** Returns the positions of the next group. */
    Found next(long deadlineNanos) {
        if (fetched.isEmpty()) {
            fetch(groups.subList(done, Math.min(groups.size(), done + atOnce)), deadlineNanos);
        }
        done++;
        return fetched.remove();
    }

    private void fetch(List<UUID> some, long deadlineNanos) {
        Router router = positions.commands().router();
        List<List<List<PositionStanding>>> answers = new ArrayList<>();
        ClusterImage image;
        do {
            image = router.image();
            if (image.version() != silentVersion) {
                silentVersion = image.version();
                silent.clear();
            }
            answers.clear();
            List<Integer> shards = image.servingShards().stream()
                    .filter(id -> !silent.containsKey(id))
                    .toList();
            positions.byShard(image, shards, some, false, deadlineNanos).forEach((shard, answer) -> {
                if (answer.fault() == null) {
                    answers.add(answer.get());
                } else {
                    silent.put(shard, answer.fault());
                }
            });
        } while (!silent.isEmpty() && router.mayRepeat(image, deadlineNanos));
        int answered = answers.stream().mapToInt(List::size).min().orElse(some.size());
        // What one leader has sent beyond the others is read again, so the next request is not much larger.
        atOnce = Math.min(MAX_GROUPS_AT_ONCE, 2 * answered);
        for (int i = 0; i < answered; i++) {
            List<PositionStanding> standings = new ArrayList<>();
            for (List<List<PositionStanding>> ofShard : answers) {
                standings.addAll(ofShard.get(i));
            }
            fetched.add(new Found(image, standings, Map.copyOf(silent)));
        }
    }
}
