package io.millrace.broker.settings;

import io.millrace.broker.metadata.image.ClusterImage;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/**
 * The time after a recovery of the metadata in which its settings delete no records. The survivor may have missed a change
 * that keeps more, and the operator needs time to repeat it. Thread safe; does not block.
 */
public record DeletionPause(ClusterSettings settings, InstantSource clock) {
    /** Returns whether records must be kept now, whatever the settings in this image order. */
    public boolean appliesTo(ClusterImage image) {
        return end(image, settings.forDeletion()).isPresent();
    }

    /** Returns when the pause ends by the settings that are known. Empty: it has ended, or there was none. */
    public Optional<Instant> end(ClusterImage image) {
        return end(image, settings.retention());
    }

    private Optional<Instant> end(ClusterImage image, RetentionSettings values) {
        if (image.recoveredMillis() == 0 || values.recoveryPause().isZero()) {
            return Optional.empty();
        }
        return Optional.of(Instant.ofEpochMilli(image.recoveredMillis()).plus(values.recoveryPause()))
                .filter(clock.instant()::isBefore);
    }
}
