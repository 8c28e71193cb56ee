package io.millrace.member;

import com.google.protobuf.ByteString;
import io.millrace.v1.OwnedPartition;

/**
 * A partition that is assigned to a member.
 *
 * @param topicId distinguishes a topic from a deleted one with the same name
 * @param epoch the epoch under which the member owns the partition
 * @param revoked the member must finish the records that it has begun, commit, and release the partition
 */
public record AssignedPartition(PartitionId partition, ByteString topicId, long epoch, boolean revoked) {

    static AssignedPartition of(OwnedPartition owned) {
        return new AssignedPartition(
                new PartitionId(owned.getTopic(), owned.getPartition()),
                owned.getTopicId(),
                owned.getOwnerEpoch(),
                false);
    }

    AssignedPartition revoked(boolean is) {
        return new AssignedPartition(partition, topicId, epoch, is);
    }

    /** Returns whether this is the same partition under the same epoch. */
    public boolean isSameAs(AssignedPartition other) {
        return epoch == other.epoch && partition.equals(other.partition) && topicId.equals(other.topicId);
    }

    OwnedPartition message() {
        return message(epoch);
    }

    OwnedPartition message(long ownerEpoch) {
        return OwnedPartition.newBuilder()
                .setTopic(partition.topic())
                .setTopicId(topicId)
                .setPartition(partition.partition())
                .setOwnerEpoch(ownerEpoch)
                .build();
    }
}
