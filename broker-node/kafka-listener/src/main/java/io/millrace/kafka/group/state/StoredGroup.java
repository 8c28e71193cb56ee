package io.millrace.kafka.group.state;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The replicated state of a {@link KafkaGroup}. */
public sealed interface StoredGroup permits Snapshot, ConsumerSnapshot {
    int generation();

    default boolean isShare() {
        return false;
    }

    List<?> members();

    /** Returns which of some topics the members may read; null: the members are no consumers. */
    @Nullable
    Set<String> subscribed(Set<String> topics);
}
