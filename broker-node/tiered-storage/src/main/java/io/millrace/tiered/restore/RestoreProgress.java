package io.millrace.tiered.restore;

import io.millrace.broker.name.QualifiedName;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The state of the cluster's latest restore.
 *
 * @param time of the restore point
 * @param topic the new name of the restored topic; null: the whole cluster is restored
 * @param error why the restore has failed, or why it is being retried; empty: there is no error
 */
public record RestoreProgress(
        State state,
        String repository,
        long backup,
        Instant time,
        @Nullable QualifiedName topic,
        long partitions,
        long restoredPartitions,
        String error) {

    public enum State {
        RUNNING,
        /** The topics can be used. */
        DONE,
        /** The restore has failed or was cancelled, and its topics are deleted. */
        FAILED
    }
}
