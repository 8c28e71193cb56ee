package io.millrace.broker.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.BeginCheckpointResponse;
import io.millrace.internal.v1.ChecksumsOfCheckpointRequest;
import io.millrace.internal.v1.ChecksumsOfCheckpointResponse;
import io.millrace.internal.v1.ReadCheckpointRequest;
import io.millrace.internal.v1.ReadCheckpointResponse;
import io.millrace.replication.checkpoint.CheckpointFile;
import io.millrace.replication.checkpoint.Checkpoints;
import io.millrace.replication.checkpoint.ManifestCodec;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import java.nio.ByteBuffer;

/** Answers the calls of brokers that copy the checkpoints of a replica here. Each answer contains 4 MiB at most. */
final class CheckpointCalls {
    private CheckpointCalls() {}

    static BeginCheckpointResponse begin(Checkpoints checkpoints) {
        Checkpoints.Lease lease = checkpoints.open();
        return BeginCheckpointResponse.newBuilder()
                .setId(IdBytes.of(lease.id()))
                .setManifest(ByteString.copyFrom(ManifestCodec.encode(lease.manifest())))
                .build();
    }

    static ChecksumsOfCheckpointResponse checksums(Checkpoints checkpoints, ChecksumsOfCheckpointRequest request) {
        ChecksumsOfCheckpointResponse.Builder response = ChecksumsOfCheckpointResponse.newBuilder();
        try {
            for (int each : checkpoints.checksums(IdBytes.requested(request.getId()), request.getFile())) {
                response.addChecksums(each);
            }
        } catch (StorageException e) {
            response.setOver(isOver(e));
        }
        return response.build();
    }

    static ReadCheckpointResponse read(Checkpoints checkpoints, ReadCheckpointRequest request) {
        if (request.getLength() < 0 || request.getLength() > CheckpointFile.CHUNK_BYTES) {
            throw Fault.of(ErrorCode.INVALID_REQUEST, "", "A read of " + request.getLength() + " bytes.")
                    .asException();
        }
        ByteBuffer bytes = ByteBuffer.allocate(request.getLength());
        try {
            checkpoints.read(IdBytes.requested(request.getId()), request.getFile(), request.getOffset(), bytes);
        } catch (StorageException e) {
            return ReadCheckpointResponse.newBuilder().setOver(isOver(e)).build();
        }
        return ReadCheckpointResponse.newBuilder()
                .setData(UnsafeByteOperations.unsafeWrap(bytes.flip()))
                .build();
    }

    private static boolean isOver(StorageException e) {
        if (e.kind() == Kind.GONE) {
            return true;
        }
        throw e;
    }
}
