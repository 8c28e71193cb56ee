package io.millrace.broker.metadata.routing;

import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.internal.v1.ChangeMetadataResponse;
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

    public static MetadataChange decode(ChangeMetadataResponse response) {
        return new MetadataChange(
                response.getVersion(),
                response.getProducerIds(),
                response.getOutcomesList().stream()
                        .map(one -> one.hasRefusal()
                                ? Optional.of(FaultCodec.decode(one.getRefusal()))
                                : Optional.<Fault>empty())
                        .toList());
    }

    public ChangeMetadataResponse encode(FaultCodec faults) {
        ChangeMetadataResponse.Builder response =
                ChangeMetadataResponse.newBuilder().setVersion(version).setProducerIds(producerIds);
        for (Optional<Fault> refusal : refusals) {
            var outcome = response.addOutcomesBuilder();
            refusal.ifPresent(fault -> outcome.setRefusal(faults.encode(fault)));
        }
        return response.build();
    }
}
