package io.millrace.it.faults.operation;

import io.millrace.client.Admin;
import io.millrace.client.MillraceException;
import io.millrace.client.PartitionDescription;
import io.millrace.client.admin.ClusterDescription;
import io.millrace.error.ErrorCode;
import io.millrace.it.faults.testbed.Deck;
import io.millrace.it.faults.testbed.Round;
import java.time.Duration;
import java.util.List;

/** Moves a partition of each topic in turn to another shard. */
public final class MovePartitions extends Operation {
    private final Deck<String> topics;

    public MovePartitions(Round round, long seed) {
        super("move", Duration.ofSeconds(1), round, seed);
        topics = new Deck<>(round::topics, random);
    }

    /** A reassignment can be refused or cancelled. */
    @Override
    boolean isExpected(MillraceException error) {
        return error.code() == ErrorCode.INVALID_REQUEST;
    }

    @Override
    String perform() {
        Admin admin = testbed.client().admin();
        String topic = topics.draw();
        PartitionDescription partition = oneOf(admin.describeTopic(topic).partitions());
        int target = oneOf(admin.describeCluster().shards().stream()
                .map(ClusterDescription.Shard::id)
                .filter(shard -> shard != 0 && shard != partition.shard())
                .toList());
        round.countMove(topic);
        admin.balancing().moveTopic(topic, List.of(partition.partition()), target);
        return topic + "/" + partition.partition() + " from shard " + partition.shard() + " to " + target;
    }
}
