package io.millrace.storage.index;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.Checksums;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.file.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * The file FLUSHED next to RocksDB's own files: the mark of the last completed flush. RocksDB treats a manifest that
 * lost its end as one that a crash truncated. It then opens an earlier state, even an empty one, without an error. This
 * file makes it possible to detect that case.
 *
 * <p>Layout: the mark as in {@link MetaRows}, then its CRC-32C u32, big endian. It is replaced by renaming.
 */
final class FlushedMark {
    private static final String NAME = "FLUSHED";

    private FlushedMark() {}

    /** Writes the mark. It is durable on return. */
    static void write(Path directory, AppliedMark mark) throws IOException {
        byte[] bytes = MetaRows.mark(mark);
        byte[] content = ByteBuffer.allocate(bytes.length + Integer.BYTES)
                .put(bytes)
                .putInt(Checksums.crc32c(bytes))
                .array();
        SmallFile.write(DiskFiles.buffered(), directory, NAME, content);
    }

    /** Throws CORRUPT if an index with the mark {@code applied} has lost flushed rows. */
    static void check(Path directory, AppliedMark applied) {
        AppliedMark flushed = read(directory);
        if (applied.raftIndex() < flushed.raftIndex() || applied.term() < flushed.term()) {
            throw new StorageException(
                    Kind.CORRUPT,
                    "The index " + directory + " has lost data: it was flushed at " + flushed + ", but is now at "
                            + applied);
        }
    }

    private static AppliedMark read(Path directory) {
        try {
            byte[] content = Files.readAllBytes(directory.resolve(NAME));
            if (content.length > Integer.BYTES) {
                byte[] bytes = new byte[content.length - Integer.BYTES];
                ByteBuffer in = ByteBuffer.wrap(content).get(bytes);
                if (in.getInt() == Checksums.crc32c(bytes)) {
                    return MetaRows.mark(bytes);
                }
            }
            throw new StorageException(Kind.CORRUPT, "The file " + NAME + " of " + directory + " is corrupt");
        } catch (NoSuchFileException e) {
            throw new StorageException(Kind.CORRUPT, "The index " + directory + " is missing the file " + NAME, e);
        } catch (IOException e) {
            throw StorageException.of("Cannot read the file " + NAME + " of " + directory, e);
        }
    }
}
