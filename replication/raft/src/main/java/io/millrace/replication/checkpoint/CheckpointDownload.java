package io.millrace.replication.checkpoint;

import io.millrace.storage.Checksums;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import io.millrace.storage.clean.Pace;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a checkpoint from another replica, file by file and chunk by chunk. Its steps:
 *
 * <ol>
 *   <li>Begin: record which checkpoint is copied.
 *   <li>For each file, request the checksums of its chunks.
 *   <li>Keep each chunk that is already stored here with the right checksum; read the others from the source,
 *       several at a time.
 *   <li>Force the file.
 *   <li>After the last file, force the directories.
 *   <li>Write a completion mark and force it.
 * </ol>
 *
 * A run may be interrupted at any step by an error, a crash or a power failure. The next run may copy the same
 * checkpoint, or a later one of the same replica. It identifies the existing chunks by their checksums and does not
 * read them again. No other record of progress is stored. A further run of the same object does not even read
 * the immutable files that it has verified, so its duration depends on what was written since, not on the shard's size.
 *
 * <p>One thread at a time calls {@link #run} and {@link #discard}; this thread must not be interrupted. Any thread may
 * read the metrics. Memory: one chunk, and the {@link CheckpointSource#window} of the source.
 */
public final class CheckpointDownload {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointDownload.class);

    /** Maximum number of reads of a chunk that arrives damaged. */
    private static final int ATTEMPTS = 3;

    private final int shard;
    private final IncomingDirectory incoming;
    private final Path directory;
    private final long reserveBytes;
    private final FileOps fileOps;
    private final Pace pace;

    private final ByteBuffer buffer = FileOps.alignedBuffer(CheckpointFile.CHUNK_BYTES);

    /** Immutable files that are complete and durable here, by name. */
    private final Map<String, Verified> verified = new HashMap<>();

    private volatile long totalBytes;
    private volatile long doneBytes;
    private volatile long readBytes;
    private volatile long damagedChunks;

    /**
     * Creates a download without accessing the disk.
     *
     * @param reserveBytes free space that the copy must not use
     * @param pace limits the rate of the bytes read, from the local disk or from the source
     */
    public CheckpointDownload(int shard, ReplicaPaths paths, long reserveBytes, FileOps fileOps, Pace pace) {
        this.shard = shard;
        this.directory = paths.incoming();
        this.incoming = new IncomingDirectory(directory, fileOps);
        this.reserveBytes = reserveBytes;
        this.fileOps = fileOps;
        this.pace = pace;
    }

    /**
     * Copies the missing parts of the checkpoint.
     *
     * @return true: the checkpoint is complete and durable; false: the pace stopped the copy
     * @throws IOException if the source is unreachable, fails, or sends invalid data: retry with this source or
     *     another one
     * @throws StorageException GONE: the checkpoint has ended, request another one; FULL: there is no space on the
     *     local disk; IO: the local disk fails
     */
    public boolean run(CheckpointSource source) throws IOException {
        CheckpointManifest manifest = source.manifest();
        if (manifest.shard() != shard) {
            throw new IOException("requested a checkpoint of shard/" + shard + ", but received a " + manifest);
        }
        if (local(() -> incoming.confirm(manifest))) {
            return true;
        }
        if (!local(() -> incoming.begin(manifest, pace))) {
            return false;
        }
        Set<String> here = local(incoming::files);
        checkSpace(manifest, here);
        totalBytes = manifest.bytes();
        doneBytes = 0;
        LOG.info("Downloading {}; {} files are already present", manifest, here.size());
        forgetChanged(source, manifest, here);
        for (CheckpointFile file : manifest.files()) {
            if (isVerified(file)) {
                count(file.bytes());
                continue;
            }
            int[] checksums = source.checksums(file);
            if (checksums.length != file.chunks()) {
                throw new IOException("unexpected number of checksums for " + file + ": " + checksums.length);
            }
            if (!copy(source, file, checksums, here.contains(file.name()))) {
                return false;
            }
            if (file.isImmutable()) {
                verified.put(file.name(), Verified.of(file, checksums));
            }
        }
        local(() -> {
            incoming.finish(manifest);
            return true;
        });
        LOG.info("Downloaded {}; {} bytes were transferred in this attempt", manifest, readBytes);
        return true;
    }

    private record Verified(CheckpointFile file, List<Integer> checksums) {
        static Verified of(CheckpointFile file, int[] checksums) {
            return new Verified(file, Arrays.stream(checksums).boxed().toList());
        }

        /** Whether the chunk is unchanged, although the file may have grown. */
        boolean has(CheckpointFile now, int chunk, int checksum) {
            return chunk < checksums.size()
                    && file.chunkBytes(chunk) == now.chunkBytes(chunk)
                    && checksums.get(chunk) == checksum;
        }
    }

    private boolean isVerified(CheckpointFile file) {
        Verified earlier = verified.get(file.name());
        return earlier != null && earlier.file().equals(file);
    }

    /**
     * Forgets verified files that are gone. If the source has installed a checkpoint itself, all its files were replaced
     * under the same names; the largest one serves as a sample.
     */
    private void forgetChanged(CheckpointSource source, CheckpointManifest manifest, Set<String> here)
            throws IOException {
        verified.keySet().retainAll(here);
        CheckpointFile sample = manifest.files().stream()
                .filter(this::isVerified)
                .max(Comparator.comparingLong(CheckpointFile::bytes))
                .orElse(null);
        if (sample != null && !Verified.of(sample, source.checksums(sample)).equals(verified.get(sample.name()))) {
            verified.clear();
        }
    }

    private void checkSpace(CheckpointManifest manifest, Set<String> here) {
        long missing = local(() -> {
            long bytes = manifest.bytes();
            for (CheckpointFile file : manifest.files()) {
                if (here.contains(file.name())) {
                    try (LogFile opened = fileOps.open(incoming.path(file), FileOps.Access.READ)) {
                        bytes -= Math.min(file.bytes(), opened.size());
                    }
                }
            }
            return bytes - Math.max(0, fileOps.usableBytes(directory) - reserveBytes);
        });
        if (missing > 0) {
            throw new StorageException(
                    Kind.FULL, directory + ": " + missing + " more bytes of disk space are needed for the " + manifest);
        }
    }

    private boolean copy(CheckpointSource source, CheckpointFile file, int[] checksums, boolean isHere)
            throws IOException {
        Verified earlier = verified.remove(file.name());
        Queue<Requested> inFlight = new ArrayDeque<>();
        try (IncomingFile target = IncomingFile.open(fileOps, incoming.path(file), file, isHere, buffer)) {
            for (int chunk = 0; chunk < checksums.length; chunk++) {
                if (earlier != null && earlier.has(file, chunk, checksums[chunk])) {
                    count(file.chunkBytes(chunk));
                    continue;
                }
                if (!pace.take(file.chunkBytes(chunk))) {
                    return false;
                }
                if (target.keep(chunk, checksums[chunk])) {
                    count(file.chunkBytes(chunk));
                } else {
                    inFlight.add(new Requested(chunk, checksums[chunk], request(source, file, chunk)));
                }
                while (!inFlight.isEmpty()
                        && (inFlight.size() >= source.window()
                                || inFlight.element().read().hasArrived())) {
                    store(source, file, inFlight.remove(), target);
                }
            }
            while (!inFlight.isEmpty()) {
                store(source, file, inFlight.remove(), target);
            }
            target.finish();
        }
        return true;
    }

    private record Requested(int chunk, int checksum, CheckpointSource.Read read) {}

    private static CheckpointSource.Read request(CheckpointSource source, CheckpointFile file, int chunk) {
        return source.request(file, CheckpointFile.chunkStart(chunk), file.chunkBytes(chunk));
    }

    private void store(CheckpointSource source, CheckpointFile file, Requested requested, IncomingFile target)
            throws IOException {
        receive(source, file, requested, target.room(requested.chunk()));
        target.write(requested.chunk());
        count(file.chunkBytes(requested.chunk()));
    }

    private void receive(CheckpointSource source, CheckpointFile file, Requested requested, ByteBuffer room)
            throws IOException {
        int chunk = requested.chunk();
        for (int attempt = 1; ; attempt++) {
            ByteBuffer bytes = room.duplicate();
            CheckpointSource.Read read = attempt == 1 ? requested.read() : request(source, file, chunk);
            read.into(bytes);
            if (bytes.hasRemaining()) {
                throw new IOException("chunk " + chunk + " of " + file + " is incomplete: the last " + bytes.remaining()
                        + " bytes are missing");
            }
            if (Checksums.crc32c(room) == requested.checksum()) {
                countRead(room.remaining());
                return;
            }
            countDamaged();
            if (attempt == ATTEMPTS) {
                throw new IOException("chunk " + chunk + " of " + file + " does not match its checksum");
            }
            LOG.warn("Checksum mismatch in chunk {} of {}; downloading it again", chunk, file);
        }
    }

    /**
     * Returns the Raft peer id of the replica whose checkpoint is partly copied; null: there is none. A further copy
     * from this replica resumes.
     */
    public @Nullable String begunFrom() {
        try {
            CheckpointManifest begun = incoming.manifest();
            return begun == null ? null : begun.source();
        } catch (IOException e) {
            throw StorageException.of("Failed to read " + directory, e);
        }
    }

    /** Deletes the copied files, because they are unusable or no longer needed. */
    public boolean discard() {
        return local(() -> incoming.clear(pace));
    }

    /** Returns the size of the checkpoint that is being copied. */
    public long totalBytes() {
        return totalBytes;
    }

    /** Returns how many of these bytes are stored here and verified. */
    public long doneBytes() {
        return doneBytes;
    }

    /** Returns the bytes received from sources, over all runs. */
    public long readBytes() {
        return readBytes;
    }

    /** Returns the number of chunks that arrived with a wrong checksum, over all runs. */
    public long damagedChunks() {
        return damagedChunks;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // single writer
    private void count(long bytes) {
        doneBytes += bytes;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate")
    private void countRead(int bytes) {
        readBytes += bytes;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate")
    private void countDamaged() {
        damagedChunks++;
    }

    /** An operation on files of this replica. */
    @FunctionalInterface
    interface Local<T> {
        T run() throws IOException;
    }

    /** Runs a local operation. It converts an I/O error to a StorageException, because the source did not cause it. */
    private <T> T local(Local<T> operation) {
        try {
            return operation.run();
        } catch (IOException e) {
            throw StorageException.of("Failed to copy a checkpoint to " + directory, e);
        }
    }
}
