package io.millrace.storage.log;

import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.FileOps.Access;
import io.millrace.storage.file.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * Lets {@link LogRecovery} run without changing a file. Its truncations, deletions and forces are ignored, because it
 * reads nothing that they affect. Any other change fails. Thread safe.
 */
record ReadOnlyFiles(FileOps files) implements FileOps {
    private static IOException readOnly() {
        return new IOException("the shard log is opened read-only");
    }

    @Override
    public LogFile open(Path file, Access access) throws IOException {
        return new ReadOnlyFile(files.open(file, Access.READ));
    }

    private record ReadOnlyFile(LogFile file) implements LogFile {
        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            throw readOnly();
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public void force(boolean metadata) {}

        @Override
        public boolean isBuffered() {
            return false;
        }

        @Override
        public void truncate(long bytes) {}

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return files.list(directory);
    }

    @Override
    public boolean isDirectory(Path path) {
        return files.isDirectory(path);
    }

    @Override
    public int links(Path file) throws IOException {
        return files.links(file);
    }

    @Override
    public long usableBytes(Path path) throws IOException {
        return files.usableBytes(path);
    }

    @Override
    public void createDirectories(Path directory) {}

    @Override
    public void delete(Path file) {}

    @Override
    public void forceDirectory(Path directory) {}

    @Override
    public LogFile create(Path file) throws IOException {
        throw readOnly();
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        throw readOnly();
    }

    @Override
    public void link(Path file, Path name) throws IOException {
        throw readOnly();
    }
}
