package io.millrace.broker.metadata.replica;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.error.Fault;
import io.millrace.internal.v1.MetadataEntry;
import java.util.List;
import java.util.Optional;

/**
 * A copy of this broker's metadata, for a dry run. Its changes are decided by the same code as the entries of the log,
 * but they are neither stored nor sent to another broker. Thread safe.
 */
public final class MetadataCopy {
    private final ClusterImage before;
    private final MetadataView view = new MetadataView(() -> {});
    private final MetadataShard shard;

    public MetadataCopy(MetadataShard original) {
        this.before = original.image();
        this.shard = original.copy(view, this::apply);
        view.offer(before);
    }

    /** Returns the metadata to use in place of the original. */
    public MetadataShard shard() {
        return shard;
    }

    public ClusterImage before() {
        return before;
    }

    /** Returns the image with all changes so far. */
    public ClusterImage after() {
        return view.image();
    }

    private synchronized MetadataChange apply(MetadataEntry.Builder change) {
        MetadataEntry entry = change.setFormat(EntryDecision.FORMAT).build();
        Fault excess = EntryDecision.excess(entry);
        if (excess != null) {
            throw excess.asException();
        }
        EntryDecision.Decided decided = EntryDecision.decide(after(), entry.toByteArray());
        List<Optional<Fault>> refusals = decided.outcomes().stream()
                .map(outcome ->
                        Optional.ofNullable(outcome instanceof Outcome.Refused refused ? refused.fault() : null))
                .toList();
        if (!entry.hasList() && refusals.get(0).isPresent()) {
            throw refusals.get(0).get().asException();
        }
        view.offer(decided.image());
        return new MetadataChange(decided.image().version(), -1, entry.hasList() ? refusals : List.of());
    }
}
