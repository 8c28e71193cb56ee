package io.millrace.broker.group;

import io.millrace.broker.access.Caller;
import io.millrace.broker.group.HomeGroups.HomeGroup;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import java.util.List;

/** Some partitions of a group. {@code topic} empty: all; {@code numbers} empty: all of the topic. */
public record GroupSelection(String topic, List<Integer> numbers) {
    public GroupSelection {
        numbers = List.copyOf(numbers);
    }

    /**
     * Returns the selected partitions. Blocks for up to the deadline.
     *
     * @param isStrict whether to fail if a topic of the group may be missing, because none of its leaders has answered
     */
    List<PartitionId> resolve(
            Caller caller, HomeGroup known, GroupInspector inspector, boolean isStrict, long deadlineNanos) {
        if (topic.isEmpty()) {
            return inspector.partitionsOf(known, isStrict, deadlineNanos);
        }
        Topic found = inspector.partitions().topic(caller, topic);
        List<Integer> selected = inspector.partitions().numbers(found, numbers);
        for (int number : selected) {
            if (number < 0 || number >= found.partitions().size()) {
                throw Faults.failed(
                        ErrorCode.UNKNOWN_PARTITION,
                        Topic.resource(found.name(), number),
                        "The partition does not exist. The topic has partitions 0 to "
                                + (found.partitions().size() - 1) + ".");
            }
        }
        return selected.stream()
                .map(number -> new PartitionId(found.id(), number))
                .toList();
    }

    @Override
    public String toString() {
        return topic.isEmpty()
                ? "all topics"
                : topic + (numbers.isEmpty() ? "" : " (" + numbers.size() + " partitions)");
    }
}
