package io.millrace.broker.metadata.routing;

import java.util.UUID;

/**
 * A group as the leader of its home shard knows it.
 *
 * @param hasMembers its coordinator assigns the partitions to members: no other client may read as this group
 */
public record FoundGroup(UUID id, boolean hasMembers) {}
