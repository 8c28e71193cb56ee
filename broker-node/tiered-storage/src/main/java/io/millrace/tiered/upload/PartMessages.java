package io.millrace.tiered.upload;

import io.millrace.internal.v1.AwaitBackupResponse.Part;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.SnapshotPart;
import java.util.List;

/** Converts the parts of a snapshot to and from their messages. Pure. */
public final class PartMessages {
    private PartMessages() {}

    static List<Part> encode(List<SnapshotPart> parts) {
        return parts.stream()
                .map(part -> Part.newBuilder()
                        .setNumber(part.id().number())
                        .setRandom(part.id().random())
                        .setSize(part.size())
                        .setSha256(part.sha256())
                        .build())
                .toList();
    }

    public static List<SnapshotPart> decode(List<Part> parts) {
        return parts.stream()
                .map(part -> new SnapshotPart(
                        new ObjectId(part.getNumber(), part.getRandom()), part.getSize(), part.getSha256()))
                .toList();
    }
}
