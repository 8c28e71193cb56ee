package io.millrace.broker.metadata;

import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.RaiseFormats;

/** What the leader of a newer release writes into the metadata. */
public final class NewerRelease {
    private NewerRelease() {}

    /** Has the cluster write formats that this build may not know. Returns when the entry is applied. */
    public static void raiseFormats(MetadataReplica leader, int formats) {
        MetadataEntry.Builder entry = MetadataEntry.newBuilder()
                .setRaiseFormats(RaiseFormats.newBuilder().setFormats(formats));
        var _ = leader.propose(entry, (image, any) -> null).join();
    }
}
