package io.millrace.broker.group;

import java.util.UUID;

/**
 * A short description of a group.
 *
 * @param isClassic whether Kafka's clients use the group, or were the last to use it
 * @param protocolType for Kafka's clients: {@code consumer} or {@code connect}, for example; empty: the group is classic
 *     and never had members
 * @param usesConsumerProtocol whether Kafka's clients use the group with {@code group.protocol=consumer}, or as a share group
 */
public record GroupSummary(
        String name,
        UUID id,
        State state,
        int members,
        int ownedPartitions,
        int pausedPartitions,
        boolean isClassic,
        String protocolType,
        boolean usesConsumerProtocol) {

    public boolean isShare() {
        return usesConsumerProtocol && protocolType.equals(ShareGroups.PROTOCOL);
    }

    /** Returns {@code millrace}, {@code classic}, {@code consumer} or {@code share}. */
    public String protocol() {
        if (usesConsumerProtocol) {
            return protocolType;
        }
        return isClassic ? "classic" : "millrace";
    }

    public enum State {
        /** The group has no members. */
        EMPTY,
        /** Each member has its assigned partitions. */
        STABLE,
        /** Partitions are being reassigned. */
        HANDING_OVER,
        DELETING
    }
}
