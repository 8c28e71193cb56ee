package io.millrace.replication.checkpoint;

import io.millrace.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.apache.ratis.server.RaftServerConfigKeys.Read;

/** A checkpoint of another replica in the same process. */
public final class LeasedSource implements CheckpointSource, AutoCloseable {
    private final Checkpoints checkpoints;
    private final UUID id;
    private final CheckpointManifest manifest;

    public LeasedSource(Checkpoints checkpoints) {
        this.checkpoints = checkpoints;
        Checkpoints.Lease lease = checkpoints.open();
        this.id = lease.id();
        this.manifest = ManifestCodec.decode(ManifestCodec.encode(lease.manifest()));
    }

    @Override
    public CheckpointManifest manifest() {
        return manifest;
    }

    @Override
    public int[] checksums(CheckpointFile file) throws IOException {
        try {
            return checkpoints.checksums(id, file.name());
        } catch (StorageException e) {
            throw seen(e);
        }
    }

    @Override
    public int window() {
        return 2;
    }

    @Override
    public Read request(CheckpointFile file, long offset, int length) {
        return target -> read(file, offset, target);
    }

    public void read(CheckpointFile file, long offset, ByteBuffer target) throws IOException {
        try {
            checkpoints.read(id, file.name(), offset, target);
        } catch (StorageException e) {
            throw seen(e);
        }
    }

    /** GONE is GONE; any other trouble there is none of this disk. */
    private static IOException seen(StorageException e) {
        if (e.kind() == StorageException.Kind.GONE) {
            throw e;
        }
        return new IOException(e);
    }

    @Override
    public void close() {
        checkpoints.release(id);
    }
}
