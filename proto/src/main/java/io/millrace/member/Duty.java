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
public record Duty(PartitionId partition, ByteString topicId, long epoch, boolean revoked) {

    static Duty of(OwnedPartition owned) {
        return new Duty(
                new PartitionId(owned.getTopic(), owned.getPartition()),
                owned.getTopicId(),
                owned.getOwnerEpoch(),
                false);
    }

    Duty revoked(boolean is) {
        return new Duty(partition, topicId, epoch, is);
    }

    /** Returns whether this is the same partition under the same epoch. */
    public boolean isSameAs(Duty other) {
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
