package io.millrace.storage.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import jdk.jfr.FlightRecorder;

/**
 * Measures the duration of each force of a file. Thread safe. It reports the duration in nanoseconds, on the thread
 * that called force. It delegates all other operations unchanged.
 *
 * @param forced must not block or throw
 */
public record TimedForces(FileOps files, LongSupplier nanos, LongConsumer forced) implements FileOps {
    @Override
    public LogFile create(Path file) throws IOException {
        return new TimedFile(file, files.create(file));
    }

    @Override
    public LogFile open(Path file, Access access) throws IOException {
        LogFile opened = files.open(file, access);
        return access == Access.WRITE ? new TimedFile(file, opened) : opened;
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
    public void createDirectories(Path directory) throws IOException {
        files.createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        files.rename(from, to);
    }

    @Override
    public void link(Path file, Path name) throws IOException {
        files.link(file, name);
    }

    @Override
    public int links(Path file) throws IOException {
        return files.links(file);
    }

    @Override
    public void delete(Path file) throws IOException {
        files.delete(file);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        files.forceDirectory(directory);
    }

    @Override
    public long usableBytes(Path path) throws IOException {
        return files.usableBytes(path);
    }

    private final class TimedFile implements LogFile {
        private final Path path;
        private final LogFile file;

        private TimedFile(Path path, LogFile file) {
            this.path = path;
            this.file = file;
        }

        @Override
        public void force(boolean metadata) throws IOException {
            ForceEvent event = FlightRecorder.isInitialized() ? ForceEvent.begun() : null;
            long begun = nanos.getAsLong();
            file.force(metadata);
            forced.accept(nanos.getAsLong() - begun);
            if (event != null) {
                event.ended(path);
            }
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            file.write(source, position);
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public boolean isBuffered() {
            return file.isBuffered();
        }

        @Override
        public void truncate(long bytes) throws IOException {
            file.truncate(bytes);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
