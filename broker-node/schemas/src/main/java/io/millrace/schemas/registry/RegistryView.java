package io.millrace.schemas.registry;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.schemas.state.RegistryState;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The state of a namespace's registry at an offset of its topic.
 *
 * @param log the log that was read, or null if the namespace has no such topic
 */
record RegistryView(RegistryState state, @Nullable LogVersion log, long endOffset, long readNanos) {
    static final RegistryView NO_TOPIC = new RegistryView(RegistryState.EMPTY, null, 0, 0);

    /**
     * While these values stay the same, the log has only grown. Otherwise compaction may have removed a tombstone that
     * the view has not seen, or a failback may have replaced records.
     */
    record LogVersion(UUID topicId, long removedRecords, int lastEpoch) {}

    boolean isOf(@Nullable Topic topic) {
        return log != null && topic != null && log.topicId().equals(topic.id());
    }
}
