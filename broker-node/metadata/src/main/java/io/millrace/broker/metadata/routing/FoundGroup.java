package io.millrace.broker.metadata.routing;

import io.millrace.replication.state.Subscription;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A group as the leader of its home shard knows it.
 *
 * @param hasMembers its coordinator assigns the partitions to members: no other client may read as this group
 * @param subscription to the topic that was asked for; null: it has none
 */
public record FoundGroup(
        UUID id, boolean hasMembers, @Nullable Subscription subscription) {}
