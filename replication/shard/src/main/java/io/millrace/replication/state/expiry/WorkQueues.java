package io.millrace.replication.state.expiry;

import java.util.List;
import java.util.UUID;

/**
 * The queues of a topic whose unfinished and dead messages outlast retention and compaction. The rows of a shard do not
 * distinguish them from the queues of share groups, so the metadata names them.
 *
 * @param countTrims whether the cluster's formats allow a trim to name the queues whose messages it deletes
 */
public record WorkQueues(List<UUID> ids, boolean countTrims) {
    public static final WorkQueues NONE = new WorkQueues(List.of(), false);

    public WorkQueues {
        ids = List.copyOf(ids);
    }
}
