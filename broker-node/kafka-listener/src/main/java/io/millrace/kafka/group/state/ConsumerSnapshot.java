package io.millrace.kafka.group.state;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The replicated state of a {@link ConsumerGroup}.
 *
 * @param generation rises with every change
 * @param groupEpoch rises when the target has to be computed again; no member has a higher epoch
 * @param targetEpoch the group epoch for which the members' targets were computed
 * @param isShare whether the group is a share group, whose members get {@link WholeTopics}
 */
public record ConsumerSnapshot(
        int generation, int groupEpoch, int targetEpoch, List<ConsumerMember> members, boolean isShare)
        implements StoredGroup {
    public ConsumerSnapshot {
        members = List.copyOf(members);
    }

    /** Creates the state of a group that is no share group. */
    public ConsumerSnapshot(int generation, int groupEpoch, int targetEpoch, List<ConsumerMember> members) {
        this(generation, groupEpoch, targetEpoch, members, false);
    }

    /** Returns the assignor that most members have requested; {@code uniform} in a tie. */
    public Assignor assignor() {
        return votes(Assignor.RANGE) > votes(Assignor.UNIFORM) ? Assignor.RANGE : Assignor.UNIFORM;
    }

    private long votes(Assignor assignor) {
        return members.stream()
                .filter(one -> one.subscription().assignor().equals(assignor.label()))
                .count();
    }

    @Override
    public Set<String> subscribed(Set<String> topics) {
        return members.stream()
                .flatMap(one -> one.topics().stream())
                .filter(topics::contains)
                .collect(Collectors.toSet());
    }
}
