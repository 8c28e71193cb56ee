package io.millrace.tiered.restore;

import io.millrace.broker.name.QualifiedName;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What to restore.
 *
 * @param repository the id of the source; empty: the only repository that has restore points
 * @param at selects the newest restore point at or before this time; null: the newest of all
 * @param topic null: the whole cluster
 * @param skipsDamaged whether to leave out records whose objects are missing or damaged, instead of failing
 * @param withErasedRecords whether to restore a topic from which records were erased after the restore point
 */
public record RestoreRequest(
        String repository,
        @Nullable Instant at,
        @Nullable OneTopic topic,
        boolean skipsDamaged,
        boolean withErasedRecords) {

    /** A topic's name at the restore point, and the name that it gets. They may be equal. */
    public record OneTopic(QualifiedName source, QualifiedName target) {}

    /** Describes the request for the audit log, as the command line does. */
    public String options() {
        return (topic == null ? "the cluster" : "--topic " + topic.source() + " --as " + topic.target())
                + (repository.isEmpty() ? "" : " --from " + repository)
                + (at == null ? "" : " --at " + at)
                + (skipsDamaged ? " --skip-damaged" : "")
                + (withErasedRecords ? " --with-erased-records" : "");
    }
}
