package io.millrace.broker.metadata.routing;

import io.millrace.error.Fault;
import java.util.List;
import java.util.Optional;

/**
 * A change that was applied, or had no effect because the metadata was already so.
 *
 * @param version of the image that contains it
 * @param producerIds the first id of the block, where ids were assigned; else -1
 * @param refusals of a list of commands: why each was refused, if it was; else empty
 */
public record MetadataChange(long version, long producerIds, List<Optional<Fault>> refusals) {
    public MetadataChange {
        refusals = List.copyOf(refusals);
    }

    public MetadataChange(long version, long producerIds) {
        this(version, producerIds, List.of());
    }
}
